/**
 * Plan overrides that make rare situations likely. canaries.test.ts and `--focused` search for the planted bugs with them, and sim.test.ts runs each
 * of them without a planted bug.
 */
import type { Focus } from '../draw-plan.ts';
import { MILLISECOND, SECOND } from '../timeline.ts';

const NO_FAULTS = { crash: 0, powerCut: 0, pause: 0, stall: 0, partition: 0, oneWay: 0, clog: 0, stop: 0, restartMicroseconds: 300 * MILLISECOND };
const HEALTHY_DISK = { flushMicroseconds: 300, slowPercent: 0, failPercent: 0, fullPercent: 0, stallPercent: 0, slowStorePercent: 0 };
const NO_CHANGES = { mean: 0 };
const NO_LOSSES = { mean: 0 };
const ONE_KEY = { clients: 8, keys: 1, thinkMicroseconds: 5 * MILLISECOND, put: 4, get: 10, remove: 0, txn: 0, range: 0, past: 0, compact: 0 };
const MANY_CHANGES = { mean: 100 * MILLISECOND, add: 1, addLearner: 2, promote: 4, remove: 3, replace: 5, update: 0, moveLeader: 1, membersMax: 5 };
const CALM = {
	members: 3,
	stormMicroseconds: 20 * SECOND,
	network: { delayMicroseconds: 1_000, lossPercent: 0 },
	disk: HEALTHY_DISK,
	faults: NO_FAULTS,
	losses: NO_LOSSES,
	changes: NO_CHANGES,
	workload: { clients: 2, thinkMicroseconds: 100 * MILLISECOND },
	watches: { clients: 0 },
	leases: { clients: 0 },
};

const LOST_DISKS = {
	...CALM,
	stormMicroseconds: 12 * SECOND,
	electionTicks: 3,
	faults: { ...NO_FAULTS, crash: 3 * SECOND, pause: 4 * SECOND, partition: 2 * SECOND, clog: 2 * SECOND },
	losses: { mean: 2 * SECOND, wipe: 1, damageLog: 0, loseLog: 0, damageStore: 0 },
	clones: { isEnabled: false },
};

export const FOCUS = {
	/** A deposed leader keeps receiving reads. */
	reads: {
		members: 3,
		stormMicroseconds: 8 * SECOND,
		lanes: 1,
		electionTicks: 3,
		checkQuorum: false,
		network: { delayMicroseconds: 1_000, lossPercent: 0 },
		disk: HEALTHY_DISK,
		faults: { ...NO_FAULTS, pause: SECOND, partition: SECOND },
		losses: NO_LOSSES,
		workload: ONE_KEY,
		changes: NO_CHANGES,
	},
	/** Clones meet partitions, and members restart while their last packets are still on the way. */
	clones: {
		...CALM,
		electionTicks: 3,
		faults: { ...NO_FAULTS, crash: 3 * SECOND, partition: 5 * SECOND, clog: 3 * SECOND, restartMicroseconds: 100 * MILLISECOND },
		leases: { clients: 2, lockPercent: 80 },
		clones: { isEnabled: true, mean: SECOND },
	},
	/** Members restart faster than their last responses to probes arrive. */
	quickRestarts: {
		...CALM,
		electionTicks: 3,
		network: { delayMicroseconds: 20_000 },
		faults: { ...NO_FAULTS, crash: 500 * MILLISECOND, partition: 5 * SECOND, clog: 300 * MILLISECOND, restartMicroseconds: 10 * MILLISECOND },
		leases: { clients: 2, lockPercent: 80 },
		clones: { isEnabled: true, mean: SECOND },
	},
	/** A minority loses its disks and boots again, while partitions and crashes leave other members behind. */
	lostDisks: LOST_DISKS,
	lostDisksOfFive: { ...LOST_DISKS, members: 5 },
	/** Frequent leader changes, with checkQuorum on, so that a partitioned leader must step down on its own timer. */
	leaderChanges: {
		members: 3,
		stormMicroseconds: 8 * SECOND,
		electionTicks: 3,
		checkQuorum: true,
		disk: HEALTHY_DISK,
		faults: { ...NO_FAULTS, partition: SECOND, oneWay: SECOND },
		losses: NO_LOSSES,
		changes: NO_CHANGES,
	},
	changes: {
		members: 3,
		stormMicroseconds: 8 * SECOND,
		electionTicks: 3,
		strictReconfigCheck: false,
		network: { delayMicroseconds: 5_000, lossPercent: 2 },
		disk: { ...HEALTHY_DISK, slowStorePercent: 60, slowCommitMicroseconds: 30 * MILLISECOND },
		faults: { ...NO_FAULTS, crash: SECOND, partition: SECOND, oneWay: 2 * SECOND },
		losses: NO_LOSSES,
		changes: MANY_CHANGES,
	},
	/** Members are added and removed on the same machines, while other members lag behind. */
	machines: {
		members: 3,
		stormMicroseconds: 8 * SECOND,
		electionTicks: 3,
		strictReconfigCheck: false,
		isWallClockStuck: false,
		network: { delayMicroseconds: 1_000, lossPercent: 0 },
		disk: { ...HEALTHY_DISK, slowStorePercent: 60, slowCommitMicroseconds: 30 * MILLISECOND },
		faults: { ...NO_FAULTS, partition: SECOND, oneWay: SECOND },
		losses: NO_LOSSES,
		changes: { ...MANY_CHANGES, add: 8, addLearner: 0, promote: 0, remove: 8, replace: 0, moveLeader: 0, membersMax: 3 },
	},
	/** The log is compacted immediately, so a returning member needs a snapshot. */
	snapshots: {
		members: 3,
		stormMicroseconds: 8 * SECOND,
		electionTicks: 3,
		snapshotCount: 1,
		catchUpEntries: 0,
		checkpointMicroseconds: 100 * MILLISECOND,
		network: { delayMicroseconds: 1_000, lossPercent: 0, snapshotMicroseconds: 50 * MILLISECOND, snapshotLossPercent: 0 },
		disk: { ...HEALTHY_DISK, spoolFailPercent: 0, installFailPercent: 0 },
		faults: { ...NO_FAULTS, crash: 500 * MILLISECOND, partition: SECOND },
		losses: NO_LOSSES,
		changes: MANY_CHANGES,
	},
	/** Followers fall behind right after they forward a write, and catch up by a snapshot from the next leader. */
	forwardedIntoSnapshots: {
		...CALM,
		members: 5,
		stormMicroseconds: 8 * SECOND,
		electionTicks: 3,
		snapshotCount: 1,
		catchUpEntries: 0,
		checkpointMicroseconds: 20 * MILLISECOND,
		network: { delayMicroseconds: 10_000, lossPercent: 0, snapshotMicroseconds: 10 * MILLISECOND, snapshotLossPercent: 0 },
		disk: { ...HEALTHY_DISK, spoolFailPercent: 0, installFailPercent: 0 },
		faults: { ...NO_FAULTS, partition: 500 * MILLISECOND, oneWay: 500 * MILLISECOND },
		workload: { clients: 10, thinkMicroseconds: 10 * MILLISECOND },
	},
	/** Stable leaders on links with long-tailed delays, which may try to lower the election timeout. */
	tuning: {
		members: 3,
		tunes: true,
		electionTicks: 10,
		stormMicroseconds: 20 * SECOND,
		network: { delayMicroseconds: 30_000, lossPercent: 2 },
		disk: HEALTHY_DISK,
		faults: NO_FAULTS,
		losses: NO_LOSSES,
		changes: NO_CHANGES,
	},
	/** Lost messages raise the tuned election timeout again while a member lags behind. */
	tuningSnapshots: {
		members: 3,
		tunes: true,
		stormMicroseconds: 40 * SECOND,
		electionTicks: 10,
		snapshotCount: 1,
		catchUpEntries: 0,
		checkpointMicroseconds: 100 * MILLISECOND,
		network: { delayMicroseconds: 5_000, evenMicroseconds: 1_000, lossPercent: 2, snapshotMicroseconds: 50 * MILLISECOND, snapshotLossPercent: 0 },
		disk: { ...HEALTHY_DISK, spoolFailPercent: 0, installFailPercent: 0 },
		faults: { ...NO_FAULTS, partition: 15 * SECOND },
		losses: NO_LOSSES,
		changes: NO_CHANGES,
	},
	/** Two read replicas join and stay, and are often cut off. */
	replicas: {
		members: 3,
		stormMicroseconds: 12 * SECOND,
		electionTicks: 3,
		readReplicaPercent: 100,
		network: { delayMicroseconds: 5_000, lossPercent: 0 },
		disk: HEALTHY_DISK,
		faults: { ...NO_FAULTS, partition: 2 * SECOND },
		losses: NO_LOSSES,
		workload: { ...ONE_KEY, clients: 4 },
		changes: { ...MANY_CHANGES, add: 0, promote: 0, remove: 0, replace: 0 },
		watches: { clients: 2 },
		leases: { clients: 4, secondsMax: 2, renewalsMax: 10, lockPercent: 40 },
	},
	/** Five voters serve reads while leaders change. */
	witnesses: {
		...CALM,
		members: 5,
		stormMicroseconds: 8 * SECOND,
		electionTicks: 3,
		checkQuorum: false,
		faults: { ...NO_FAULTS, pause: SECOND, partition: SECOND },
		workload: ONE_KEY,
	},
	/** Members whose stores lag by several membership changes receive reads. */
	staleConfigurations: {
		...CALM,
		members: 5,
		stormMicroseconds: 8 * SECOND,
		strictReconfigCheck: false,
		faults: { ...NO_FAULTS, stall: 500 * MILLISECOND, clog: SECOND, pause: SECOND },
		workload: ONE_KEY,
		changes: { ...MANY_CHANGES, membersMax: 8 },
	},
	/** Members of different priorities restart. */
	priorities: { ...CALM, faults: { ...NO_FAULTS, crash: 8 * SECOND }, leadership: { prioritySeed: 1 } },
	/** The operator moves leadership between members of different priorities. */
	manualMoves: {
		...CALM,
		changes: { ...MANY_CHANGES, mean: 5 * SECOND, add: 0, addLearner: 0, promote: 0, remove: 0, replace: 0 },
		leadership: { prioritySeed: 1, holdMicroseconds: 600 * SECOND },
	},
	/** Members of equal priority on distant sites, with automatic placement. */
	sites: { ...CALM, network: { ...CALM.network, siteMicroseconds: 20 * MILLISECOND }, leadership: { prioritySeed: 0, isAutomatic: true } },
	/** Watchers move between members, at revisions before and after compactions. */
	watches: {
		members: 3,
		electionTicks: 3,
		network: { delayMicroseconds: 1_000, lossPercent: 0 },
		disk: HEALTHY_DISK,
		faults: { ...NO_FAULTS, crash: 2 * SECOND },
		losses: NO_LOSSES,
		changes: NO_CHANGES,
		watches: { clients: 3, slowPercent: 5, leavePercent: 15 },
		leases: { clients: 0 },
	},
	/** Leases and locks across leader changes. */
	leases: {
		members: 3,
		electionTicks: 3,
		network: { delayMicroseconds: 1_000, lossPercent: 0 },
		disk: HEALTHY_DISK,
		faults: { ...NO_FAULTS, partition: 2 * SECOND, pause: 3 * SECOND },
		losses: NO_LOSSES,
		changes: NO_CHANGES,
		workload: { clients: 2, thinkMicroseconds: 40 * MILLISECOND },
		watches: { clients: 0 },
		leases: { clients: 4, secondsMax: 4, renewalsMax: 10, lockPercent: 40 },
	},
	/** Large transfers, with or without faults, auth and a quota. */
	transfers: { transfers: { isEnabled: true }, auth: {}, quota: {} },
	/** Healthy clients with a deadline beside a few bulk clients, with auth and a quota. */
	bystanders: {
		transfers: { isEnabled: true, hasFaults: false, bulkClients: 3, bulkCalls: 80, exceedsCaps: false, deadlineMicroseconds: 5 * SECOND },
		auth: { isEnabled: true },
		quota: { isEnabled: true },
	},
	/** Tokens expire, roles change and the quota fills, while members restart and lag. */
	admission: {
		...CALM,
		stormMicroseconds: 12 * SECOND,
		electionTicks: 3,
		faults: { ...NO_FAULTS, crash: 3 * SECOND, partition: 3 * SECOND },
		workload: { clients: 5, thinkMicroseconds: 20 * MILLISECOND },
		watches: { clients: 1 },
		leases: { clients: 1 },
		auth: { isEnabled: true, mean: 500 * MILLISECOND },
		quota: { isEnabled: true },
	},
} as const satisfies Readonly<Record<string, Focus>>;

export type FocusName = keyof typeof FOCUS;
