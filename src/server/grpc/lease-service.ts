/**
 * The etcdserverpb.Lease service. Grants and revokes are proposed through Raft. TimeToLive queries the leader, because only its lessor knows the
 * remaining TTL. A lease's keys and the list of leases are read locally. Renewals are in lease-keep-alive.ts.
 */

import { CODES } from '../../base/error-codes.ts';
import { COMMAND_KIND } from '../../protocol/command.ts';
import {
	decodeLeaseGrant,
	decodeLeaseRevoke,
	decodeLeaseTimeToLive,
	encodeLeaseGrant,
	encodeLeaseLeasesResponse,
	encodeLeaseTimeToLiveResponse,
} from '../../protocol/etcdpb/lease-codec.ts';
import { forCall, type ProposalDone } from '../../protocol/interfaces/proposal-done.ts';
import type { RpcCall } from '../../protocol/interfaces/rpc-engine.ts';
import { LEASE_COST_BYTES } from '../../state/alarms/check.ts';
import { checkLeaseList, checkTimeToLive } from '../../state/auth/check-lease.ts';
import { proposerFor } from '../../state/auth/check-user.ts';
import type { Identity } from '../../state/auth/identity.ts';
import type { GrantOperation } from '../../state/lease/execute.ts';
import { TTL_SECONDS_MAX } from '../../state/lease/ttl-bounds.ts';
import { LEASES } from '../../state/mvcc/lease-tree.ts';
import { currentRevision } from '../../state/mvcc/store-state.ts';
import type { Served } from '../auth/served-methods.ts';
import { isDeletionPermitted } from '../disk/deletion-gate.ts';
import { ResponseScheduler } from '../fairness/response-scheduler.ts';
import { failForTenant } from '../tenants/refusals.ts';
import { KeepAliveStream } from './lease-keep-alive.ts';
import { QuotaGate } from './quota-gate.ts';
import { failMalformed, failWithCode, failWithDetail, headerAt, type LimitedContext, responderFor } from './service-context.ts';
import { proposeWrite, whenApplied } from './visibility.ts';

interface LeaseContext extends LimitedContext {
	readonly scheduler: ResponseScheduler;
	readonly quota: QuotaGate;
}

export function leaseMethods(ports: LimitedContext): Served<'etcdserverpb.Lease'> {
	const context: LeaseContext = { ...ports, scheduler: new ResponseScheduler(ports), quota: new QuotaGate(ports) };
	return {
		'/etcdserverpb.Lease/LeaseGrant': { shape: 'unary', handle: (request, call, identity) => grant(context, request, call, identity) },
		'/etcdserverpb.Lease/LeaseRevoke': { shape: 'unary', handle: (request, call, identity) => revoke(context, request, call, identity) },
		'/etcdserverpb.Lease/LeaseKeepAlive': { shape: 'bidi', open: (stream) => new KeepAliveStream(context, stream) },
		'/etcdserverpb.Lease/LeaseTimeToLive': { shape: 'unary', handle: (request, call, identity) => timeToLive(context, request, call, identity) },
		'/etcdserverpb.Lease/LeaseLeases': {
			shape: 'unary',
			handle: (_request, call, identity) => whenApplied(context, call, () => leases(context, call, identity)),
		},
	};
}

function grant(context: LeaseContext, request: Uint8Array, call: RpcCall, identity: Identity): void {
	const parsed = decodeLeaseGrant(request);
	if (parsed === null) {
		failMalformed(call);
		return;
	}
	if (parsed.ttl > TTL_SECONDS_MAX) {
		failWithCode(call, CODES.lease_ttl_too_large.code);
		return;
	}
	if (context.quota.admits(LEASE_COST_BYTES)) {
		proposeGrant(context, parsed, call, identity);
	} else {
		context.quota.decide(LEASE_COST_BYTES, (code) =>
			code === CODES.ok.code ? proposeGrant(context, parsed, call, identity) : failWithCode(call, code),
		);
	}
}

/** Applies the minimum TTL and picks any random ID before proposing, so that all members apply the same command. */
function proposeGrant(context: LeaseContext, parsed: GrantOperation, call: RpcCall, identity: Identity): void {
	const chosen = context.tenants.isOn ? context.tenants.admitLease(identity, context.randomId()) : context.randomId();
	if (typeof chosen !== 'bigint') {
		failForTenant(call, chosen);
		return;
	}
	const id = parsed.id === 0n ? chosen : parsed.id;
	const ttl = Math.max(parsed.ttl, context.options.minLeaseTtlSeconds);
	const proposer = identity.isCertificate ? context.worker.reader.read((view) => proposerFor(context.tables.of(view), identity)) : identity;
	proposeWrite(context, COMMAND_KIND.lease_grant, encodeLeaseGrant({ id, ttl }), responderFor(call), proposer);
}

function revoke(context: LeaseContext, request: Uint8Array, call: RpcCall, identity: Identity): void {
	const deletion = decodeLeaseRevoke(request);
	if (deletion === null) {
		failMalformed(call);
	} else if (context.diskGates?.deletions.mustCheck(deletion) === true) {
		context.diskGates.deletions.admit({
			deletion,
			call,
			isPermitted: (view) => isDeletionPermitted({ view, auth: context.tables.of(view), identity }, deletion),
			propose: (settled) => {
				const respond = responderFor(call);
				const done: ProposalDone = (code, response) => {
					respond(code, response);
					settled();
				};
				proposeWrite(context, COMMAND_KIND.lease_revoke, request, forCall(call, done), identity);
			},
			refuse: (advice) => failWithDetail(call, CODES.deletion_exceeds_disk.code, advice),
			drop: () => failWithCode(call, CODES.too_many_requests.code),
		});
	} else {
		proposeWrite(context, COMMAND_KIND.lease_revoke, request, responderFor(call), identity);
	}
}

function timeToLive(context: LeaseContext, request: Uint8Array, call: RpcCall, identity: Identity): void {
	const parsed = decodeLeaseTimeToLive(request);
	if (parsed === null) {
		failMalformed(call);
		return;
	}
	const { worker } = context;
	worker.requestLease(parsed.id, false, (code, remaining, granted) => {
		if (code !== CODES.ok.code) {
			failWithCode(call, code);
		} else if (granted === 0 || !parsed.keys) {
			sendTimeToLive(context, call, { id: parsed.id, remaining, granted, withKeys: false, identity });
		} else {
			// The keys are read locally, once this member has caught up with the leader.
			worker.awaitLinearizable((refusal) => {
				if (refusal !== CODES.ok.code) {
					failWithCode(call, refusal);
				} else if (!call.isOver) {
					context.scheduler.run(call, () => sendTimeToLive(context, call, { id: parsed.id, remaining, granted, withKeys: true, identity }));
				}
			});
		}
	});
}

interface LeaseTtl {
	readonly id: bigint;
	readonly remaining: number;
	readonly granted: number;
	readonly withKeys: boolean;
	readonly identity: Identity;
}

/** Returns the response size in bytes. A lease that does not exist has a TTL of -1. */
function sendTimeToLive(context: LeaseContext, call: RpcCall, { id, remaining, granted, withKeys, identity }: LeaseTtl): number {
	const response = context.worker.reader.read((view) => {
		// Check the permissions again, because keys may have been attached to the lease while the request was waiting.
		const code = checkTimeToLive(context.tables.of(view), identity, view, { id, keys: withKeys });
		if (code !== CODES.ok.code) {
			return code;
		}
		const header = headerAt(context, context.worker.revision);
		// During a migration, a lease without keys reaches the local store only after a delay.
		const exists = granted > 0 && (!withKeys || context.migration?.isForwarding === true || LEASES.has(view, id));
		const keys = exists && withKeys ? LEASES.keysOf(view, id) : [];
		return encodeLeaseTimeToLiveResponse(header, { id, remaining: exists ? remaining : -1, granted: exists ? granted : 0, keys });
	});
	return sendResult(call, response);
}

/** Returns the response size in bytes. */
function sendResult(call: RpcCall, response: Uint8Array | number): number {
	if (typeof response === 'number') {
		failWithCode(call, response);
		return 0;
	}
	call.succeed(response);
	return response.length;
}

/** Lists the leases in the local store, as etcd does. During a migration, the list comes from the etcd cluster. */
function leases(context: LeaseContext, call: RpcCall, identity: Identity): void {
	if (context.migration?.isForwarding !== true) {
		sendLeases(context, call, { identity, listed: null });
		return;
	}
	void context.migration
		.listLeases()
		.then(({ code, value }) => (code === CODES.ok.code ? sendLeases(context, call, { identity, listed: value }) : failWithCode(call, code)));
}

function sendLeases(
	context: LeaseContext,
	call: RpcCall,
	{ identity, listed }: { readonly identity: Identity; readonly listed: readonly bigint[] | null },
): void {
	context.scheduler.run(call, () => {
		const response = context.worker.reader.read((view) => {
			const code = checkLeaseList(context.tables.of(view), identity, view);
			if (code !== CODES.ok.code) {
				return code;
			}
			const ids: bigint[] = [];
			if (listed === null) {
				LEASES.scan(view, null, ({ id }) => ids.push(id) > 0);
			}
			return encodeLeaseLeasesResponse(headerAt(context, currentRevision(view)), listed ?? ids);
		});
		return sendResult(call, response);
	});
}
