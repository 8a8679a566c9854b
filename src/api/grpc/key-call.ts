/** KV.Range for one key with its value, and what a put leaves in memory for it. Other ranges are range-call.ts. */
import { checkRange } from '../../auth/check.ts';
import type { Identity } from '../../auth/identity.ts';
import { unreachable } from '../../base/assert.ts';
import { CODES } from '../../base/error-codes.ts';
import { spareBytes } from '../../base/spare-bytes.ts';
import { readKey } from '../../mvcc/key-reading.ts';
import { type KeyValueBytes, type PutOperation, type RangeOperation, refuse } from '../../mvcc/operations.ts';
import { CACHED_VALUE_BYTES_MIN } from '../../mvcc/value-cache.ts';
import type { RpcCall } from '../../ports/rpc-engine.ts';
import { decodePutRevision } from '../../rpc/kv-codec.ts';
import { encodeRangeAround, encodeRangeOfLarge, encodeRangeResponse } from '../../rpc/kv-responses.ts';
import { LARGE_VALUE_BYTES } from './range-call.ts';
import { failWithCode, headerAt, type ServiceContext } from './service-context.ts';

const ONE = { more: false, count: 1 } as const;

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
			return answerSmall(context, call, result.revision, []);
		case 'large':
			call.whenSent?.(() => result.held.release());
			call.succeed(...encodeRangeAround(headerAt(context, result.revision), result.kv));
			return result.kv.value.length;
		case 'read':
			if (result.kv.length <= LARGE_VALUE_BYTES) {
				return answerSmall(context, call, result.revision, [result.kv]);
			}
			call.whenSent?.(() => spareBytes.giveBack(result.kv));
			call.succeed(...encodeRangeOfLarge(headerAt(context, result.revision), result.kv, ONE));
			return result.kv.length;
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

function answerSmall(context: ServiceContext, call: RpcCall, revision: number, kvs: readonly KeyValueBytes[]): number {
	const response = encodeRangeResponse(headerAt(context, revision), { kind: 'range', revision, kvs, more: false, count: kvs.length });
	call.succeed(response);
	return response.length;
}
