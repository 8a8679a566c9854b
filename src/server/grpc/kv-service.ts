/**
 * The etcdserverpb.KV service. A write is decoded here only for validation: the client's bytes are proposed unchanged, and the store returns the
 * encoded response, or an outline of a large one. Ranges (range-call.ts, range-stream.ts) and read-only transactions run on the API worker's thread.
 */

import { CODES } from '../../base/error-codes.ts';
import { COMMAND_KIND, type CommandKind } from '../../protocol/command.ts';
import { decodeCompact, decodeDeleteRange, decodePut, decodeRange, decodeTxn } from '../../protocol/etcdpb/kv-codec.ts';
import { validateCompact, validateDelete, validatePut, validateRange, validateTxn } from '../../protocol/etcdpb/validate-kv.ts';
import { forCall } from '../../protocol/interfaces/proposal-done.ts';
import type { RpcCall } from '../../protocol/interfaces/rpc-engine.ts';
import { RESPONSE_OUTLINED } from '../../protocol/outline-messages.ts';
import { putCost, txnCost } from '../../state/alarms/check.ts';
import type { Identity } from '../../state/auth/identity.ts';
import { isReadOnly } from '../../state/mvcc/execute.ts';
import type { DeleteRangeOperation, PutOperation, RangeOperation, TxnOperation } from '../../state/mvcc/operations.ts';
import { checkIsVoter } from '../auth/gate.ts';
import type { Served } from '../auth/served-methods.ts';
import { isDeletionPermitted } from '../disk/deletion-gate.ts';
import { type FairCaller, FairLimiter } from '../fairness/fair-limiter.ts';
import { ResponseScheduler } from '../fairness/response-scheduler.ts';
import { failForTenant } from '../tenants/refusals.ts';
import { ADMITTED } from '../tenants/tenant-gate.ts';
import { type AdmissionContext, admitRead, passesGuard, runFairly, type Sender } from './admission.ts';
import { refuseAsLearner } from './learner-refusal.ts';
import type { RangeContext } from './paged-read.ts';
import { QuotaGate } from './quota-gate.ts';
import { isGet, sendFoundKey, serveRange, serveResponse } from './range-call.ts';
import { rangeStreamMethod } from './range-stream.ts';
import { readSource, writeSource } from './response-source.ts';
import { failMalformed, failWithCode, failWithDetail, type LimitedContext, responderFor } from './service-context.ts';
import { SortMemory } from './sort-memory.ts';
import { proposeWrite } from './visibility.ts';

/** Added to a request's size before the limit is checked. etcd limits the size of the log entry, which includes a request ID and protobuf tags. */
const ENTRY_OVERHEAD_BYTES = 18;

interface KvContext extends AdmissionContext, RangeContext {
	readonly scheduler: ResponseScheduler;
	/** A separate scheduler for single-key reads, so that they do not queue behind many large ranges. */
	readonly keyScheduler: ResponseScheduler;
	readonly writes: FairLimiter;
	readonly quota: QuotaGate;
}

export function kvMethods(ports: LimitedContext): Served<'etcdserverpb.KV'> {
	const { later, clock } = ports;
	const context: KvContext = {
		...ports,
		scheduler: new ResponseScheduler(ports),
		keyScheduler: new ResponseScheduler(ports),
		pageScheduler: new ResponseScheduler(ports),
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
		checkIsVoter(context.worker, (hasVote) => (hasVote ? checkedRange(context, operation, call, identity) : refuseAsLearner(call)));
	} else {
		checkedRange(context, operation, call, identity);
	}
}

function checkedRange(context: KvContext, operation: RangeOperation, call: RpcCall, identity: Identity): void {
	if (isAccepted(call, validateRange(operation))) {
		const scheduler = operation.rangeEnd.length === 0 ? context.keyScheduler : context.scheduler;
		admitRead(context, { identity, operation, lookupKey: isGet(operation) ? operation.key : null }, call, (found) => {
			scheduler.run(call, () =>
				found === null ? serveRange(context, operation, call, identity) : sendFoundKey(context, operation, found, call, identity),
			);
		});
	}
}

function put(context: KvContext, request: Uint8Array, call: RpcCall, identity: Identity): void {
	const operation = decodePut(request);
	if (operation === null) {
		failMalformed(call);
	} else if (isAccepted(call, validatePut(operation)) && passesGuard(context, 'write', call, identity)) {
		const proposal = { kind: COMMAND_KIND.put, cost: putCost(operation), identity, operation };
		propose(context, proposal, request, call);
	}
}

function deleteRange(context: KvContext, request: Uint8Array, call: RpcCall, identity: Identity): void {
	const operation = decodeDeleteRange(request);
	if (operation === null) {
		failMalformed(call);
	} else if (isAccepted(call, validateDelete(operation))) {
		const proposal = { kind: COMMAND_KIND.delete_range, cost: 0, identity, operation };
		propose(context, proposal, request, call);
	}
}

/** A transaction that contains only ranges is served as a read. */
function txn(context: KvContext, request: Uint8Array, call: RpcCall, identity: Identity): void {
	const operation = decodeTxn(request);
	if (operation === null) {
		failMalformed(call);
	} else if (isAccepted(call, validateTxn(operation, context.options.maxTxnOps))) {
		if (isReadOnly(operation)) {
			call.markReadOnly?.();
			admitRead(context, { identity, operation, lookupKey: null }, call, () => {
				context.scheduler.run(call, () => serveResponse(context, readSource(context, operation, identity), call));
			});
			return;
		}
		const proposal = { kind: COMMAND_KIND.txn, cost: txnCost(operation), identity, operation };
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
	} else if (isAccepted(call, validateCompact(operation))) {
		propose(context, { kind: COMMAND_KIND.compact, cost: 0, identity }, request, call);
	}
}

interface Proposed extends Sender {
	readonly kind: CommandKind;
	/** The bytes that the request adds to the store, for the quota check. */
	readonly cost: number;
	/** The decoded request. Unset for a compaction. */
	readonly operation?: PutOperation | DeleteRangeOperation | TxnOperation;
}

function propose(context: KvContext, proposed: Proposed, request: Uint8Array, call: RpcCall): void {
	if (request.length + ENTRY_OVERHEAD_BYTES > context.options.maxRequestBytes) {
		failWithCode(call, CODES.request_too_large.code);
	} else if (context.quota.admits(proposed.cost)) {
		proposeFairly(context, proposed, request, call);
	} else {
		context.quota.decide(proposed.cost, (code) => isAccepted(call, code) && proposeFairly(context, proposed, request, call));
	}
}

function proposeFairly(context: KvContext, proposed: Proposed, request: Uint8Array, call: RpcCall): void {
	const { kind, identity, operation } = proposed;
	const begin = (caller: FairCaller): void => {
		const deletions = context.diskGates?.deletions;
		if (operation === undefined || deletions === undefined || !deletions.mustCheck(operation)) {
			send(caller, null);
			return;
		}
		deletions.admit({
			deletion: operation,
			call,
			isPermitted: (view) => isDeletionPermitted({ view, auth: context.tables.of(view), identity }, operation),
			propose: (settled) => send(caller, settled),
			refuse: (advice) => {
				failWithDetail(call, CODES.deletion_exceeds_disk.code, advice);
				context.writes.leave(caller);
			},
			drop: () => {
				failWithCode(call, CODES.too_many_requests.code);
				context.writes.leave(caller);
			},
		});
	};
	const send = (caller: FairCaller, settled: (() => void) | null): void => {
		// Reserve the tenant's quota only when the request starts, so that queued requests do not hold any.
		const mayPut = operation !== undefined && operation.kind !== 'delete_range';
		const admission = mayPut && context.tenants.isOn ? context.tenants.admitPuts(identity, [operation]) : ADMITTED;
		if (admission.kind === 'refused') {
			failForTenant(call, admission.refusal);
			context.writes.leave(caller);
			settled?.();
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
			settled?.();
		};
		proposeWrite(context, kind, request, forCall(call, done), identity);
	};
	runFairly(context, context.writes, proposed, { call, bytes: request.length, begin });
}

function isAccepted(call: RpcCall, code: number): boolean {
	if (code !== CODES.ok.code) {
		failWithCode(call, code);
		return false;
	}
	return true;
}
