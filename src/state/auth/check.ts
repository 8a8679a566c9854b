/**
 * Authorization (RBAC) checks for key-value requests. Each function returns an error code, or 0 on success. The result depends only on replicated
 * state, the identity and the request, so it is the same on every member at apply time. API workers use the same checks for reads. See check-lease.ts
 * for leases and check-user.ts for user-level rules. actors/store/command-execution.ts selects the check for each command.
 */
import { EMPTY_BYTES } from '../../base/bytes.ts';
import type { ReadView } from '../../base/engine.ts';
import { CODES } from '../../base/error-codes.ts';
import type { DeleteRangeOperation, Operation, PutOperation, TxnOperation } from '../mvcc/operations.ts';
import type { AuthTable } from './auth-table.ts';
import { checkAttach } from './check-lease.ts';
import { checkKeys, checkKnown } from './check-user.ts';
import type { Identity } from './identity.ts';

/** The inputs of a check, all from the same snapshot. */
export interface AuthContext {
	readonly auth: AuthTable;
	readonly identity: Identity;
	/** Used to find the keys attached to a lease. */
	readonly view: ReadView;
}

interface TxnContext extends AuthContext {
	/** The leases of the puts that have been checked. */
	readonly leases: Set<bigint>;
}

/** Used for ranges, watches and compares. */
export function checkRange(table: AuthTable, identity: Identity, range: { readonly key: Uint8Array; readonly rangeEnd: Uint8Array }): number {
	return checkKeys(table, identity, 'read', range.key, range.rangeEnd);
}

/** prevKv requires read permission. Attaching a lease, like revoking it, requires write permission on all of its keys (CVE-2026-44283). */
export function checkPut({ auth, identity, view }: AuthContext, { key, prevKv, lease }: PutOperation): number {
	return (
		checkKeys(auth, identity, 'write', key, EMPTY_BYTES) ||
		(lease === 0n ? CODES.ok.code : checkAttach(auth, identity, view, lease)) ||
		(prevKv ? checkKeys(auth, identity, 'read', key, EMPTY_BYTES) : CODES.ok.code)
	);
}

export function checkDeleteRange({ auth, identity }: AuthContext, { key, rangeEnd, prevKv }: DeleteRangeOperation): number {
	return checkKeys(auth, identity, 'write', key, rangeEnd) || (prevKv ? checkKeys(auth, identity, 'read', key, rangeEnd) : CODES.ok.code);
}

/** Checks both branches and all nested txns (CVE-2026-33343), because the response reveals which branch was taken. */
export function checkTxn(context: AuthContext, txn: TxnOperation): number {
	return (
		checkKnown(context.auth, context.identity) ||
		checkBranches({ auth: context.auth, identity: context.identity, view: context.view, leases: new Set() }, txn)
	);
}

function checkBranches(context: TxnContext, { compares, success, failure }: TxnOperation): number {
	for (const compare of compares) {
		const code = checkRange(context.auth, context.identity, compare);
		if (code !== CODES.ok.code) {
			return code;
		}
	}
	return checkEach(context, success) || checkEach(context, failure);
}

function checkEach(context: TxnContext, operations: readonly Operation[]): number {
	for (const operation of operations) {
		const code = checkOne(context, operation);
		if (code !== CODES.ok.code) {
			return code;
		}
	}
	return CODES.ok.code;
}

function checkOne(context: TxnContext, operation: Operation): number {
	switch (operation.kind) {
		case 'range':
			return checkRange(context.auth, context.identity, operation);
		case 'put':
			return checkPutOfTxn(context, operation);
		case 'delete_range':
			return checkDeleteRange(context, operation);
		case 'txn':
			return checkBranches(context, operation);
		case 'unset':
			return CODES.ok.code;
	}
}

/** Checking a lease scans its keys, so each lease is checked only once per transaction. */
function checkPutOfTxn(context: TxnContext, put: PutOperation): number {
	const isRepeated = context.leases.has(put.lease);
	context.leases.add(put.lease);
	return checkPut(context, isRepeated ? { ...put, lease: 0n } : put);
}
