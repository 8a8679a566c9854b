/**
 * Admits the KV requests that have passed the gate (auth/request-checks.ts), which has authorized them and applied their tenants' request rates.
 * Range, RangeStream and read-only transactions all take `admitRead`. docs/internals/life-of-a-request.md lists their waits.
 */
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { CODES } from '../../base/error-codes.ts';
import type { FoundKey, ReadDone } from '../../protocol/interfaces/api-worker.ts';
import type { RpcCall } from '../../protocol/interfaces/rpc-engine.ts';
import type { Identity } from '../../state/auth/identity.ts';
import type { Operation, RangeOperation, TxnOperation } from '../../state/mvcc/operations.ts';
import { callerName, type FairCaller, type FairLimiter, type FairRequest } from '../fairness/fair-limiter.ts';
import type { Request } from '../overload/overload-guard.ts';
import { keysOfTxn } from '../tenants/charged-keys.ts';
import { failWithCode, type LimitedContext } from './service-context.ts';
import { awaitSerializable } from './visibility.ts';

export interface AdmissionContext extends LimitedContext {
	readonly reads: FairLimiter;
}

type Call = Pick<RpcCall, 'connection' | 'remoteAddress' | 'isOver' | 'fail'>;

/** Determines the tenant of a request. */
export interface Sender {
	readonly identity: Identity;
	/** Unset for a compaction. */
	readonly operation?: Operation;
}

interface ReadRequest extends Sender {
	readonly operation: RangeOperation | TxnOperation;
	/** The key of a simple get, which the store actor may look up. */
	readonly lookupKey: Uint8Array | null;
}

const SMALL_KEYS_MAX = 100;

/** Calls `read` once the store has every write that the read must see, or fails the call. Does neither if the call ends first. */
export function admitRead(context: AdmissionContext, request: ReadRequest, call: Call, read: (found: FoundKey | null) => void): void {
	const { worker, reads, overload } = context;
	const { operation, identity, lookupKey } = request;
	if (overload.level > 0 && !passesGuard(context, isLarge(operation) ? 'large_read' : 'read', call, identity)) {
		return;
	}
	const ready: ReadDone = (code, found) => {
		if (call.isOver) {
			return;
		}
		if (code === CODES.ok.code) {
			read(found);
		} else {
			failWithCode(call, code);
		}
	};
	if (isSerializable(operation)) {
		awaitSerializable(worker, ready, lookupKey);
		return;
	}
	const begin = (caller: FairCaller): void => {
		worker.awaitLinearizable((code, found) => {
			ready(code, found);
			reads.leave(caller);
		}, lookupKey);
	};
	runFairly(context, reads, request, { call, bytes: 0, begin });
}

/** Fails the call and returns false if --overload-guard is shedding this kind of request. */
export function passesGuard({ tenants, overload }: LimitedContext, kind: Request, call: Call, identity: Identity): boolean {
	if (overload.level > 0 && !tenants.isRoot(identity) && !overload.admits(kind)) {
		overload.refuse(call);
		return false;
	}
	return true;
}

/** All clients of a tenant share one fair queue, and any other caller has its own. Without tenants, all share one, which disables fair queuing. */
export function runFairly({ tenants }: LimitedContext, limiter: FairLimiter, sender: Sender, request: FairRequest & { readonly call: Call }): void {
	const name = tenants.isOn ? (tenants.nameOf(sender.identity, firstKeyOf(sender)) ?? callerName(request.call, sender.identity)) : '';
	if (!limiter.run(name, request)) {
		failWithCode(request.call, CODES.too_many_requests.code);
	}
}

function firstKeyOf({ operation }: Sender): Uint8Array {
	if (operation === undefined || operation.kind === 'unset') {
		return EMPTY_BYTES;
	}
	return operation.kind === 'txn' ? (keysOfTxn(operation)[0] ?? EMPTY_BYTES) : operation.key;
}

/** True for a range that may return many keys, judging by the request alone. */
function isLarge(operation: Operation): boolean {
	if (operation.kind === 'range') {
		const { rangeEnd, limit, countOnly } = operation;
		return rangeEnd.length > 0 && !countOnly && (limit <= 0 || limit > SMALL_KEYS_MAX);
	}
	return false;
}

/** A transaction without operations counts as serializable. */
function isSerializable(operation: Operation): boolean {
	if (operation.kind === 'range') {
		return operation.serializable;
	}
	return operation.kind === 'txn' && operation.success.every(isSerializable) && operation.failure.every(isSerializable);
}
