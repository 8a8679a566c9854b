/** Tracks an API worker's status queries (to the raft, peer and store actors) and leadership transfers. The request timeout applies to both. */
import { NO_MEMBER, type RequestId, type Slot } from '../../base/brand.ts';
import { CODES } from '../../base/error-codes.ts';
import type { SpaceReservation } from '../../protocol/disk-messages.ts';
import type { PeerCall, QueryResults } from '../../protocol/messages.ts';
import type { TransferReason } from '../../raft/placement/report.ts';
import type { Outbox } from '../actor.ts';
import type { PendingQueries } from '../pending-queries.ts';
import type { Admission } from './admission.ts';

export type StatusTopic = 'status' | 'witness' | 'progress' | 'placement' | 'stats' | 'rtt_history' | 'space';

const DEFRAGMENT_REQUESTS_MAX = 64;
const REVERSE_CALLS_MAX = 64;

interface MoveRequest {
	readonly target: Slot;
	readonly self: Slot;
	readonly leader: Slot;
	readonly reason: TransferReason;
}

interface LeaderTransfer {
	readonly target: Slot;
	readonly deadline: number;
	readonly done: (code: number) => void;
}

export class StatusQueries {
	readonly #admission: Admission;
	readonly #queries: PendingQueries;
	readonly #outbox: Outbox<'api'>;
	#transfers: LeaderTransfer[] = [];

	constructor(admission: Admission, queries: PendingQueries, outbox: Outbox<'api'>) {
		this.#admission = admission;
		this.#queries = queries;
		this.#outbox = outbox;
	}

	/** `done` receives null if the query is not admitted or times out. */
	query<T extends StatusTopic>(topic: T, done: (result: QueryResults[T] | null) => void, about = 0): void {
		if (this.#admission.admit() !== 0) {
			done(null);
			return;
		}
		const post = (requestId: RequestId): void => {
			if (topic === 'stats' || topic === 'rtt_history') {
				this.#outbox.post('peer', { kind: 'query', requestId, by: 'api', topic, about: 0 });
			} else if (topic === 'space') {
				this.#outbox.post('store', { kind: 'query', requestId, by: 'api', topic, about: 0 });
			} else {
				this.#outbox.post('raft', { kind: 'query', requestId, by: 'api', topic, about });
			}
		};
		this.#queries.send({ topic, deadline: this.#admission.deadline }, post, (result: QueryResults[T] | null) => {
			this.#admission.release(0);
			done(result);
		});
	}

	/** Has no timeout, because the time depends on the size of the store. `done` receives null if too many requests wait, or at shutdown. */
	defragment(done: (result: QueryResults['defragment'] | null) => void): void {
		const topic = 'defragment';
		const post = (requestId: RequestId): void => this.#outbox.post('store', { kind: 'query', requestId, by: 'api', topic, about: 0 });
		this.#queries.send({ topic, pendingMax: DEFRAGMENT_REQUESTS_MAX }, post, done);
	}

	callInReverse(call: PeerCall, done: (body: string | null) => void): void {
		const post = (requestId: RequestId): void => this.#outbox.post('peer', { kind: 'reverse_call', requestId, call });
		this.#queries.send({ topic: 'reverse_call', pendingMax: REVERSE_CALLS_MAX, deadline: this.#admission.deadline }, post, done);
	}

	/** The peer actor responds at once, so only the requests that the worker has admitted limit these queries. */
	reserveSpace({ id, bytes }: SpaceReservation, done: (otherBytes: number | null) => void): void {
		const post = (requestId: RequestId): void => this.#outbox.post('peer', { kind: 'reserve_space', requestId, id, bytes });
		this.#queries.send({ topic: 'reserve_space', deadline: this.#admission.deadline }, post, done);
	}

	/** Transfers leadership to `target`. Fails unless this member is the leader. If `target` is this member, it only renews the manual hold. */
	move({ target, self, leader, reason }: MoveRequest, done: (code: number) => void): void {
		const refusal = leader !== self ? CODES.not_leader.code : target === self ? 0 : this.#admission.admit();
		if (refusal === 0) {
			this.#outbox.post('raft', { kind: 'transfer_leader', target, reason });
		}
		if (refusal !== 0 || target === self) {
			done(refusal);
		} else {
			this.#transfers.push({ target, deadline: this.#admission.deadline, done });
		}
	}

	/** Completes the transfers whose target is `leader`. If `leader` is another member (`isOther`), also completes those without a target. */
	leaderChanged(leader: Slot, isOther: boolean): void {
		this.#finishTransfers((move) => move.target === leader || (move.target === NO_MEMBER && isOther), 0);
	}

	expire(now: number): void {
		this.#finishTransfers((move) => move.deadline <= now, CODES.timeout_leader_transfer.code);
	}

	#finishTransfers(isFinished: (move: LeaderTransfer) => boolean, code: number): void {
		const finished = this.#transfers.filter(isFinished);
		this.#transfers = this.#transfers.filter((move) => !finished.includes(move));
		for (const move of finished) {
			this.#admission.release(0);
			move.done(code);
		}
	}
}
