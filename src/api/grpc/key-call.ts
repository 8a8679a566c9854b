/** KV.Range for one key with its value. Other ranges are range-call.ts. */
import { checkRange } from '../../auth/check.ts';
import type { Identity } from '../../auth/identity.ts';
import { unreachable } from '../../base/assert.ts';
import { CODES } from '../../base/error-codes.ts';
import { readKey } from '../../mvcc/key-reading.ts';
import { type KeyValueBytes, type RangeOperation, type RangeResult, refuse } from '../../mvcc/operations.ts';
import type { RpcCall } from '../../ports/rpc-engine.ts';
import { answerAtOnce } from './range-call.ts';
import { failWithCode, type ServiceContext } from './service-context.ts';

/** What it took of the lane's turn, in bytes of an answer. */
export function answerKey(context: ServiceContext, operation: RangeOperation, call: RpcCall, who: Identity): number {
	const { lane, tables } = context;
	const result = lane.reader.read((view) => {
		const code = checkRange(tables.of(view), who, operation);
		return code === CODES.ok.code ? readKey(view, operation) : refuse(code);
	});
	switch (result.kind) {
		case 'refusal':
			failWithCode(call, result.code);
			return 0;
		case 'missing':
			return answerAtOnce(context, call, rangeOf(result.revision, []));
		case 'read':
			return answerAtOnce(context, call, rangeOf(result.revision, [result.kv]));
		default:
			return unreachable(result);
	}
}

function rangeOf(revision: number, kvs: readonly KeyValueBytes[]): RangeResult {
	return { kind: 'range', revision, kvs, more: false, count: kvs.length };
}
