/**
 * The etcdserverpb.KV service. A write is decoded here only for validation: the client's bytes are proposed unchanged, and the store returns the
 * encoded response, or an outline of a large one. Ranges (range-call.ts, range-stream.ts) and read-only transactions run on the API worker's thread.
 */

import { EMPTY_BYTES } from '../../base/bytes.ts';
import { CODES } from '../../base/error-codes.ts';
import { COMMAND_KIND, type CommandKind } from '../../protocol/command.ts';
import { decodeCompact, decodeDeleteRange, decodePut, decodeRange, decodeTxn } from '../../protocol/etcdpb/kv-codec.ts';
import { checkCompact, checkDelete, checkPut, checkRange, checkTxn } from '../../protocol/etcdpb/validate-kv.ts';
import type { FoundKey, ReadDone } from '../../protocol/interfaces/api-worker.ts';
import { forCall } from '../../protocol/interfaces/proposal-done.ts';
import type { RpcCall } from '../../protocol/interfaces/rpc-engine.ts';
import { RESPONSE_OUTLINED } from '../../protocol/outline-messages.ts';
import { putCost, txnCost } from '../../state/alarms/check.ts';
import type { Identity } from '../../state/auth/identity.ts';
import { isReadOnly } from '../../state/mvcc/execute.ts';
import type { DeleteRangeOperation, PutOperation, RangeOperation, TxnOperation } from '../../state/mvcc/operations.ts';
import { checkIsVoter } from '../auth/gate.ts';
import type { Served } from '../auth/served-methods.ts';
import { callerName, type FairCaller, FairLimiter, type FairRequest } from '../fairness/fair-limiter.ts';
import { LongReads } from '../fairness/long-reads.ts';
import { ResponseScheduler } from '../fairness/response-scheduler.ts';
import type { Request } from '../overload/overload-guard.ts';
import { keysOfTxn } from '../tenants/charged-keys.ts';
import { failForTenant } from '../tenants/refusals.ts';
import { ADMITTED } from '../tenants/tenant-gate.ts';
import { QuotaGate } from './quota-gate.ts';
import { isGet, sendFoundKey, serveRange, serveResponse } from './range-call.ts';
import { rangeStreamMethod } from './range-stream.ts';
import { readSource, writeSource } from './response-source.ts';
import { failMalformed, failWithCode, type LimitedContext, responderFor } from './service-context.ts';
import { SortMemory } from './sort-memory.ts';
import type { RangeContext } from './streamed-response.ts';
import { awaitSerializable, proposeWrite } from './visibility.ts';

/** Added to a request's size before the limit is checked. etcd limits the size of the log entry, which includes a request ID and protobuf tags. */
const ENTRY_OVERHEAD_BYTES = 18;

const SMALL_KEYS_MAX = 100;

interface KvContext extends LimitedContext, RangeContext {
	readonly scheduler: ResponseScheduler;
	/** A separate scheduler for single-key reads, so that they do not queue behind many large ranges. */
	readonly keyScheduler: ResponseScheduler;
	/** Fair queuing between callers with concurrent requests. */
	readonly reads: FairLimiter;
	readonly writes: FairLimiter;
	readonly quota: QuotaGate;
}

export function kvMethods(ports: LimitedContext): Served<'etcdserverpb.KV'> {
	const { later, clock } = ports;
	const context: KvContext = {
		...ports,
		scheduler: new ResponseScheduler(ports),
		keyScheduler: new ResponseScheduler(ports),
		longReads: new LongReads(later),
		sorts: new SortMemory(ports.pools.output, later),
		streamed: { count: 0, bytes: 0 },
		reads: new FairLimiter(clock, later),
		writes: new FairLimiter(clock, later),
		quota: new QuotaGate(ports),
	};
	return {
		'/etcdserverpb.KV/Range': { shape: 'unary', handle: (request, call, identity) => range(context, request, call, identity) },
		'/etcdserverpb.KV/RangeStream': rangeStreamMethod(context),
		'/etcdserverpb.KV/Put': { shape: 'unary', handle: (request, call, identity) => put(context, request, call, identity) },
		'/etcdserverpb.KV/DeleteRange': { shape: 'unary', handle: (request, call, identity) => deleteRange(context, request, call, identity) },
		'/etcdserverpb.KV/Txn': { shape: 'unary', handle: (request, call, identity) => txn(context, request, call, identity) },
		'/etcdserverpb.KV/Compact': { shape: 'unary', handle: (request, call, identity) => compact(context, request, call, identity) },
	};
}

function range(context: KvContext, request: Uint8Array, call: RpcCall, identity: Identity): void {
	const operation = decodeRange(request);
	if (operation === null) {
		failMalformed(call);
	} else if (context.worker.isLearner && !context.worker.isReadReplica && !operation.serializable) {
		checkIsVoter(context.worker, (hasVote) =>
			hasVote ? checkedRange(context, operation, call, identity) : failWithCode(call, CODES.not_for_learner.code),
		);
	} else {
		checkedRange(context, operation, call, identity);
	}
}

function checkedRange(context: KvContext, operation: RangeOperation, call: RpcCall, identity: Identity): void {
	if (isAccepted(call, checkRange(operation)) && passesGuard(context, isLarge(operation) ? 'large_read' : 'read', call, identity)) {
		const scheduler = operation.rangeEnd.length === 0 ? context.keyScheduler : context.scheduler;
		const params = { identity, key: operation.key, serializable: operation.serializable, isGet: isGet(operation), scheduler } as const;
		whenReadable(context, params, call, (found) =>
			found === null ? serveRange(context, operation, call, identity) : sendFoundKey(context, operation, found, call, identity),
		);
	}
}

/** True if the range may return many keys, judging by the request alone. */
function isLarge({ rangeEnd, limit, countOnly }: RangeOperation): boolean {
	return rangeEnd.length > 0 && !countOnly && (limit <= 0 || limit > SMALL_KEYS_MAX);
}

function put(context: KvContext, request: Uint8Array, call: RpcCall, identity: Identity): void {
	const operation = decodePut(request);
	if (operation === null) {
		failMalformed(call);
	} else if (isAccepted(call, checkPut(operation)) && passesGuard(context, 'write', call, identity)) {
		const proposal = { kind: COMMAND_KIND.put, cost: putCost(operation), identity, key: operation.key, operation };
		propose(context, proposal, request, call);
	}
}

function deleteRange(context: KvContext, request: Uint8Array, call: RpcCall, identity: Identity): void {
	const operation = decodeDeleteRange(request);
	if (operation === null) {
		failMalformed(call);
	} else if (isAccepted(call, checkDelete(operation))) {
		const proposal = { kind: COMMAND_KIND.delete_range, cost: 0, identity, key: operation.key, operation };
		propose(context, proposal, request, call);
	}
}

/** A transaction that contains only ranges is served as a read. A transaction without operations counts as serializable. */
function txn(context: KvContext, request: Uint8Array, call: RpcCall, identity: Identity): void {
	const operation = decodeTxn(request);
	if (operation === null) {
		failMalformed(call);
	} else if (isAccepted(call, checkTxn(operation, context.options.maxTxnOps))) {
		const key = context.tenants.isOn ? (keysOfTxn(operation)[0] ?? EMPTY_BYTES) : EMPTY_BYTES;
		if (isReadOnly(operation)) {
			const params = { identity, key, serializable: isSerializable(operation), isGet: false, scheduler: context.scheduler } as const;
			if (passesGuard(context, 'read', call, identity)) {
				whenReadable(context, params, call, () => serveResponse(context, readSource(context, operation, identity), call));
			}
			return;
		}
		const proposal = { kind: COMMAND_KIND.txn, cost: txnCost(operation), identity, key, operation };
		// A transaction that only deletes frees space, so it is never shed.
		if (proposal.cost === 0 || passesGuard(context, 'write', call, identity)) {
			propose(context, proposal, request, call);
		}
	}
}

/** With `physical`, the store responds only after this member has deleted the compacted revisions. */
function compact(context: KvContext, request: Uint8Array, call: RpcCall, identity: Identity): void {
	const operation = decodeCompact(request);
	if (operation === null) {
		failMalformed(call);
	} else if (isAccepted(call, checkCompact(operation))) {
		propose(context, { kind: COMMAND_KIND.compact, cost: 0, identity, key: EMPTY_BYTES }, request, call);
	}
}

/** What admission control needs to know about the sender of a request. */
interface Sender {
	readonly identity: Identity;
	/** One of the request's keys, used to find its tenant. */
	readonly key: Uint8Array;
}

/** Fails the call and returns false if --overload-guard is shedding this kind of request. */
function passesGuard({ tenants, overload }: KvContext, kind: Request, call: RpcCall, identity: Identity): boolean {
	if (overload.level > 0 && !tenants.isRoot(identity) && !overload.admits(kind)) {
		overload.refuse(call);
		return false;
	}
	return true;
}

interface Proposed extends Sender {
	readonly kind: CommandKind;
	/** The bytes that the request adds to the store, for the quota check. */
	readonly cost: number;
	/** The decoded request. Unset for a compaction. */
	readonly operation?: PutOperation | DeleteRangeOperation | TxnOperation;
}

function propose(context: KvContext, { kind, cost, identity, key, operation }: Proposed, request: Uint8Array, call: RpcCall): void {
	if (request.length + ENTRY_OVERHEAD_BYTES > context.options.maxRequestBytes) {
		failWithCode(call, CODES.request_too_large.code);
		return;
	}
	if (!context.quota.admits(cost)) {
		context.quota.refuse((code) => failWithCode(call, code));
		return;
	}
	const begin = (caller: FairCaller): void => {
		// Reserve the tenant's quota only when the request starts, so that queued requests do not hold any.
		const mayPut = operation !== undefined && operation.kind !== 'delete_range';
		const admission = mayPut && context.tenants.isOn ? context.tenants.admitPuts(identity, [operation]) : ADMITTED;
		if (admission.kind === 'refused') {
			failForTenant(call, admission.refusal);
			context.writes.leave(caller);
			return;
		}
		const respond = responderFor(call);
		const done = (code: number, response: Uint8Array): void => {
			if (code === RESPONSE_OUTLINED && operation !== undefined) {
				serveResponse(context, writeSource(context, operation, response), call);
			} else {
				respond(code, response);
			}
			admission.release();
			context.writes.leave(caller);
		};
		proposeWrite(context, kind, request, forCall(call, done), identity);
	};
	runFairly(context, context.writes, { identity, key }, { call, bytes: request.length, begin });
}

/** All clients of a tenant share one fair queue, and any other caller has its own. Without tenants, all share one, which disables fair queuing. */
function runFairly({ tenants }: KvContext, limiter: FairLimiter, { identity, key }: Sender, request: FairRequest & { readonly call: RpcCall }): void {
	const name = tenants.isOn ? (tenants.nameOf(identity, key) ?? callerName(request.call, identity)) : '';
	if (!limiter.run(name, request)) {
		failWithCode(request.call, CODES.too_many_requests.code);
	}
}

interface ReadParams extends Sender {
	readonly serializable: boolean;
	/** True for a simple single-key read, which the store actor may serve. */
	readonly isGet: boolean;
	readonly scheduler: ResponseScheduler;
}

function whenReadable(context: KvContext, params: ReadParams, call: RpcCall, read: (found: FoundKey | null) => number): void {
	const { worker, reads } = context;
	const key = params.isGet ? params.key : null;
	const ready: ReadDone = (code, found) => {
		if (!call.isOver && isAccepted(call, code)) {
			params.scheduler.run(call, () => read(found));
		}
	};
	const begin = (caller: FairCaller): void => {
		worker.awaitLinearizable((code, found) => {
			ready(code, found);
			reads.leave(caller);
		}, key);
	};
	if (params.serializable) {
		awaitSerializable(worker, ready, key);
	} else {
		runFairly(context, reads, params, { call, bytes: 0, begin });
	}
}

function isSerializable(operation: TxnOperation): boolean {
	return [...operation.success, ...operation.failure].every((each) => each.kind === 'range' && each.serializable);
}

function isAccepted(call: RpcCall, code: number): boolean {
	if (code !== CODES.ok.code) {
		failWithCode(call, code);
		return false;
	}
	return true;
}
