/**
 * Validates a KV request before it is proposed, without reading the store. Each check returns 0 or an error code. The checks run in etcd's order, so
 * that a request with several problems gets the same error that etcd would return.
 */
import { unreachable } from '../../base/assert.ts';
import { CODES } from '../../base/error-codes.ts';
import type { CompactOperation, DeleteRangeOperation, Operation, PutOperation, RangeOperation, TxnOperation } from '../../state/mvcc/operations.ts';
import { checkRangeShape } from '../../state/mvcc/range.ts';
import { checkDuplicates } from './txn-duplicates.ts';

const OK = CODES.ok.code;

export function validatePut(operation: PutOperation): number {
	if (operation.key.length === 0) {
		return CODES.empty_key.code;
	}
	if (operation.ignoreValue && operation.value.length !== 0) {
		return CODES.value_provided.code;
	}
	return operation.ignoreLease && operation.lease !== 0n ? CODES.lease_provided.code : OK;
}

export function validateDelete(operation: DeleteRangeOperation): number {
	return operation.key.length === 0 ? CODES.empty_key.code : OK;
}

export function validateRange(operation: RangeOperation): number {
	return checkRangeShape(operation);
}

/** A compaction cannot be validated without the store. This function exists only so that every request type has a check. */
export function validateCompact(_operation: CompactOperation): number {
	return OK;
}

/** `opsMax` is --max-txn-ops. */
export function validateTxn(operation: TxnOperation, opsMax: number): number {
	return checkOps(operation, opsMax) || checkDuplicates(operation.success) || checkDuplicates(operation.failure);
}

/** A nested txn's limit is its parent's limit minus the length of the parent's longest list (compares, success or failure). */
function checkOps(operation: TxnOperation, opsMax: number): number {
	const longest = Math.max(operation.compares.length, operation.success.length, operation.failure.length);
	if (longest > opsMax) {
		return CODES.too_many_ops.code;
	}
	if (operation.compares.some((compare) => compare.key.length === 0)) {
		return CODES.empty_key.code;
	}
	for (const each of [...operation.success, ...operation.failure]) {
		const code = checkOp(each, opsMax - longest);
		if (code !== OK) {
			return code;
		}
	}
	return OK;
}

function checkOp(operation: Operation, opsMax: number): number {
	switch (operation.kind) {
		case 'range':
			return validateRange(operation);
		case 'put':
			return validatePut(operation);
		case 'delete_range':
			return validateDelete(operation);
		case 'txn':
			return checkOps(operation, opsMax);
		case 'unset':
			return CODES.key_not_found.code;
		default:
			return unreachable(operation);
	}
}
