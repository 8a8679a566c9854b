/**
 * The etcdserverpb.KV service. A write is decoded here only for validation: the client's bytes are proposed unchanged, and the store returns the
 * encoded response. Ranges (range-call.ts, range-stream.ts) and read-only transactions run on the API worker's thread.
 */

import { EMPTY_BYTES } from '../../base/bytes.ts';
import { CODES } from '../../base/error-codes.ts';
import { LONG_READS_ADDRESS_MAX, LONG_READS_MAX, LONG_READS_WAITING_MAX, RANGE_STREAMS_MAX } from '../../base/limits.ts';
import { COMMAND_KIND, type CommandKind } from '../../protocol/command.ts';
import { decodeCompact, decodeDeleteRange, decodePut, decodeRange, decodeTxn } from '../../protocol/etcdpb/kv-codec.ts';
import { encodeTxnResponse } from '../../protocol/etcdpb/kv-responses.ts';
import { checkCompact, checkDelete, checkPut, checkRange, checkTxn } from '../../protocol/etcdpb/validate-kv.ts';
import type { FoundKey, ReadDone } from '../../protocol/interfaces/api-worker.ts';
import { STOPPED_CLOCK } from '../../protocol/interfaces/clock.ts';
import { forCall } from '../../protocol/interfaces/proposal-done.ts';
import type { RpcCall } from '../../protocol/interfaces/rpc-engine.ts';
import { putCost, txnCost } from '../../state/alarms/check.ts';
import { checkTxn as checkRights } from '../../state/auth/check.ts';
import type { Identity } from '../../state/auth/identity.ts';
import { isReadOnly, readTxn } from '../../state/mvcc/execute.ts';
import type { PutOperation, RangeOperation, TxnOperation } from '../../state/mvcc/operations.ts';
import { readStoreState } from '../../state/mvcc/store-state.ts';
import { checkIsVoter } from '../auth/gate.ts';
import type { Served } from '../auth/served-methods.ts';
import { callerName, type FairCaller, FairLimiter, type FairRequest } from '../fairness/fair-limiter.ts';
import { LongReads } from '../fairness/long-reads.ts';
import { ResponseScheduler } from '../fairness/response-scheduler.ts';
import type { Request } from '../overload/overload-guard.ts';
import { keysOfTxn } from '../tenants/charged-keys.ts';
import { failForTenant } from '../tenants/refusals.ts';
import { ADMITTED } from '../tenants/tenant-gate.ts';
import { whenDeletionFits } from './deletion-check.ts';
import { QuotaGate } from './quota-gate.ts';
import { isGet, sendFoundKey, sendWithinBudget, serveRange } from './range-call.ts';
import { rangeStreamMethod } from './range-stream.ts';
import { failMalformed, failWithCode, headerAt, type LimitedContext, responderFor } from './service-context.ts';
import { proposeWrite } from './visibility.ts';

/** Added to a request's size before the limit is checked. etcd limits the size of the log entry, which includes a request ID and protobuf tags. */
const ENTRY_OVERHEAD_BYTES = 18;

const SMALL_KEYS_MAX = 100;

/** No tighter limit per connection or address is needed, because each stream waits for its client after every chunk. */
const RANGE_STREAMS_BOUNDS = { all: RANGE_STREAMS_MAX, ofConnection: RANGE_STREAMS_MAX, ofAddress: RANGE_STREAMS_MAX };

interface KvContext extends LimitedContext {
	readonly scheduler: ResponseScheduler;
	/** A separate scheduler for single-key reads, so that they do not queue behind many large ranges. */
	readonly keyScheduler: ResponseScheduler;
	readonly longReads: LongReads;
	/** Fair queuing between callers with concurrent requests. */
	readonly reads: FairLimiter;
	readonly writes: FairLimiter;
	readonly quota: QuotaGate;
}

export function kvMethods(ports: LimitedContext): Served<'etcdserverpb.KV'> {
	const { later, clock = STOPPED_CLOCK } = ports;
	const longReads = new LongReads(later, { all: LONG_READS_MAX, ofConnection: 1, ofAddress: LONG_READS_ADDRESS_MAX });
	const context: KvContext = {
		...ports,
		scheduler: new ResponseScheduler(ports, ({ connection }) => longReads.waitingOf(connection) >= LONG_READS_WAITING_MAX),
		keyScheduler: new ResponseScheduler(ports),
		longReads,
		reads: new FairLimiter(clock, later),
		writes: new FairLimiter(clock, later),
		quota: new QuotaGate(ports),
	};
	return {
		'/etcdserverpb.KV/Range': { shape: 'unary', handle: (request, call, identity) => range(context, request, call, identity) },
		'/etcdserverpb.KV/RangeStream': rangeStreamMethod({ ...context, longReads: new LongReads(later, RANGE_STREAMS_BOUNDS) }),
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
	if (isAccepted(call, checkRange(operation))) {
		const scheduler = operation.rangeEnd.length === 0 ? context.keyScheduler : context.scheduler;
		const kind = isLarge(operation) ? 'large_read' : 'read';
		const params = { kind, identity, key: operation.key, serializable: operation.serializable, isGet: isGet(operation), scheduler } as const;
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
	} else if (isAccepted(call, checkPut(operation))) {
		const proposal = { kind: COMMAND_KIND.put, cost: putCost(operation), identity, key: operation.key, operation };
		unlessShed(context, 'write', proposal, call, () => propose(context, proposal, request, call));
	}
}

function deleteRange(context: KvContext, request: Uint8Array, call: RpcCall, identity: Identity): void {
	const operation = decodeDeleteRange(request);
	if (operation === null) {
		failMalformed(call);
	} else if (isAccepted(call, checkDelete(operation))) {
		const proposal = { kind: COMMAND_KIND.delete_range, cost: 0, identity, key: operation.key };
		whenDeletionFits(context, { operation, call, identity }, () => propose(context, proposal, request, call));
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
			const params = { kind: 'read', identity, key, serializable: isSerializable(operation), isGet: false, scheduler: context.scheduler } as const;
			whenReadable(context, params, call, () => serveReadOnlyTxn(context, operation, call, identity));
			return;
		}
		const proposal = { kind: COMMAND_KIND.txn, cost: txnCost(operation), identity, key, operation };
		const proceed = (): void => whenDeletionFits(context, { operation, call, identity }, () => propose(context, proposal, request, call));
		// A transaction that only deletes frees space, so it is never shed.
		if (proposal.cost === 0) {
			proceed();
		} else {
			unlessShed(context, 'write', proposal, call, proceed);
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

/** Calls `proceed`, unless the member sheds this kind of request. */
function unlessShed({ tenants, overload }: KvContext, kind: Request, { identity }: Sender, call: RpcCall, proceed: () => void): void {
	if (overload.level > 0 && !tenants.isRoot(identity) && !overload.admits(kind)) {
		overload.refuse(call);
	} else {
		proceed();
	}
}

interface Proposed extends Sender {
	readonly kind: CommandKind;
	/** The bytes that the request adds to the store, for the quota check. */
	readonly cost: number;
	/** The decoded request, for checking tenant limits. Set only if the request may put keys. */
	readonly operation?: PutOperation | TxnOperation;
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
		const admission = operation !== undefined && context.tenants.isOn ? context.tenants.admitPuts(identity, [operation]) : ADMITTED;
		if (admission.kind === 'refused') {
			failForTenant(call, admission.refusal);
			context.writes.leave(caller);
			return;
		}
		const respond = responderFor(call);
		const done = (code: number, response: Uint8Array): void => {
			respond(code, response);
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
	readonly kind: Request;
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
	unlessShed(context, params.kind, params, call, () =>
		params.serializable ? worker.awaitApplied(ready, key) : runFairly(context, reads, params, { call, bytes: 0, begin }),
	);
}

/** Returns the response size in bytes. */
function serveReadOnlyTxn(context: KvContext, operation: TxnOperation, call: RpcCall, identity: Identity): number {
	const result = context.worker.reader.read((view) => {
		const code = checkRights({ auth: context.tables.of(view), identity, view }, operation);
		return code === CODES.ok.code
			? readTxn(view, readStoreState(view), operation, context.options.resultBytesMax)
			: { kind: 'refusal' as const, code };
	});
	if (result.kind === 'refusal') {
		failWithCode(call, result.code);
		return 0;
	}
	const response = encodeTxnResponse(headerAt(context, result.revision), result);
	sendWithinBudget(context, call, [response]);
	return response.length;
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
