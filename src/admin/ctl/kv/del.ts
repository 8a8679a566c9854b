/** The commands that remove data: `del` for a key or a range of keys, and `compaction` for their history. */
import { setTimeout as pause } from 'node:timers/promises';
import { type FlagValues, INT_MAX, parseInteger } from '../../../base/arguments/flag-values.ts';
import type { etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';
import { longFromBigint } from '../../../protocol/etcdpb/long-id.ts';
import { type Context, EXIT, Failure, onlyArgument } from '../command.ts';
import { KV } from '../methods.ts';
import { quoted } from '../quoted.ts';
import { rawBytes } from '../raw-text.ts';
import type { RpcResponse } from '../session.ts';
import { show, showKeyValue } from '../show.ts';
import { rangeByFlags } from './range.ts';

/** Gives the user time to cancel. A user who types `del a b` may expect to delete two keys, not the whole range from a to b. */
const RANGE_DELAY_MILLISECONDS = 2_000;

export async function del(context: Context): Promise<void> {
	const { args, flags, session, warn } = context;
	const request = deleteRequest(args, flags);
	const [from = '', to] = args;
	if (to !== undefined && !flags.isOn('range')) {
		warn(
			`Warning: Keys between ${quoted(rawBytes(from))} and ${quoted(rawBytes(to))} will be deleted. ` +
				'Please interrupt the command within next 2 seconds to cancel. You can provide `--range` flag to avoid the delay.',
		);
		await pause(RANGE_DELAY_MILLISECONDS);
	}
	showDeleted(context, await session.call(KV.deleteRange, request));
}

export function deleteRequest([key, end, ...more]: readonly string[], flags: FlagValues): pb.DeleteRangeRequest.$Properties {
	if (key === undefined || more.length > 0) {
		throw new Failure(EXIT.badArguments, 'del command needs one argument as key and an optional argument as range_end');
	}
	const range = rangeByFlags(flags, key, end);
	return { key: range.key, range_end: range.end, prev_kv: flags.isOn('prev-kv') };
}

export function showDeleted(context: Context, response: RpcResponse<pb.DeleteRangeResponse.$Shape>): void {
	const { deleted, prev_kvs: previous } = response.message;
	show(context, response, {
		simple: () => {
			context.out.line(String(deleted ?? 0));
			for (const kv of previous ?? []) {
				showKeyValue(context, kv);
			}
		},
		fields: (fields) => {
			fields.unquoted('Deleted', deleted ?? 0);
			for (const kv of previous ?? []) {
				fields.keyValue('Prev', kv);
			}
		},
	});
}

/** The `compaction` command: discards the history before a revision. */
export async function compact(context: Context): Promise<void> {
	const { flags, session, out } = context;
	const text = onlyArgument(context, 'compaction command needs 1 argument');
	const revision = parseInteger(text, 0n, INT_MAX);
	if (revision === null) {
		throw new Failure(EXIT.error, `compaction ${text}: the revision must be a non-negative integer`);
	}
	await session.call(KV.compact, { revision: longFromBigint(revision), physical: flags.isOn('physical') });
	out.line(`compacted revision ${revision}`);
}
