/**
 * The leader operations that precede a membership change: fetching replication progress, and transferring leadership away from a member that is being
 * removed. Requests go to the local raft actor if this member is the leader, and otherwise to the leader's peer port.
 */
import { NO_MEMBER, type Slot } from '../../base/brand.ts';
import type { ApiWorker, MemberProgress } from '../../protocol/interfaces/api-worker.ts';
import type { MemberRecord } from '../../state/members/record.ts';
import { list } from '../../state/members/table.ts';

export interface LeaderAccessPorts {
	readonly worker: ApiWorker;
	/** Fetches replication progress from `member`. The result is empty if that member is not the leader, and null if it did not respond. */
	readonly fetchPeerProgress: (member: MemberRecord, done: (progress: readonly MemberProgress[] | null) => void) => void;
	/** Asks `member` to transfer its leadership. There is no response, so the caller must watch for a leader change. */
	readonly requestTransfer: (member: MemberRecord) => void;
	readonly later: (milliseconds: number, work: () => void) => void;
}

/** Enough attempts to fetch the replication progress even if an election is under way. */
const ATTEMPTS_MAX = 10;
const PAUSE_MILLISECONDS = 250;
/** Limits the wait for a leadership transfer to 3 s. A transfer takes time, because the new leader must catch up first. */
const POLLS_MAX = 60;
const POLL_INTERVAL_MS = 50;

export class LeaderAccess {
	readonly #ports: LeaderAccessPorts;

	constructor(ports: LeaderAccessPorts) {
		this.#ports = ports;
	}

	/** The result is null if no leader responded after several attempts. */
	fetchProgress(done: (progress: readonly MemberProgress[] | null) => void, attempts = ATTEMPTS_MAX): void {
		this.#fetchFromLeader((progress) => {
			if (progress !== null && progress.length > 0) {
				done(progress);
			} else if (attempts <= 1) {
				done(null);
			} else {
				this.#ports.later(PAUSE_MILLISECONDS, () => this.fetchProgress(done, attempts - 1));
			}
		});
	}

	/**
	 * If the member in `slot` (its Raft member number) is the leader, moves leadership away from it. Then calls `next`, even after a timeout. A removed
	 * leader would exit with proposals in flight, leaving their outcome unknown. A follower rejects them instead, so they can safely be retried.
	 */
	moveAwayFrom(slot: Slot, next: () => void): void {
		const { worker, requestTransfer } = this.#ports;
		const { leader } = worker.leaderView;
		const member = leader === slot ? this.#memberAt(slot) : undefined;
		if (member === undefined || leader === NO_MEMBER) {
			next();
			return;
		}
		if (leader === worker.selfSlot) {
			// Poll for the outcome, because the callback may not run until the request times out.
			worker.moveLeader(NO_MEMBER, 'removal', () => {});
		} else {
			requestTransfer(member);
		}
		this.#pollLeader(POLLS_MAX, slot, next);
	}

	#pollLeader(pollsLeft: number, former: Slot, next: () => void): void {
		const { leader } = this.#ports.worker.leaderView;
		if (pollsLeft <= 0 || (leader !== NO_MEMBER && leader !== former)) {
			next();
		} else {
			this.#ports.later(POLL_INTERVAL_MS, () => this.#pollLeader(pollsLeft - 1, former, next));
		}
	}

	#fetchFromLeader(done: (progress: readonly MemberProgress[] | null) => void): void {
		const { worker, fetchPeerProgress } = this.#ports;
		const { leader } = worker.leaderView;
		if (leader === worker.selfSlot) {
			worker.queryProgress(done);
			return;
		}
		const member = leader === NO_MEMBER ? undefined : this.#memberAt(leader);
		if (member === undefined) {
			done(null);
		} else {
			fetchPeerProgress(member, done);
		}
	}

	#memberAt(slot: Slot): MemberRecord | undefined {
		return this.#ports.worker.reader.read(list).find((member) => member.slot === slot);
	}
}
