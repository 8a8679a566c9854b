/** KV.Range for one key with its value, and what a put leaves in memory for it. Other ranges are range-call.ts. */
import { checkRange } from '../../auth/check.ts';
import type { Identity } from '../../auth/identity.ts';
import { unreachable } from '../../base/assert.ts';
import { CODES } from '../../base/error-codes.ts';
import { SPARE_BYTES_MIN, spareBytes } from '../../base/spare-bytes.ts';
import { readKey } from '../../mvcc/key-reading.ts';
import { type KeyValueBytes, type PutOperation, type RangeOperation, type RangeResult, refuse } from '../../mvcc/operations.ts';
import { CACHED_VALUE_BYTES_MIN } from '../../mvcc/value-cache.ts';
import type { RpcCall } from '../../ports/rpc-engine.ts';
import { decodePutRevision } from '../../rpc/kv-codec.ts';
import { encodeRangeAround } from '../../rpc/kv-responses.ts';
import { answerAtOnce } from './range-call.ts';
import { failWithCode, headerAt, type ServiceContext } from './service-context.ts';

/** What it took of the lane's turn, in bytes of an answer. */
export function answerKey(context: ServiceContext, operation: RangeOperation, call: RpcCall, who: Identity): number {
	const { lane, tables } = context;
	const result = lane.reader.read((view) => {
		const code = checkRange(tables.of(view), who, operation);
		return code === CODES.ok.code ? readKey(view, operation, lane.rangeMemory.values) : refuse(code);
	});
	switch (result.kind) {
		case 'refusal':
			failWithCode(call, result.code);
			return 0;
		case 'missing':
			return answerAtOnce(context, call, rangeOf(result.revision, []));
		case 'large':
			call.whenSent?.(() => result.held.release());
			call.succeed(...encodeRangeAround(headerAt(context, result.revision), result.kv));
			return result.kv.value.length;
		case 'read':
			if (result.kv.length >= SPARE_BYTES_MIN) {
				call.whenSent?.(() => spareBytes.giveBack(result.kv));
			}
			return answerAtOnce(context, call, rangeOf(result.revision, [result.kv]));
		default:
			return unreachable(result);
	}
}

/** Who has written a large value has mostly done so for others, who ask for it next. response: the store's, of a put that happened. */
export function keepPut({ lane }: ServiceContext, { key, value }: PutOperation, response: Uint8Array): void {
	if (value.length >= CACHED_VALUE_BYTES_MIN) {
		lane.rangeMemory.values.learn(key, { main: decodePutRevision(response), sub: 0 }, value);
	}
}

function rangeOf(revision: number, kvs: readonly KeyValueBytes[]): RangeResult {
	return { kind: 'range', revision, kvs, more: false, count: kvs.length };
}
