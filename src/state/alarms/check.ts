/**
 * Decides which commands an active alarm rejects, like etcd's capped and corrupt appliers: NOSPACE rejects commands that add data, and CORRUPT
 * rejects all keyspace commands. The check runs at apply time, with the same result on every member. NOSPACE allows deletes, compactions and lease
 * revocations because they free space. Range requests are not commands and are not checked here.
 */

import { CODES } from '../../base/error-codes.ts';
import type { Operation, PutOperation, TxnOperation } from '../mvcc/operations.ts';
import { ALARM, type Alarm } from './table.ts';

export interface ActiveAlarms {
	readonly noSpace: boolean;
	readonly corrupt: boolean;
}

export const NO_ALARMS: ActiveAlarms = { noSpace: false, corrupt: false };

const PUT_OVERHEAD_BYTES = 256;
export const LEASE_COST_BYTES = 64;

export function activeAlarms(alarms: readonly Alarm[]): ActiveAlarms {
	return { noSpace: alarms.some(({ kind }) => kind === ALARM.noSpace), corrupt: alarms.some(({ kind }) => kind === ALARM.corrupt) };
}

/** A keyspace or lease command. */
export type AlarmCheckedCommand = TxnOperation | { readonly kind: 'put' | 'delete_range' | 'compact' | 'lease_grant' | 'lease_revoke' };

/** Returns the error code with which the command is rejected, or 0 if it may run. */
export function checkAlarms(active: ActiveAlarms, command: AlarmCheckedCommand): number {
	if (active.corrupt) {
		return CODES.corrupt.code;
	}
	return active.noSpace && addsData(command) ? CODES.no_space.code : CODES.ok.code;
}

function addsData(command: AlarmCheckedCommand): boolean {
	switch (command.kind) {
		case 'put':
		case 'lease_grant':
			return true;
		case 'txn':
			return txnCost(command) > 0;
		default:
			return false;
	}
}

/** etcd's estimate of the bytes that a request adds to the store. It is used to enforce the quota and to detect whether a txn contains a put. */
export function putCost({ key, value }: Pick<PutOperation, 'key' | 'value'>): number {
	return PUT_OVERHEAD_BYTES + key.length + value.length;
}

/** Returns the cost of the more expensive branch, which is 0 if neither branch contains a put. */
export function txnCost(operation: TxnOperation): number {
	return Math.max(branchCost(operation.success), branchCost(operation.failure));
}

function branchCost(operations: readonly Operation[]): number {
	let cost = 0;
	for (const each of operations) {
		cost += each.kind === 'put' ? putCost(each) : each.kind === 'txn' ? txnCost(each) : 0;
	}
	return cost;
}
