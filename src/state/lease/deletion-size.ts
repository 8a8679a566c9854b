/** Estimates how many keys a command deletes, before it is executed. The estimate never affects the result of applying the command. */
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

/** Stops counting at `limit`. Deletions of a single key do not count. Each key counts as 1, or as `weightOf` returns. */
export function countDeleted(
	view: ReadView,
	operations: readonly SizedOperation[],
	limit: number,
	weightOf: (key: Uint8Array) => number = () => 1,
): number {
	let count = 0;
	let tombstones = 0;
	const visit = (key: Uint8Array): boolean => {
		count += weightOf(key);
		return count < limit;
	};
	for (const operation of takenOperations(view, operations)) {
		if (count >= limit) {
			break;
		}
		if (operation.kind === 'lease_revoke') {
			LEASES.scanKeys(view, operation.id, visit);
		} else if (operation.kind === 'delete_range' && hasRangeDeletion(operation)) {
			LATEST.scan(
				view,
				toKeyRange(operation.key, operation.rangeEnd),
				(key, { tombstone }) => (tombstone ? ++tombstones < TOMBSTONES_MAX : visit(key)),
				true,
			);
		}
	}
	return count;
}

/** Replaces each transaction that can delete a range with the operations of the branch that it takes. */
export function takenOperations(view: ReadView, operations: readonly SizedOperation[]): readonly SizedOperation[] {
	if (!operations.some(hasRangeDeletion)) {
		return operations;
	}
	return operations.flatMap((operation) =>
		operation.kind === 'txn' && hasRangeDeletion(operation)
			? takenOperations(view, compareAll(view, operation.compares, LATEST) ? operation.success : operation.failure)
			: operation,
	);
}

export function hasRangeDeletion(operation: SizedOperation): boolean {
	if (operation.kind === 'txn') {
		return operation.success.some(hasRangeDeletion) || operation.failure.some(hasRangeDeletion);
	}
	return operation.kind === 'delete_range' && operation.key.length > 0 && operation.rangeEnd.length > 0;
}
