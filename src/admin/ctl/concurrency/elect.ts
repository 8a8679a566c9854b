/** The `elect` command: campaigns in an election, or observes the election's leader. */

import { untilChanged } from '../../../clients/library/feed.ts';
import { untilSignal } from '../../../clients/signals.ts';
import { etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';
import { longFromNumber } from '../../../protocol/etcdpb/long-id.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import { showRange } from '../kv/get.ts';
import { prefixRange } from '../kv/range.ts';
import { KV } from '../methods.ts';
import { SessionTransport } from '../session-transport.ts';
import { hold } from './lock.ts';
import { acquire } from './ownership.ts';

const { SortOrder, SortTarget } = pb.RangeRequest;
const TTL_SECONDS = 60;

export async function elect(context: Context): Promise<void> {
	const { args, flags } = context;
	const [name, proposal, ...more] = args;
	if (name === undefined || more.length > 0) {
		throw new Failure(EXIT.badArguments, 'elect takes one election name argument and an optional proposal argument');
	}
	if (proposal === undefined) {
		if (!flags.isOn('listen')) {
			throw new Failure(EXIT.badArguments, 'no proposal argument but -l not set');
		}
		return observe(context, name);
	}
	if (flags.isOn('listen')) {
		throw new Failure(EXIT.badArguments, 'proposal given but -l is set');
	}
	return campaign(context, name, proposal);
}

async function campaign(context: Context, name: string, value: string): Promise<void> {
	const stop = untilSignal();
	const ownership = await acquire(context.session, { name, value, ttlSeconds: TTL_SECONDS }, stop);
	await hold(context, ownership, stop);
}

/** Prints the leader and its value whenever either changes. Rapid changes may be skipped, but the latest state is always printed. */
async function observe(context: Context, name: string): Promise<void> {
	const { session, out } = context;
	const signal = untilSignal();
	const { key, end } = prefixRange(`${name}/`);
	const oldest = { key, range_end: end, limit: longFromNumber(1), sort_order: SortOrder.ASCEND, sort_target: SortTarget.CREATE };
	const transport = new SessionTransport(session, { isAdmitted: true });
	while (!signal.aborted) {
		const response = await session.call(KV.range, oldest);
		const revision = Number(response.message.header?.revision ?? 0);
		const leader = response.message.kvs?.[0];
		if (leader === undefined) {
			await untilChanged(transport, { range: { key, range_end: end }, without: 'delete', revision, signal });
			continue;
		}
		const { header, kvs } = response.message;
		showRange(context, { ...response, message: { header, kvs } as pb.RangeResponse });
		out.flush();
		await untilChanged(transport, { range: { key: leader.key ?? key }, without: null, revision, signal });
	}
}
