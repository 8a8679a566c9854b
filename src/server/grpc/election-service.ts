/** The v3electionpb.Election service. The oldest key under the election's name is the leader (server/concurrency/wait-queue.ts). */

import { CONCURRENCY_WAITERS_MAX, ELECTION_OBSERVERS_MAX } from '../../base/limits.ts';
import { v3electionpb } from '../../protocol/etcdpb/generated/messages.js';
import { bigintFromLong, longFromBigint, longFromNumber } from '../../protocol/etcdpb/long-id.ts';
import type { RpcCall } from '../../protocol/interfaces/rpc-engine.ts';
import type { Identity } from '../../state/auth/identity.ts';
import { type Caller, callerOf, type Served } from '../auth/gate.ts';
import { Waiters } from '../concurrency/candidacy.ts';
import { type Failure, failed } from '../concurrency/failure.ts';
import { LocalKv } from '../concurrency/local-kv.ts';
import { type QueueKey, WaitQueue } from '../concurrency/wait-queue.ts';
import { observeMethod } from './election-observe.ts';
import { type LongCall, longMethod } from './long-call.ts';
import { decodeFor, headerMessage, type ServiceContext } from './service-context.ts';

const { CampaignRequest, CampaignResponse, LeaderRequest, LeaderResponse, ProclaimRequest, ProclaimResponse, ResignRequest, ResignResponse } =
	v3electionpb;
const NOTHING = (): void => {};
const NOT_LEADER = 'election: not leader';
const NO_LEADER = 'election: no leader';
const LEADER_MISSING = '"leader" field must be provided';

interface ElectionContext extends ServiceContext {
	readonly waiters: Waiters;
}

export function electionMethods(ports: ServiceContext): Served<'v3electionpb.Election'> {
	const context: ElectionContext = { ...ports, waiters: new Waiters(CONCURRENCY_WAITERS_MAX) };
	return {
		'/v3electionpb.Election/Campaign': longMethod((request, call, caller) => campaign(context, request, call, caller)),
		'/v3electionpb.Election/Proclaim': { shape: 'unary', handle: (request, call, identity) => proclaim(context, request, call, identity) },
		'/v3electionpb.Election/Leader': { shape: 'unary', handle: (request, call, identity) => leader(context, request, call, identity) },
		'/v3electionpb.Election/Observe': observeMethod(context, ELECTION_OBSERVERS_MAX),
		'/v3electionpb.Election/Resign': { shape: 'unary', handle: (request, call, identity) => resign(context, request, call, identity) },
	};
}

function campaign(context: ElectionContext, bytes: Uint8Array, call: LongCall, caller: Caller): () => void {
	const request = decodeFor(call, () => CampaignRequest.decode(bytes));
	if (request === null) {
		return NOTHING;
	}
	const { name, value } = request;
	const keys = new LocalKv(context, caller, call);
	return context.waiters.enqueue(call, {
		keys,
		queue: new WaitQueue(name, keys, context.worker.watches),
		lease: bigintFromLong(request.lease),
		value,
		renewsValue: true,
		lostText: NOT_LEADER,
		encodeResponse: ({ key, revision, lease, header }) => {
			const won = { name, key, rev: longFromNumber(revision), lease: longFromBigint(lease) };
			return CampaignResponse.encode({ header, leader: won }).finish();
		},
	});
}

function proclaim(context: ElectionContext, bytes: Uint8Array, call: RpcCall, identity: Identity): void {
	const request = decodeFor(call, () => ProclaimRequest.decode(bytes));
	if (request === null) {
		return;
	}
	if (!request.leader) {
		fail(call, failed(LEADER_MISSING).failure);
		return;
	}
	const { name, entry, lease } = parseLeaderKey(request.leader);
	const keys = new LocalKv(context, callerOf(identity), call);
	keys.session(lease, (session) => {
		if (!session.ok) {
			fail(call, session.failure);
			return;
		}
		new WaitQueue(name, keys, context.worker.watches).proclaim(entry, session.value, request.value, (outcome) => {
			if (!outcome.ok) {
				fail(call, outcome.failure);
			} else if (outcome.value === null) {
				fail(call, failed(NOT_LEADER).failure);
			} else {
				call.succeed(ProclaimResponse.encode({ header: outcome.value }).finish());
			}
		});
	});
}

function leader(context: ElectionContext, bytes: Uint8Array, call: RpcCall, identity: Identity): void {
	const request = decodeFor(call, () => LeaderRequest.decode(bytes));
	if (request === null) {
		return;
	}
	queueOf(context, request.name, identity, call).first((outcome) => {
		if (!outcome.ok) {
			fail(call, outcome.failure);
		} else if (outcome.value.kv === null) {
			fail(call, failed(NO_LEADER).failure);
		} else {
			const { revision, kv } = outcome.value;
			call.succeed(LeaderResponse.encode({ header: headerMessage(context, revision), kv }).finish());
		}
	});
}

/** Resigning succeeds even if the caller is no longer the leader. */
function resign(context: ElectionContext, bytes: Uint8Array, call: RpcCall, identity: Identity): void {
	const request = decodeFor(call, () => ResignRequest.decode(bytes));
	if (request === null) {
		return;
	}
	if (!request.leader) {
		fail(call, failed(LEADER_MISSING).failure);
		return;
	}
	const { name, entry } = parseLeaderKey(request.leader);
	queueOf(context, name, identity, call).leave(entry, (outcome) => {
		if (outcome.ok) {
			call.succeed(ResignResponse.encode({ header: outcome.value }).finish());
		} else {
			fail(call, outcome.failure);
		}
	});
}

function queueOf(context: ElectionContext, name: Uint8Array, identity: Identity, call: RpcCall): WaitQueue {
	return new WaitQueue(name, new LocalKv(context, callerOf(identity), call), context.worker.watches);
}

function parseLeaderKey(leader: v3electionpb.LeaderKey.$Properties): { readonly name: Uint8Array; readonly entry: QueueKey; readonly lease: bigint } {
	const entry = { key: leader.key ?? new Uint8Array(0), revision: leader.rev?.toNumber() ?? 0 };
	return { name: leader.name ?? new Uint8Array(0), entry, lease: leader.lease ? bigintFromLong(leader.lease) : 0n };
}

function fail(call: RpcCall, { status, text }: Failure): void {
	call.fail(status, text);
}
