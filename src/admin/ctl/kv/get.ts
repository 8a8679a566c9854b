/** The `get` command: reads a key or a range of keys. */

import type { FlagValues } from '../../../base/arguments/flag-values.ts';
import { type mvccpb, etcdserverpb as pb } from '../../../protocol/etcdpb/generated/messages.js';
import { longFromBigint } from '../../../protocol/etcdpb/long-id.ts';
import { type Context, EXIT, Failure } from '../command.ts';
import { formatOf, isSerializable } from '../global-flags.ts';
import { KV } from '../methods.ts';
import type { RpcResponse, Session } from '../session.ts';
import { show, showKeyValue } from '../show.ts';
import { type KeyRange, rangeByFlags } from './range.ts';

const { SortOrder, SortTarget } = pb.RangeRequest;
const ORDERS: Readonly<Record<string, pb.RangeRequest.SortOrder>> = { '': SortOrder.NONE, ASCEND: SortOrder.ASCEND, DESCEND: SortOrder.DESCEND };
const TARGETS: Readonly<Record<string, pb.RangeRequest.SortTarget>> = {
	'': SortTarget.KEY,
	KEY: SortTarget.KEY,
	CREATE: SortTarget.CREATE,
	MODIFY: SortTarget.MOD,
	VALUE: SortTarget.VALUE,
	VERSION: SortTarget.VERSION,
};

export async function get(context: Context): Promise<void> {
	const { args, flags, session, out } = context;
	const request = rangeRequest(args, flags);
	const format = formatOf(flags);
	if (flags.isOn('count-only') && format !== 'fields') {
		throw new Failure(EXIT.badArguments, '--count-only is only for `--write-out=fields`');
	}
	if (flags.isOn('print-value-only') && format !== 'simple') {
		throw new Failure(EXIT.badArguments, 'print-value-only is only for `--write-out=simple`');
	}
	const response = await (flags.isOn('stream') ? streamRange(session, request) : session.call(KV.range, request));
	showRange(context, response, flags.isOn('print-value-only'));
	await out.ready();
}

/** Calls RangeStream and merges its chunks into one Range response. */
async function streamRange(session: Session, request: pb.RangeRequest.$Properties): Promise<RpcResponse<pb.RangeResponse.$Shape>> {
	const stream = await session.stream(KV.rangeStream, session.commandMs);
	stream.send(request);
	stream.end();
	const whole: pb.RangeResponse.$Properties = {};
	const kvs: mvccpb.KeyValue.$Properties[] = [];
	for await (const { message } of stream.responses) {
		const { kvs: chunk, ...metadata } = message.range_response ?? {};
		Object.assign(whole, metadata);
		kvs.push(...(chunk ?? []));
	}
	const message = { ...whole, kvs };
	return { message, bytes: pb.RangeResponse.encode(message).finish(), type: 'etcdserverpb.RangeResponse' };
}

export function showRange(context: Context, response: RpcResponse<pb.RangeResponse.$Shape>, valueOnly = false): void {
	const { kvs, more, count } = response.message;
	show(context, response, {
		simple: () => {
			for (const kv of kvs ?? []) {
				showKeyValue(context, kv, valueOnly);
			}
		},
		fields: (fields) => {
			for (const kv of kvs ?? []) {
				fields.keyValue('', kv);
			}
			fields.unquoted('More', more ?? false);
			fields.unquoted('Count', count ?? 0);
		},
	});
}

export function rangeRequest(args: readonly string[], flags: FlagValues): pb.RangeRequest.$Properties {
	const { key, end } = wantedRange(args, flags);
	const order = flags.text('order');
	const target = flags.text('sort-by');
	const serializable = isSerializable(flags);
	const sortOrder = ORDERS[order.toUpperCase()];
	if (sortOrder === undefined) {
		throw new Failure(EXIT.badFeature, `bad sort order ${order}: must be ASCEND or DESCEND`);
	}
	const sortTarget = TARGETS[target.toUpperCase()];
	if (sortTarget === undefined) {
		throw new Failure(EXIT.badFeature, `bad sort target ${target}: must be CREATE, KEY, MODIFY, VALUE or VERSION`);
	}
	const bound = (name: string) => longFromBigint(flags.integer(name));
	for (const kind of ['create', 'mod']) {
		const [min, max] = [flags.integer(`min-${kind}-rev`), flags.integer(`max-${kind}-rev`)];
		if (max > 0n && min > max) {
			throw new Failure(EXIT.badFeature, `--min-${kind}-rev=${min} must not exceed --max-${kind}-rev=${max}`);
		}
	}
	return {
		key,
		range_end: end,
		limit: bound('limit'),
		revision: bound('rev'),
		// The server already returns keys in ascending order, so do not ask it to sort them.
		sort_order: sortTarget === SortTarget.KEY && sortOrder === SortOrder.ASCEND ? SortOrder.NONE : sortOrder,
		sort_target: sortTarget,
		serializable,
		keys_only: flags.isOn('keys-only'),
		count_only: flags.isOn('count-only'),
		min_mod_revision: bound('min-mod-rev'),
		max_mod_revision: bound('max-mod-rev'),
		min_create_revision: bound('min-create-rev'),
		max_create_revision: bound('max-create-rev'),
	};
}

function wantedRange([key, end, ...more]: readonly string[], flags: FlagValues): KeyRange {
	if (key === undefined || more.length > 0) {
		throw new Failure(EXIT.badArguments, 'get command needs one argument as key and an optional argument as range_end');
	}
	if (flags.isOn('keys-only') && flags.isOn('count-only')) {
		throw new Failure(EXIT.badArguments, '`--keys-only` and `--count-only` cannot be set at the same time, choose one');
	}
	return rangeByFlags(flags, key, end);
}
