/** The mutable Raft state of one member, shared by the files that implement the roles. Code outside src/raft must use core.ts instead. */
import { assert } from '../base/assert.ts';
import { type Index, NO_MEMBER, type Slot, type Term } from '../base/brand.ts';
import { FatalError } from '../base/exit-codes.ts';
import type { Random } from '../base/random.ts';
import { ApplyWindow } from './apply-window.ts';
import type { BootState, RaftConfig } from './config.ts';
import { ForwardDeduplicator } from './forward-deduplicator.ts';
import { ForwardedReads } from './forwarded-reads.ts';
import { Forwarding } from './forwarding.ts';
import { OutputDraft } from './output-draft.ts';
import { DEFAULT_PRIORITY, type StartedTransfer } from './placement/report.ts';
import { isOnlyVoter, isVoter, membersOf } from './quorum.ts';
import { RaftLog } from './raft-log.ts';
import { followerState, type RoleState } from './role-state.ts';
import { BOOTSTRAP_INDEX, ENTRY_KIND, type EntryKind, type HardState, type Membership } from './state.ts';
import { StorageLedger } from './storage-ledger.ts';
import { randomizedTimeout, type Timing } from './tuning/timing.ts';
import { TuningState } from './tuning/tuner.ts';

/** A received snapshot that is being installed. */
export interface Install {
	readonly index: Index;
	readonly term: Term;
	readonly path: string;
	/** True once the WAL has durably recorded that the install began and the snapshot has been passed to the store. */
	isRestoring: boolean;
	/** Ticks since the store failed to install the snapshot, or null if it has not failed. */
	failedTicks: number | null;
}

/** The lowest slot (the small number that identifies a member in the Raft core) among the initial members of a cluster. */
const FIRST_SLOT = 1;
const RELUCTANCE_ELECTIONS = 2;

export class Replica {
	readonly config: RaftConfig;
	readonly random: Random;
	readonly log: RaftLog;
	readonly ledger: StorageLedger;
	readonly draft: OutputDraft;
	readonly forwarding: Forwarding;
	readonly forwardedReads: ForwardedReads;
	readonly forwardDeduplicator = new ForwardDeduplicator();
	readonly applying: ApplyWindow;
	/** Null if automatic tuning is off. */
	readonly tuning: TuningState | null;
	/** The election timeout and heartbeat interval currently in effect. */
	timing: Timing;
	/** The durable term at startup. Before the restart, this member may have been leader in any term up to this one. */
	readonly bootTerm: Term;
	term: Term;
	vote: Slot;
	/** See abstention.ts. */
	isAbstaining: boolean;
	state: RoleState;
	membership: Membership;
	/** Term of the entry that established the membership, or null if that entry was already compacted at startup. */
	membershipTerm: Term | null = null;
	/** All voters and learners, including this member unless it was removed. */
	members: ReadonlySet<Slot> = new Set();
	install: Install | null = null;
	/** Number of consecutive snapshots that the store failed to install. */
	failedInstalls = 0;
	/** Invariant: no unapplied entry above this index is a membership change. */
	membershipUpTo: Index;
	/** Invariant: no uncommitted entry above this index is an access change (config.ts). */
	accessUpTo: Index;
	/** Number of ReadIndex rounds that this process has started, across all terms. */
	readRounds = 0;
	/** The members whose link has come up, and that have not been reported unreachable since. Safety does not depend on this set. */
	readonly reachable = new Set<Slot>();
	/** True while a client has a watch on this member. */
	hasWatchers = false;
	isOnlyVoter = false;
	/** True once the member has begun to shut down. */
	isDraining = false;
	/** The members' leader priorities. A member that is not listed has the default priority. */
	priorities: ReadonlyMap<Slot, number> = new Map();
	/** The transfer that this member has just started as leader. Cleared when the raft actor picks it up. */
	startedTransfer: StartedTransfer | null = null;

	constructor(config: RaftConfig, boot: BootState, random: Random) {
		checkConfig(config);
		checkBoot(boot);
		const { hardState, last } = boot.log;
		this.config = config;
		this.random = random;
		this.log = new RaftLog(boot.log, boot.applied.index);
		this.ledger = new StorageLedger(boot.log);
		this.draft = new OutputDraft(config.self);
		this.forwarding = new Forwarding({ boot: config.boot, messageBytesMax: config.appendBytesMax }, this.draft);
		this.forwardedReads = new ForwardedReads({ boot: config.boot, readTicks: config.electionTicks }, this.draft);
		this.applying = new ApplyWindow(config.applyInflightBytesMax);
		this.tuning = config.tuning === undefined ? null : new TuningState(config.tuning, config.electionTicks);
		this.timing = config;
		this.term = hardState.term;
		this.vote = hardState.vote;
		this.isAbstaining = boot.isAbstaining;
		this.bootTerm = hardState.term;
		const silence = config.initialTickAdvance ? config.electionTicks - 1 : 0;
		const drawn = randomizedTimeout(this);
		// A new cluster has no leader yet, so the member with the first slot campaigns on its first tick. The rest wait, to avoid a split vote.
		const timeoutTicks = boot.bootstrap !== null && config.initialTickAdvance && this.self === FIRST_SLOT ? config.electionTicks : drawn;
		this.state = followerState(NO_MEMBER, { silence, timeoutTicks });
		this.membership = boot.membership;
		// The kinds of the entries found at boot are unknown, so any of them may be a membership change or an access change.
		this.membershipUpTo = last;
		this.accessUpTo = config.isAccessChange === undefined ? (0 as Index) : last;
		this.adoptMembership(boot.membership);
		if (boot.resetTo !== null) {
			this.ledger.reset(boot.resetTo);
		}
		if (boot.isMarkStale) {
			this.ledger.unmark();
		}
		if (boot.bootstrap !== null) {
			this.#bootstrap(boot.bootstrap);
		}
	}

	get self(): Slot {
		return this.config.self;
	}

	get leader(): Slot {
		if (this.state.role === 'leader') {
			return this.self;
		}
		return this.state.role === 'follower' ? this.state.leader : NO_MEMBER;
	}

	/** The last fsynced index if its entry is of this term, or else 0. It covers all that this member has committed on a promise, even before a restart. */
	get durableMatch(): Index {
		return this.log.matches(this.log.persisted, this.term) ? this.log.persisted : (0 as Index);
	}

	get hardState(): HardState {
		return { term: this.term, vote: this.vote, commit: this.log.commit };
	}

	/**
	 * True if this member may campaign. It must be a voter. It must have applied all committed membership changes, or two leaders could be elected
	 * (thesis 4.1, as in etcd). It must not be installing a snapshot. Its disk must not be stalled, because its own vote counts only after an fsync.
	 * It must not abstain.
	 */
	get isPromotable(): boolean {
		const isCurrent = Math.min(this.log.commit, this.membershipUpTo) <= this.log.applied;
		return isVoter(this.membership, this.self) && isCurrent && this.install === null && !this.isDiskStalled && this.mayElect(this.log.last);
	}

	/** True if this member may vote for a candidate, which may be itself, whose log ends at `lastIndex` (abstention.ts). */
	mayElect(lastIndex: Index): boolean {
		return !this.isAbstaining || lastIndex <= BOOTSTRAP_INDEX;
	}

	/**
	 * A member or a disk that has not responded for this long counts as down. It is the configured election timeout, or the tuned one if that is
	 * longer: a short tuned timeout should only replace a leader sooner, and not give up on anything else.
	 */
	get outageTicks(): number {
		return Math.max(this.config.electionTicks, this.timing.electionTicks);
	}

	get isDiskStalled(): boolean {
		return this.ledger.stalledTicks >= this.outageTicks;
	}

	priorityOf(member: Slot): number {
		return this.priorities.get(member) ?? DEFAULT_PRIORITY;
	}

	/** The extra time that an unfit member, or one with priority 0, waits before it campaigns, so that the other voters can try first. */
	get reluctanceTicks(): number {
		const isLastResort = this.priorityOf(this.self) <= 0 && this.membership.voters.some((voter) => this.priorityOf(voter) > 0);
		return isLastResort ? RELUCTANCE_ELECTIONS * this.timing.electionTicks : 0;
	}

	adoptMembership(membership: Membership): void {
		checkMembership(membership);
		assert(membership.index >= this.membership.index, () => `membership index decreased from ${this.membership.index} to ${membership.index}`);
		this.membership = membership;
		this.membershipTerm = this.log.termAt(membership.index);
		this.members = new Set(membersOf(membership));
		this.isOnlyVoter = isOnlyVoter(membership, this.self);
	}

	/** Appends one entry, either created by this member as leader or received from the leader. */
	appendEntry(term: Term, kind: EntryKind, data: Uint8Array): void {
		const index = (this.log.last + 1) as Index;
		this.log.append({ index, term, kind, data });
		if (kind === ENTRY_KIND.membership) {
			this.membershipUpTo = index;
		} else if (this.config.isAccessChange?.(data) === true) {
			this.accessUpTo = index;
		}
	}

	truncateFrom(index: Index): void {
		assert(this.state.role !== 'leader', 'a leader truncated its own log (thesis 3.5)');
		this.log.truncateFrom(index);
		this.ledger.truncated(index);
		this.membershipUpTo = Math.min(this.membershipUpTo, index - 1) as Index;
		this.accessUpTo = Math.min(this.accessUpTo, index - 1) as Index;
	}

	/** Appends entry 1 of a new cluster. The entry is identical on all initial members, so it is committed without replication. */
	#bootstrap(data: Uint8Array): void {
		assert(this.log.last === 0 && this.log.applied === 0, 'bootstrap with a non-empty log or store');
		this.term = Math.max(this.term, 1) as Term;
		this.appendEntry(1 as Term, ENTRY_KIND.membership, data);
		this.log.commitTo(BOOTSTRAP_INDEX);
	}
}

function checkConfig(config: RaftConfig): void {
	assert(config.self !== NO_MEMBER, 'the local member has no slot');
	assert(config.electionTicks >= 2, () => `electionTicks must be at least 2, got ${config.electionTicks}`);
	assert(config.heartbeatTicks >= 1 && config.heartbeatTicks < config.electionTicks, () => `invalid heartbeatTicks ${config.heartbeatTicks}`);
	assert(config.snapshotCount >= 1 && config.catchUpEntries >= 0, 'snapshotCount must be >= 1 and catchUpEntries >= 0');
	assert(config.appendBytesMax > 0 && config.inflightAppendsMax > 0 && config.applyBytesMax > 0, 'append and apply limits must be positive');
}

/** Startup has already reconciled the log with the store, so any remaining inconsistency means corruption. */
function checkBoot(boot: BootState): void {
	const { hardState, before, last } = boot.log;
	if (hardState.commit > last) {
		throw new FatalError('log_damaged', `log: commit index ${hardState.commit} is beyond the last entry ${last}; the log is corrupt`);
	}
	if (boot.applied.index < before.index || boot.applied.index > last) {
		throw new FatalError(
			'log_lost',
			`log: the store's applied index ${boot.applied.index} is outside the log, which holds entries ${before.index + 1} to ${last}`,
		);
	}
}

/** Checks that the membership reported by the store is consistent (invariant I19 in invariants.ts). */
function checkMembership({ index, voters, votersOutgoing, learners, learnersNext, autoLeave }: Membership): void {
	const isJoint = votersOutgoing.length > 0;
	assert(
		learners.every((learner) => !voters.includes(learner) && !votersOutgoing.includes(learner)),
		'a learner is also a voter',
	);
	assert(
		learnersNext.every((learner) => !voters.includes(learner) && votersOutgoing.includes(learner)),
		'a member of learnersNext must be an outgoing voter and not an incoming one',
	);
	assert(isJoint || (learnersNext.length === 0 && !autoLeave), 'learnersNext or autoLeave is set outside a joint configuration');
	assert(index === 0 || voters.length > 0, () => `the membership of entry ${index} has no voter`);
}
