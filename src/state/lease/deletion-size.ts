/** Estimates how many keys a command deletes, before it is executed. The estimate affects only the scheduling of the command, never its result. */
import type { ReadView } from '../../base/engine.ts';
import { compareAll } from '../mvcc/compare.ts';
import { toKeyRange } from '../mvcc/key-range.ts';
import { LATEST } from '../mvcc/latest-tree.ts';
import { LEASES } from '../mvcc/lease-tree.ts';
import type { Operation } from '../mvcc/operations.ts';
import type { GrantOperation, RevokeOperation } from './execute.ts';

export type SizedOperation = Operation | GrantOperation | RevokeOperation;

/** The deletion scans a range again, so the estimate gives up after this many tombstones. */
const TOMBSTONES_MAX = 100_000;

/** Stops counting at `limit`. Deletions of a single key do not count. */
export function countDeleted(view: ReadView, operations: readonly SizedOperation[], limit: number): number {
	let count = 0;
	let tombstones = 0;
	const visit = (): boolean => {
		count += 1;
		return count < limit;
	};
	for (const operation of operations) {
		if (count >= limit) {
			break;
		}
		if (operation.kind === 'txn' && hasRangeDeletion(operation)) {
			const taken = compareAll(view, operation.compares, LATEST) ? operation.success : operation.failure;
			count += countDeleted(view, taken, limit - count);
		} else if (operation.kind === 'lease_revoke') {
			LEASES.scanKeys(view, operation.id, visit);
		} else if (operation.kind === 'delete_range' && hasRangeDeletion(operation)) {
			LATEST.scan(
				view,
				toKeyRange(operation.key, operation.rangeEnd),
				(_key, { tombstone }) => (tombstone ? ++tombstones < TOMBSTONES_MAX : visit()),
				true,
			);
		}
	}
	return count;
}

export function hasRangeDeletion(operation: Operation): boolean {
	if (operation.kind === 'txn') {
		return operation.success.some(hasRangeDeletion) || operation.failure.some(hasRangeDeletion);
	}
	return operation.kind === 'delete_range' && operation.key.length > 0 && operation.rangeEnd.length > 0;
}
