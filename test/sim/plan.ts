/**
 * The parameters of one run: cluster, workload and enabled faults. draw-plan.ts generates them from the seed, and they are printed first, so that a
 * failing run can be understood. A plan is plain data: failed runs are saved with their plans in regressions/, so field names must stay stable.
 */
export interface Plan {
	readonly seed: number;
	readonly members: number;
	/** Number of API workers per member. */
	readonly lanes: number;
	/** Which actors of a member share a thread, in the syntax of --placement. */
	readonly placement: string;
	readonly electionTicks: number;
	/** Corresponds to --tuning=auto. Raft then gets ten ticks for each tick of the other actors. */
	readonly tunes: boolean;
	readonly initialTickAdvance: boolean;
	readonly preVote: boolean;
	readonly checkQuorum: boolean;
	readonly snapshotCount: number;
	readonly catchUpEntries: number;
	readonly appendBytesMax: number;
	readonly inflightAppendsMax: number;
	readonly applyBytesMax: number;
	readonly tailBytesMax: number;
	readonly uncommittedBytesMax: number;
	readonly checkpointMicroseconds: number;
	/** Number of commits during a running checkpoint after which the store waits for it. */
	readonly beyondCheckpointMax: number;
	/** WAL options. Segments are small, so that they get migrated and reused. */
	readonly journal: WalPlan;
	readonly strictReconfigCheck: boolean;
	/** Percentage of members that have --read-replica. */
	readonly readReplicaPercent: number;
	/** If true, the wall clock never advances, so a member added at the URLs of a removed one would get the same ID. */
	readonly isWallClockStuck: boolean;
	/** Duration of the safety phase, in which faults are injected. */
	readonly stormMicroseconds: number;
	/** Time limit of the liveness phase, within which the healed members must make progress. */
	readonly calmMicroseconds: number;
	readonly network: NetworkPlan;
	readonly disk: DiskPlan;
	readonly faults: FaultPlan;
	readonly losses: LossPlan;
	readonly workload: WorkloadPlan;
	readonly changes: ChangePlan;
	readonly watches: WatchPlan;
	readonly leases: LeasePlan;
	readonly leadership: LeadershipPlan;
	readonly auth: AuthPlan;
	readonly quota: QuotaPlan;
	/** The sizes of the memory pools, in bytes. */
	readonly pools: { readonly input: number; readonly output: number };
	readonly transfers: TransferPlan;
	readonly clones: ClonePlan;
}

/** Clones of members (clones.ts), and the connections on which the product detects them (connections.ts). */
export interface ClonePlan {
	readonly isEnabled: boolean;
	/** Mean time between two clones. */
	readonly mean: number;
	/** The member that has moved without a `member update`, and so needs reverse connections, or 0. */
	readonly movedSlot: number;
}

/** Large requests and responses over HTTP/2 (transfers/). */
export interface TransferPlan {
	readonly isEnabled: boolean;
	/** If true, faults are injected into the cluster too. Healthy clients may then get any error except an eviction. */
	readonly hasFaults: boolean;
	readonly keys: number;
	readonly valueBytes: number;
	/** The number of slow or suspended clients, and of the calls that each starts at once. */
	readonly bulkClients: number;
	readonly bulkCalls: number;
	/** If true, bulk clients also do what a connection's cap does not limit: they sort, replay watches, and stop reading on a working link. */
	readonly exceedsCaps: boolean;
	/** The time within which each call of a healthy client must succeed, including its retries. With 0, it may take until the bulk clients end. */
	readonly deadlineMicroseconds: number;
}

export interface AuthPlan {
	readonly isEnabled: boolean;
	/** --auth-token-ttl */
	readonly tokenSeconds: number;
	/** Mean time between two changes of roles, passwords, or whether auth is enabled. 0 disables them. */
	readonly mean: number;
}

export interface QuotaPlan {
	readonly isEnabled: boolean;
	/** The quota, as a multiple of the most that a compacted store can hold (quotaBytesOf in draw-plan.ts). */
	readonly factor: number;
	/** Time between two compactions of the whole history. */
	readonly compactMicroseconds: number;
}

export interface LeadershipPlan {
	/** Determines each member's --leader-priority (priorityOf in draw-plan.ts). With 0, all members have the default. */
	readonly prioritySeed: number;
	/** --leader-placement=auto */
	readonly isAutomatic: boolean;
	/** --manual-leader-hold */
	readonly holdMicroseconds: number;
}

export interface WalPlan {
	readonly firstSegmentBytes: number;
	readonly segmentBytes: number;
	readonly prepareAtBytes: number;
	readonly recordBytesMax: number;
	/** WAL maintenance runs after this many entries or bytes were appended. */
	readonly sliceAtEntries: number;
	readonly sliceAtBytes: number;
	/** A batch with at least this many entries or bytes is fsynced in the background. */
	readonly flushOffAtEntries: number;
	readonly flushOffAtBytes: number;
	/** Number of full segments that are left unmigrated, because a compaction may make them obsolete. */
	readonly fullSegmentsLeft: number;
}

export interface NetworkPlan {
	readonly delayMicroseconds: number;
	/** If not 0, delays are uniform within `delayMicroseconds` plus or minus this value. If 0, they have a long tail. */
	readonly evenMicroseconds: number;
	/** Members are spread over three sites in a row, by slot. This is the additional delay between neighboring sites. */
	readonly siteMicroseconds: number;
	/** If true, the frames of a connection stay in order, and losing one drops the connection. Otherwise each frame travels independently. */
	readonly inOrder: boolean;
	readonly lossPercent: number;
	readonly repeatPercent: number;
	/** If true, a frame may be delivered to a later process than the one that it was sent to. */
	readonly outlivesProcess: boolean;
	readonly snapshotMicroseconds: number;
	readonly snapshotLossPercent: number;
}

export interface DiskPlan {
	/** Typical duration of an fsync. */
	readonly flushMicroseconds: number;
	/** Percentage of disks that are thirty times slower than the others. */
	readonly slowPercent: number;
	readonly checkpointMicroseconds: number;
	/** Percentage of stores whose commits take `slowCommitMicroseconds`, so that they fall behind the log. */
	readonly slowStorePercent: number;
	readonly slowCommitMicroseconds: number;
	/** Percentage of fsyncs that fail. */
	readonly failPercent: number;
	readonly fullPercent: number;
	readonly spoolFailPercent: number;
	readonly installFailPercent: number;
	/** Percentage of fsyncs that stall for one to three seconds, which is long enough to cause an election. */
	readonly stallPercent: number;
}

/** Mean time between two faults of each kind, in microseconds. 0 disables that kind. */
export interface FaultPlan {
	readonly crash: number;
	/** A power failure, which crashes all members at once. */
	readonly powerCut: number;
	readonly pause: number;
	/** One thread of a process stalls while the others keep running. */
	readonly stall: number;
	readonly partition: number;
	readonly oneWay: number;
	readonly clog: number;
	/** A graceful shutdown: drain, checkpoint and close. */
	readonly stop: number;
	readonly restartMicroseconds: number;
	/** Maximum drift of a member's ticks, in percent. */
	readonly driftPercent: number;
}

/**
 * Permanent data loss on single members, never on so many that the cluster loses data. `mean` is the mean time between two losses, and 0 disables
 * them. The other fields are the weights of the kinds of loss.
 */
export interface LossPlan {
	readonly mean: number;
	/** The disks are wiped, and the member restarts under its old ID. */
	readonly wipe: number;
	/** An acknowledged log record is corrupted. */
	readonly damageLog: number;
	/** The log is erased, but the store is not. */
	readonly loseLog: number;
	/** A store record that is read at every start is corrupted. */
	readonly damageStore: number;
}

export interface WorkloadPlan {
	readonly clients: number;
	readonly keys: number;
	readonly thinkMicroseconds: number;
	readonly timeoutMicroseconds: number;
	/** Weights of the kinds of requests. */
	readonly put: number;
	readonly remove: number;
	readonly txn: number;
	readonly get: number;
	readonly range: number;
	readonly serializable: number;
	/** Reads at an earlier revision. */
	readonly past: number;
	readonly compact: number;
	readonly valueBytes: number;
}

/** The administrator's requests. `mean` is the mean time between two requests, and 0 disables them. `add` to `moveLeader` are weights. */
export interface ChangePlan {
	readonly mean: number;
	readonly membersMax: number;
	readonly add: number;
	readonly addLearner: number;
	readonly promote: number;
	readonly remove: number;
	/** Replaces a voter with another one in a single step. */
	readonly replace: number;
	readonly update: number;
	readonly moveLeader: number;
	/** If true, the administrator removes members that lost their data, so that new ones can be added at their URLs. */
	readonly replacesLost: boolean;
}

export interface WatchPlan {
	readonly clients: number;
	/** Percentage of responses after which the client stops reading for a while. */
	readonly slowPercent: number;
	/** Percentage of polls, which happen several times a second, at which the client switches to another member. */
	readonly leavePercent: number;
}

export interface LeasePlan {
	readonly clients: number;
	readonly secondsMax: number;
	readonly renewalsMax: number;
	/** Percentage of leases that are used for a lock rather than for keys. */
	readonly lockPercent: number;
}
