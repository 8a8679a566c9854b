/**
 * Refuses a range deletion that would not fit in memory, before it is proposed. A deletion is one LMDB transaction, whose dirty pages stay in memory
 * until it ends, and a committed entry can no longer be refused. The keys are counted in pages, like a large range. The count may be slightly stale.
 */
import { concatBytes } from '../../base/bytes.ts';
import { CODES } from '../../base/error-codes.ts';
import type { RpcCall } from '../../protocol/interfaces/rpc-engine.ts';
import { checkDeleteRange } from '../../state/auth/check.ts';
import type { Identity } from '../../state/auth/identity.ts';
import { liveBytes } from '../../state/mvcc/key-observer.ts';
import { toKeyRange } from '../../state/mvcc/key-range.ts';
import { LATEST } from '../../state/mvcc/latest-tree.ts';
import type { DeleteRangeOperation, Operation } from '../../state/mvcc/operations.ts';
import { PAGE_COST } from '../../state/mvcc/range-reader.ts';
import type { RangeContext } from './range-call.ts';
import { failWithCode } from './service-context.ts';

/** Deleting a key dirties about 200 bytes of pages, plus its length. These may take four times as much memory as the results of a request. */
const DIRTY_BYTES_PER_KEY = 200;
const DIRTY_WEIGHT = 1 / 4;
const ZERO = new Uint8Array(1);

export interface Deletion {
	readonly operation: Operation;
	readonly call: RpcCall;
	readonly identity: Identity;
}

/** Calls `proceed` unless it fails the call. The call is immediate if the request deletes few keys. A transaction counts with both branches. */
export function whenDeletionFits(context: RangeContext, { operation, call, identity }: Deletion, proceed: () => void): void {
	const { resultBytesMax } = context.options;
	const ranges = rangeDeletionsIn(operation, []);
	if (ranges.length === 0 || resultBytesMax === undefined) {
		proceed();
		return;
	}
	let bytes = 0;
	let left = 0;
	/** Counts the keys of one range until the page is full. Returns the rest of the range, or null. */
	const count = (range: DeleteRangeOperation): DeleteRangeOperation | null =>
		context.worker.reader.read((view) => {
			let rest: DeleteRangeOperation | null = null;
			// The store refuses a deletion without permission, and its size must not be revealed.
			if (checkDeleteRange({ auth: context.tables.of(view), identity, view }, range) === CODES.ok.code) {
				LATEST.scan(view, toKeyRange(range.key, range.rangeEnd), (key, record) => {
					bytes += record.tombstone ? 0 : DIRTY_WEIGHT * (DIRTY_BYTES_PER_KEY + key.length) + (range.prevKv ? liveBytes(view, key, record) : 0);
					left -= 1;
					rest = left > 0 ? null : { ...range, key: concatBytes([key, ZERO]) };
					return rest === null;
				});
			}
			return rest;
		});
	const page = (): boolean => {
		for (left = PAGE_COST; left > 0 && ranges.length > 0 && !call.isOver; ) {
			const rest = count(ranges.pop() as DeleteRangeOperation);
			ranges.push(...(rest === null ? [] : [rest]));
		}
		if (call.isOver) {
			return false;
		}
		if (bytes > resultBytesMax) {
			failWithCode(call, CODES.deletion_too_large.code);
		} else if (ranges.length === 0) {
			proceed();
		}
		return bytes <= resultBytesMax && ranges.length > 0;
	};
	const { connection, remoteAddress } = call;
	if (page() && !context.longReads.add({ connection, remoteAddress, page, mustWait: false, isOver: false })) {
		failWithCode(call, CODES.too_many_requests.code);
	}
}

function rangeDeletionsIn(operation: Operation, found: DeleteRangeOperation[]): DeleteRangeOperation[] {
	if (operation.kind === 'delete_range' && operation.rangeEnd.length > 0) {
		found.push(operation);
	} else if (operation.kind === 'txn') {
		for (const each of operation.success) {
			rangeDeletionsIn(each, found);
		}
		for (const each of operation.failure) {
			rangeDeletionsIn(each, found);
		}
	}
	return found;
}
