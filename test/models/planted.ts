/** For each condition of the models, the change to the source that removes it. Most are planted bugs of the simulator. */
import { must } from '../../src/base/assert.ts';
import type { Patch } from '../sim/canaries/bug.ts';
import { PLANTED } from '../sim/canaries/planted.ts';

function ofSimulator(name: string): Patch {
	return must(
		PLANTED.find((each) => each.name === name),
		`the planted bug ${name}`,
	);
}

export const PATCHES: Readonly<Record<string, Patch>> = {
	ackAfterFsync: ofSimulator('append-reply-before-fsync'),
	voteAfterFsync: ofSimulator('vote-before-fsync'),
	promiseAfterLeaderFsync: ofSimulator('promise-before-fsync'),
	commitAfterOwnFsync: {
		name: 'promised-commit-before-fsync',
		file: 'src/raft/promises.ts',
		find: 'state.promised : 0, log.persisted)',
		replace: 'state.promised : 0, log.last)',
	},
	promisedEntryOfTerm: ofSimulator('promise-for-earlier-term'),
	promiseEndsWithTerm: {
		name: 'promise-outlives-its-term',
		file: 'src/raft/transitions.ts',
		find: 'replica.state = state;',
		replace: 'replica.state = Object.assign(state, { promised: replica.state.promised ?? 0 });',
	},
	matchOfOwnTerm: {
		name: 'heartbeat-acknowledges-a-stale-entry',
		file: 'src/raft/replica.ts',
		find: 'return this.log.matches(this.log.persisted, this.term) ?',
		replace: 'return true ?',
	},
	checkpointAfterFsync: {
		name: 'checkpoint-ahead-of-the-wal',
		file: 'src/raft/core.ts',
		find: 'return Math.min(persisted, commit) as Index;',
		replace: 'return commit;',
	},
	applyAfterFsyncInTerm: {
		name: 'apply-over-a-stale-wal',
		file: 'src/raft/applying.ts',
		find: 'return log.matches(log.persisted, term) &&',
		replace: 'return',
	},
	readAfterOwnCommit: ofSimulator('read-before-own-commit'),
	boundCoversPromises: ofSimulator('read-index-ignores-promises'),
	roundAwaitsReports: ofSimulator('one-report-ends-round'),
	roundNeedsQuorum: ofSimulator('read-without-a-round'),
	witnessInTerm: ofSimulator('witness-in-another-term'),
	witnessAfterBegin: ofSimulator('witness-from-before-the-read'),
	witnessIsVoter: ofSimulator('learner-is-witness'),
	offerInSameConfig: ofSimulator('witnesses-of-stale-configuration'),
	noPromiseDuringChange: ofSimulator('promise-during-membership-change'),
	oneChangeAtATime: ofSimulator('second-change-while-one-is-pending'),
	commitWithChange: {
		name: 'commit-index-not-in-the-wal',
		file: 'src/raft/storage-ledger.ts',
		find: 'entries, hardState, mark: this.#mark,',
		replace: 'entries, hardState: { ...hardState, commit: 1 }, mark: this.#mark,',
	},
	campaignAfterApply: ofSimulator('campaign-on-an-old-membership'),
	jointQuorum: ofSimulator('half-of-a-joint-membership-commits'),
};
