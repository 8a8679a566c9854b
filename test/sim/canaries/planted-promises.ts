/** Planted bugs in commit promises, and in reads without a round of heartbeats. planted.ts explains how they work. */
import type { PlantedBug } from './bug.ts';

export const PLANTED_PROMISES: readonly PlantedBug[] = [
	{
		name: 'read-index-ignores-promises',
		about: "the read index is the leader's commit index, so a read misses a write that a follower has committed on a promise",
		file: 'src/raft/leader.ts',
		find: 'bound = Math.max(bound, promised);',
		replace: '',
		seedsMax: 300,
		focus: 'reads',
	},
	{
		name: 'one-report-ends-round',
		about: 'a read round ends with a quorum of replies, although a follower that has not replied may have committed more',
		file: 'src/raft/reads.ts',
		find: 'round.index > commit && round.context > reported',
		replace: 'reported < 0',
		seedsMax: 600,
		focus: 'reads',
	},
	{
		name: 'promise-before-fsync',
		about: 'the leader promises entries that it has not fsynced, so a follower commits an entry that only it has on disk',
		file: 'src/raft/promises.ts',
		find: 'persisted: replica.log.persisted',
		replace: 'persisted: replica.log.last',
		seedsMax: 100,
		focus: null,
	},
	{
		name: 'promise-for-earlier-term',
		about: 'a promise commits an entry of an earlier term by counting its replicas (figure 8 of the Raft paper)',
		file: 'src/raft/promises.ts',
		find: 'install === null && log.matches(index, term)',
		replace: 'install === null',
		seedsMax: 300,
		focus: 'leaderChanges',
	},
	{
		name: 'promise-during-membership-change',
		about: 'a follower commits a membership change on a promise, before the leader knows that the change is committed',
		file: 'src/raft/promises.ts',
		find: 'const isChanging = replica.membershipUpTo > log.applied;',
		replace: 'const isChanging = false;',
		seedsMax: 100,
		focus: 'changes',
	},
	{
		name: 'learner-is-witness',
		about: "a learner's read request counts as a vote, so a deposed leader serves it a stale read index",
		file: 'src/raft/leader.ts',
		find: 'isQuorumOfTwo(replica.membership, [replica.self, witness.member])',
		replace: '(isQuorumOfTwo(replica.membership, [replica.self, witness.member]) || replica.membership.voters.length <= 3)',
		seedsMax: 300,
		focus: 'replicas',
	},
];
