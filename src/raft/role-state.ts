/** The role-specific state of a member. Each role has its own type, so that only a leader has replication progress, for example. */
import type { Index, Slot } from '../base/brand.ts';
import type { RaftConfig } from './config.ts';
import { Inflight } from './inflight.ts';
import type { Progress } from './progress.ts';
import { ReadQueue } from './reads.ts';

export const NEVER = Number.POSITIVE_INFINITY;

export interface FollowerState {
	readonly role: 'follower';
	/** NO_MEMBER while the leader of this term is unknown. */
	leader: Slot;
	/** Ticks since the last message from the leader, or since a vote was granted (etcd's electionElapsed). */
	silence: number;
	/** True if TimeoutNow arrived in this tick. The campaign may have to wait until a pending membership change is applied. */
	hasTimeoutNow: boolean;
	/** True from the loss of the connection to the leader until the leader's next message (failover.ts). */
	isLeaderSuspected: boolean;
	/** The value of `silence` at which this member campaigns early, or NEVER. */
	campaignAt: number;
	/** The highest index that the leader has promised in this term (promises.ts), or 0. */
	promised: Index;
	/** The election timeout. It is randomized on each role change so that split votes are rare (thesis 3.4). */
	readonly timeoutTicks: number;
}

export interface CandidateState {
	readonly role: 'pre_candidate' | 'candidate';
	readonly votes: Map<Slot, boolean>;
	silence: number;
	readonly timeoutTicks: number;
}

export interface Transfer {
	readonly target: Slot;
	/** Ticks since the transfer began. The transfer is aborted after an election timeout, since the target may be down. */
	ticks: number;
	/** True if TimeoutNow was sent in this tick. It is resent each tick, since it may be lost or arrive before the target can campaign. */
	isTimeoutNowSent: boolean;
}

export interface LeaderState {
	readonly role: 'leader';
	/** One record for each other member. */
	readonly progress: Map<Slot, Progress>;
	readonly reads: ReadQueue;
	/** Size of the proposals that are not yet committed. */
	readonly uncommitted: Inflight;
	/** Ticks since this leader was elected. */
	now: number;
	transfer: Transfer | null;
	/** True once the leader is no longer a voter. It leads until a successor takes over or an election timeout passes (thesis 4.2.2). */
	isLeaving: boolean;
	/** While the commit index is at most this value, it is sent to followers immediately, even if none of their clients is waiting. */
	notifyUpTo: Index;
	/** The highest index that has been promised to any member in this term (promises.ts), or 0. */
	promisedUpTo: Index;
	/** Index of the no-op entry that began this term. Reads wait until it is committed (thesis 6.4, step 1). */
	readonly termStart: Index;
}

export type RoleState = FollowerState | CandidateState | LeaderState;

export function followerState(leader: Slot, { silence, timeoutTicks }: Pick<FollowerState, 'silence' | 'timeoutTicks'>): FollowerState {
	return { role: 'follower', leader, silence, hasTimeoutNow: false, isLeaderSuspected: false, campaignAt: NEVER, promised: 0 as Index, timeoutTicks };
}

export function leaderState(config: RaftConfig, termStart: Index): LeaderState {
	return {
		role: 'leader',
		progress: new Map(),
		reads: new ReadQueue(),
		uncommitted: new Inflight({ countMax: Number.MAX_SAFE_INTEGER, bytesMax: config.uncommittedBytesMax }),
		now: 0,
		transfer: null,
		isLeaving: false,
		notifyUpTo: 0 as Index,
		promisedUpTo: 0 as Index,
		termStart,
	};
}
