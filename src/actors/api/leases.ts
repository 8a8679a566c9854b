/**
 * An API worker's lease renewals and TTL queries. Only the leader can serve them: they go to the local store actor, or to a remote leader's peer
 * port. Both kinds are idempotent. A request that finds no leader or gets no response is set aside (parked) and retried until its deadline.
 *
 *   queued --end of iteration--> sent --response--> done
 *      ^                          | not the leader, or no response
 *      +-------- parked <---------+          any state --deadline--> timed out
 *
 * Renewals and queries go to a remote leader in separate batches. Several batches are in flight, so that a request need not wait for an earlier one.
 * If this member and the leader are not a quorum, a read confirms the leader's term while the batch is in flight (raft/witnesses.ts).
 */
import { Arrivals, type Arriving, NOT_ARRIVED } from '../../base/arrivals.ts';
import { assert } from '../../base/assert.ts';
import { NO_MEMBER, type RequestId, type Slot } from '../../base/brand.ts';
import { CODES } from '../../base/error-codes.ts';
import { LEASE_BATCHES_MAX, LEASES_PER_REQUEST_MAX } from '../../base/limits.ts';
import { NumberMap } from '../../base/number-map.ts';
import type { LeaseResponse, SendLeaseRequest } from '../../protocol/interfaces/leader-leases.ts';
import type { LeaseRequestMessage, LeaseResponseMessage } from '../../protocol/lease-messages.ts';
import type { Witness } from '../../raft/witnesses.ts';
import type { MemberRecord } from '../../state/members/record.ts';
import type { Admission } from './admission.ts';
import { isLeaderUnavailable } from './proposals.ts';

/** `remaining` and `granted` are TTLs in seconds, valid if `code` is 0. `granted` is 0 for a missing lease. A timeout means an unknown outcome. */
export type LeaseDone = (code: number, remaining: number, granted: number) => void;

interface PendingRequest extends Arriving {
	readonly id: bigint;
	readonly renew: boolean;
	readonly deadline: number;
	readonly done: LeaseDone;
}

interface RemoteBatch {
	readonly renew: boolean;
	readonly requests: readonly PendingRequest[];
	/** The ID of the read that must be granted before the leader's response is valid. Null once it is, or if no read is needed. */
	readId: RequestId | null;
	/** A successful response that is waiting for that read. */
	response: LeaseResponse | null;
}

export interface LeaseRequestsPorts {
	readonly selfSlot: Slot;
	readonly leader: () => Slot;
	readonly post: (message: LeaseRequestMessage) => void;
	readonly memberAt: (slot: Slot) => MemberRecord | null;
	readonly queryWitness: (readId: RequestId, done: (witness: Witness | null) => void) => void;
	readonly queryLeader: SendLeaseRequest;
	/** Schedules an iteration, which sends the queued requests. */
	readonly wake: () => void;
}

/**
 * A batch waits until it has this share of the requests in flight, or the maximum size. That spreads the batches evenly over the RTT at any rate.
 * Otherwise a burst would use up the limit with batches of one request, and all later requests would wait for their responses.
 */
const BATCH_SHARE_MIN = 1 / 4;

export class LeaseRequests {
	readonly #admission: Admission;
	readonly #ports: LeaseRequestsPorts;
	/** All pending requests. They have the same timeout, so arrival order is deadline order. */
	readonly #pending = new Arrivals<PendingRequest>();
	readonly #localInFlight = new NumberMap<PendingRequest>();
	readonly #remoteInFlight = new Set<RemoteBatch>();
	#queued: PendingRequest[] = [];
	#parked: PendingRequest[] = [];

	constructor(admission: Admission, ports: LeaseRequestsPorts) {
		this.#admission = admission;
		this.#ports = ports;
	}

	request(id: bigint, renew: boolean, done: LeaseDone): void {
		const refusal = this.#admission.admit();
		if (refusal !== 0) {
			done(refusal, 0, 0);
			return;
		}
		const request: PendingRequest = { id, renew, deadline: this.#admission.deadline, done, arrival: NOT_ARRIVED };
		this.#pending.add(request);
		this.#queued.push(request);
		this.#ports.wake();
	}

	/** Sends the queued requests to the current leader. Called at the end of each iteration. */
	flush(): void {
		if (this.#queued.length === 0) {
			return;
		}
		const leader = this.#ports.leader();
		const queued = this.#queued.filter((request) => this.#pending.has(request));
		this.#queued = [];
		if (leader === NO_MEMBER) {
			this.#parked.push(...queued);
		} else if (leader === this.#ports.selfSlot) {
			for (const request of queued) {
				this.#sendToLocalStore(request);
			}
		} else {
			this.#sendToLeader(leader, queued, true);
			this.#sendToLeader(leader, queued, false);
		}
	}

	receive({ requestId, code, remaining, granted }: LeaseResponseMessage): void {
		const request = this.#localInFlight.get(requestId);
		if (request !== undefined) {
			this.#localInFlight.delete(requestId);
			this.#handleResponse([request], { code, remaining, granted });
		}
	}

	/** Does nothing unless a batch is waiting for this read. */
	readEnded(readId: RequestId, isGranted: boolean): void {
		for (const batch of this.#remoteInFlight) {
			if (batch.readId !== readId) {
				continue;
			}
			batch.readId = null;
			if (!isGranted) {
				this.#endBatch(batch, null);
			} else if (batch.response !== null) {
				this.#endBatch(batch, batch.response);
			}
		}
	}

	/** Requeues the parked requests. Called when a leader becomes known, and on each tick while a leader is known. */
	retryParked(): void {
		this.#queued = [...this.#parked, ...this.#queued];
		this.#parked = [];
	}

	/** Parks the requests in flight, to resend them to the new leader. The old leader may never respond, for example if its disk hangs. */
	leaderChanged(): void {
		for (const { requests } of this.#remoteInFlight) {
			this.#parked.push(...requests);
		}
		this.#remoteInFlight.clear();
		for (const request of this.#localInFlight.values()) {
			this.#parked.push(request);
		}
		this.#localInFlight.clear();
	}

	expire(now: number): void {
		for (let request = this.#pending.oldest(); request !== null && request.deadline <= now; request = this.#pending.oldest()) {
			this.#finish(request, CODES.timeout.code, 0, 0);
		}
		this.#parked = this.#parked.filter((request) => this.#pending.has(request));
	}

	failAll(code: number): void {
		for (const request of this.#pending.all()) {
			this.#finish(request, code, 0, 0);
		}
	}

	#sendToLocalStore(request: PendingRequest): void {
		const requestId = this.#admission.nextId();
		this.#localInFlight.set(requestId, request);
		this.#ports.post({ kind: 'lease_request', requestId, by: 'api', ids: [request.id], renew: request.renew, witness: null });
	}

	#sendToLeader(leader: Slot, queued: readonly PendingRequest[], renew: boolean): void {
		const requests = queued.filter((request) => request.renew === renew);
		const sizes = [...this.#remoteInFlight].filter((batch) => batch.renew === renew).map((batch) => batch.requests.length);
		const sizeMin = Math.min(LEASES_PER_REQUEST_MAX, BATCH_SHARE_MIN * sizes.reduce((total, size) => total + size, 0));
		const batch = sizes.length < LEASE_BATCHES_MAX && requests.length >= sizeMin ? requests.slice(0, LEASES_PER_REQUEST_MAX) : [];
		this.#queued.push(...requests.slice(batch.length));
		if (batch.length === 0) {
			return;
		}
		const member = this.#ports.memberAt(leader);
		if (member === null) {
			// The leader is not in the local members table yet.
			this.#parked.push(...batch);
			return;
		}
		this.#sendBatch(member, batch, renew);
	}

	#sendBatch(leader: MemberRecord, requests: readonly PendingRequest[], renew: boolean): void {
		const readId = this.#admission.nextId();
		const batch: RemoteBatch = { renew, requests, readId, response: null };
		this.#remoteInFlight.add(batch);
		// This worker's copy of the term may be stale, so the witness comes from the raft actor.
		this.#ports.queryWitness(readId, (witness) => {
			if (witness?.confirmsTerm !== true) {
				batch.readId = null;
			}
			this.#ports.queryLeader(leader, { ids: requests.map(({ id }) => id), renew, witness }, (response) => {
				if (response?.code === CODES.ok.code && batch.readId !== null) {
					batch.response = response;
				} else {
					this.#endBatch(batch, response);
				}
			});
		});
	}

	#endBatch(batch: RemoteBatch, response: LeaseResponse | null): void {
		if (this.#remoteInFlight.delete(batch)) {
			// The leader limits the batches of all members together. A rejection would end the keep-alive streams of this member's clients.
			this.#handleResponse(batch.requests, response?.code === CODES.too_many_requests.code ? null : response);
			this.#ports.wake();
		}
	}

	#handleResponse(requests: readonly PendingRequest[], response: LeaseResponse | null): void {
		if (response === null || isLeaderUnavailable(response.code)) {
			this.#parked.push(...requests);
			return;
		}
		const { code, remaining, granted } = response;
		assert(
			code !== CODES.ok.code || (remaining.length === requests.length && granted.length === requests.length),
			'the lease response does not have one result per lease',
		);
		requests.forEach((request, i) => {
			this.#finish(request, code, remaining[i] ?? 0, granted[i] ?? 0);
		});
	}

	#finish(request: PendingRequest, code: number, remaining: number, granted: number): void {
		if (this.#pending.delete(request)) {
			this.#admission.release(0);
			request.done(code, remaining, granted);
		}
	}
}
