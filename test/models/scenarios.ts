/**
 * For each condition of the models, the counterexample that its removal allows, as a script for the real core. The comments describe what happens
 * without the condition. With it, the same script is harmless. The model's members 0 to 3 are members 1 to 4 here, and its read replica is member 5.
 */
import { ScriptedCluster } from './scripted-cluster.ts';

type Scenario = (cluster: ScriptedCluster) => void;

/** A member may campaign only once it has applied its log again. */
function restart(cluster: ScriptedCluster, member: number): void {
	cluster.crash(member);
	cluster.apply(member);
}

/** Member 1 still leads its old term, while 2 and 3 commit an entry without it. */
const deposeLeader: Scenario = (cluster) => {
	cluster.elect(2, 3);
	cluster.settle([2, 3]);
};

/** Member 2 commits a write on a promise. Its acknowledgment is still in flight. */
const commitAtFollower: Scenario = (cluster) => {
	cluster.write(1);
	cluster.fsync(1);
	cluster.deliver(1, 2);
	cluster.fsync(2);
};

/** Member 2 has a write only in memory, and loses it. The next leader commits its own entry in its place. */
const loseUnsyncedWrite: Scenario = (cluster) => {
	cluster.write(1);
	cluster.fsync(1);
	cluster.deliver(1, 2);
	cluster.deliver(2, 1);
	cluster.crash(2);
	cluster.drop();
	cluster.elect(3, 2);
	cluster.settle([2, 3]);
};

/** Members 1 and 4 commit a write in their configuration, and 2 and 3 elect a leader in the first one. */
const splitCluster: Scenario = (cluster) => {
	cluster.drop();
	cluster.write(1);
	cluster.settle([1, 4]);
	cluster.elect(2, 3);
	cluster.settle([2, 3], { apply: 2 });
};

/** Member 2 restarts with both changes in its log, and campaigns in the first configuration. */
const campaignAfterRestart: Scenario = (cluster) => {
	cluster.change(1, { op: 'voter', slot: 4 });
	cluster.settle([1, 2, 4]);
	cluster.change(1, { op: 'remove', slot: 2 });
	cluster.settle([1, 2, 4]);
	cluster.crash(2);
	splitCluster(cluster);
};

/** Member 1 commits and applies its pending changes with member 2, which does not learn of that. */
const commitChangesQuietly: Scenario = (cluster) => {
	cluster.fsync(1);
	cluster.deliver(1, 2);
	cluster.fsync(2);
	cluster.deliver(2, 1);
	cluster.apply(1);
};

/** The replica requests a read index from member 1, and receives its response. */
const readAtReplica: Scenario = (cluster) => {
	cluster.read(5);
	cluster.deliver(5, 1);
	cluster.deliver(1, 5, 'read_offer');
	cluster.deliver(1, 5, 'read_reply');
};

const queryWitness: Scenario = (cluster) => {
	cluster.deliver(5, 2, 'witness_request');
	cluster.deliver(2, 5, 'witness_reply');
};

export const SCENARIOS: Readonly<Record<string, Scenario>> = {
	ackAfterFsync: loseUnsyncedWrite,
	commitAfterOwnFsync: loseUnsyncedWrite,

	/** Member 2 votes, forgets the new term, and completes a quorum for the old leader. */
	voteAfterFsync: (cluster) => {
		cluster.campaign(3, 2);
		cluster.deliver(2, 3);
		cluster.crash(2);
		cluster.write(1);
		cluster.settle([1, 2]);
		cluster.settle([2, 3]);
	},

	/** Member 2 commits a write that only it has on disk. */
	promiseAfterLeaderFsync: (cluster) => {
		cluster.write(1);
		cluster.deliver(1, 2);
		cluster.fsync(2);
		cluster.crash(1);
		cluster.drop();
		cluster.elect(3, 1);
		cluster.settle([1, 3]);
	},

	/** Figure 8 of the Raft paper: member 2 commits a write of an earlier term, which is too large to arrive together with the leader's own entry. */
	promisedEntryOfTerm: (cluster) => {
		cluster.write(1, 2_000);
		cluster.fsync(1);
		cluster.elect(3, 2);
		cluster.fsync(3);
		cluster.deliver(3, 1, 'vote_request');
		restart(cluster, 3);
		cluster.drop();
		cluster.elect(1, 2);
		cluster.fsync(1);
		cluster.tick(1);
		for (let exchange = 0; exchange < 2; exchange++) {
			cluster.deliver(1, 2);
			cluster.fsync(2);
			cluster.deliver(2, 1);
		}
		cluster.deliver(1, 2, 'commit_promise');
		cluster.drop();
		cluster.elect(3, 2);
		cluster.settle([1, 3]);
	},

	/** Member 2 uses the first leader's promise for the next leader's entry, which that leader then loses. */
	promiseEndsWithTerm: (cluster) => {
		cluster.write(1);
		cluster.fsync(1);
		cluster.deliver(1, 2, 'commit_promise');
		cluster.drop();
		cluster.elect(3, 2);
		cluster.deliver(3, 2);
		cluster.fsync(2);
		cluster.crash(3);
		restart(cluster, 1);
		cluster.drop();
		cluster.elect(1, 3);
		cluster.settle([1, 3]);
	},

	/** Member 1's heartbeat reply reports its own, stale write, which the new leader takes for a copy of its entry. */
	matchOfOwnTerm: (cluster) => {
		cluster.write(1);
		cluster.fsync(1);
		cluster.elect(2, 3);
		cluster.fsync(2);
		cluster.drop();
		cluster.tick(2);
		cluster.deliver(2, 1, 'heartbeat');
		cluster.deliver(1, 2);
		cluster.drop();
		cluster.elect(1, 3);
		cluster.settle([1, 3]);
	},

	/** The followers commit a write without the leader's disk, and the leader lets its store checkpoint that write. */
	checkpointAfterFsync: (cluster) => {
		cluster.write(1);
		cluster.settle([1, 2, 3], { fsync: 1 });
	},

	/** Member 1 applies the new leader's entry while its WAL still has its own, uncommitted write at that index. */
	applyAfterFsyncInTerm: (cluster) => {
		cluster.write(1);
		cluster.fsync(1);
		deposeLeader(cluster);
		cluster.drop();
		cluster.settle([1, 2], { fsync: 1 });
		// This acknowledges the leader's probes. The entry follows, together with its commit index.
		cluster.fsync(1);
		cluster.settle([1, 2], { fsync: 1 });
	},

	/** The new leader does not know that its predecessor has committed a write. */
	readAfterOwnCommit: (cluster) => {
		cluster.write(1);
		cluster.fsync(1);
		cluster.deliver(1, 2, 'append_request');
		cluster.fsync(2);
		cluster.deliver(2, 1);
		cluster.drop();
		cluster.elect(2, 3);
		cluster.read(2);
		cluster.deliver(2, 3, 'heartbeat');
		cluster.deliver(3, 2);
	},

	boundCoversPromises: (cluster) => {
		commitAtFollower(cluster);
		cluster.read(3);
		cluster.deliver(3, 1);
		cluster.deliver(1, 3, 'read_reply');
	},

	/** Member 3 completes the quorum of the round, but knows nothing of the write. */
	roundAwaitsReports: (cluster) => {
		commitAtFollower(cluster);
		cluster.read(1);
		cluster.deliver(1, 3, 'heartbeat');
		cluster.deliver(3, 1);
	},

	roundNeedsQuorum: (cluster) => {
		deposeLeader(cluster);
		cluster.read(1);
	},

	witnessInTerm: (cluster) => {
		deposeLeader(cluster);
		readAtReplica(cluster);
		queryWitness(cluster);
	},

	/** Member 2's reply to an earlier read is delayed until after its election. */
	witnessAfterBegin: (cluster) => {
		cluster.read(5);
		cluster.deliver(5, 2);
		deposeLeader(cluster);
		readAtReplica(cluster);
		cluster.deliver(2, 5, 'witness_reply');
	},

	witnessIsVoter: (cluster) => {
		deposeLeader(cluster);
		readAtReplica(cluster);
	},

	/** The replica counts the removed member 2 as a witness, while 3 and 4 have elected a new leader. */
	offerInSameConfig: (cluster) => {
		cluster.change(1, { op: 'voter', slot: 4 });
		cluster.settle([1, 3, 4]);
		cluster.change(1, { op: 'remove', slot: 2 });
		cluster.settle([1, 3, 4]);
		cluster.elect(3, 4);
		cluster.settle([3, 4]);
		readAtReplica(cluster);
		queryWitness(cluster);
	},

	/** Member 2 commits a write on a promise. The leader then applies the removal of member 2, and forgets that promise. */
	noPromiseDuringChange: (cluster) => {
		// Member 3 is silent for a while, so it gets no promise of its own.
		cluster.settle([1, 2]);
		cluster.drop();
		cluster.change(1, { op: 'remove', slot: 2 });
		cluster.fsync(1);
		cluster.deliver(1, 2);
		cluster.fsync(2);
		cluster.deliver(2, 1);
		commitAtFollower(cluster);
		cluster.drop();
		cluster.apply(1);
		cluster.read(1);
		cluster.deliver(1, 3, 'heartbeat');
		cluster.deliver(3, 1);
	},

	oneChangeAtATime: (cluster) => {
		cluster.change(1, { op: 'voter', slot: 4 });
		cluster.change(1, { op: 'remove', slot: 2 });
		commitChangesQuietly(cluster);
		splitCluster(cluster);
	},

	commitWithChange: campaignAfterRestart,
	campaignAfterApply: campaignAfterRestart,

	jointQuorum: (cluster) => {
		cluster.change(1, { op: 'joint', voters: [1, 3, 4], learners: [5], autoLeave: false });
		commitChangesQuietly(cluster);
		splitCluster(cluster);
	},
};

/** Throws an error whose message is the name of the first property that is violated. */
export function play(condition: string): void {
	SCENARIOS[condition](new ScriptedCluster());
}
