/** Counters of the faults injected and the changes made in a run. They are printed when the run ends, and totaled over a range of seeds. */

import type { ChangeCounts } from './administrator.ts';
import type { CloneCounts } from './clones.ts';
import type { FaultCounts } from './faults.ts';
import type { DiskCounts } from './log-disk.ts';
import type { AuthCounts } from './logins.ts';
import type { LossCounts } from './losses.ts';
import type { MemberCounts } from './member.ts';
import type { NetworkCounts } from './network.ts';
import type { OperatorCounts } from './operator.ts';
import type { TransferCounts } from './transfers/workload.ts';

export interface WorldCounts {
	readonly network: NetworkCounts;
	readonly disk: DiskCounts;
	readonly faults: FaultCounts;
	readonly losses: LossCounts;
	readonly clones: CloneCounts;
	readonly members: MemberCounts;
	readonly changes: ChangeCounts;
	readonly auth: AuthCounts;
	readonly transfers: TransferCounts;
	readonly operator: OperatorCounts;
	/** KV requests that need a voter or a read replica, and that succeeded on a learner. */
	readonly replicas: { replicaReads: number; replicaWrites: number };
}

export function zeroCounts(): WorldCounts {
	return {
		network: { frames: 0, lost: 0, repeated: 0, cut: 0, refused: 0, snapshots: 0, snapshotsLost: 0 },
		disk: {
			fsyncs: 0,
			backgroundFsyncs: 0,
			interruptedFsyncs: 0,
			failedFsyncs: 0,
			fullDisks: 0,
			slowDisks: 0,
			stalls: 0,
			tornWrites: 0,
			lostSteps: 0,
		},
		faults: { crashes: 0, powerCuts: 0, pauses: 0, stalledThreads: 0, partitions: 0, oneWayCuts: 0, clogs: 0, stops: 0 },
		losses: { wiped: 0, startedEmpty: 0, damagedLogs: 0, lostLogs: 0, damagedStores: 0 },
		clones: { clonesStarted: 0, clonesMarked: 0, clonesUndetectable: 0, reverseConnections: 0 },
		members: { driftingClocks: 0, slowStores: 0, refusedStarts: 0, removalExits: 0, emptiedExits: 0 },
		changes: {
			changesRequested: 0,
			add: 0,
			addLearner: 0,
			promote: 0,
			remove: 0,
			replace: 0,
			update: 0,
			leadersRemoved: 0,
			leadersMoved: 0,
			changesRefused: 0,
			changesUnknown: 0,
		},
		auth: { authChanges: 0, logins: 0, tokensRejected: 0 },
		transfers: { healthyCalls: 0, bulkCalls: 0, bulkCancels: 0, inputWaits: 0, outputWaits: 0, evictions: 0 },
		operator: { joined: 0, joinsRefused: 0 },
		replicas: { replicaReads: 0, replicaWrites: 0 },
	};
}
