/**
 * After every step, checks the Raft invariants that a single member can observe. The checks are cheap enough to run in production. A violation
 * terminates the process before it can corrupt other members. The invariant numbers (I8, I11, ...) are defined in test/sim/checkers/README.md.
 */
import { assert } from '../base/assert.ts';
import { type Index, NO_MEMBER, type Term } from '../base/brand.ts';
import { isVoter } from './quorum.ts';
import type { Replica } from './replica.ts';
import type { LeaderState } from './role-state.ts';

export class Invariants {
	/** Values that must never decrease. */
	readonly #previous = { term: 0 as Term, commit: 0 as Index, applied: 0 as Index };

	check(replica: Replica): void {
		this.#checkIndexes(replica);
		this.#checkMonotone(replica);
		checkRole(replica);
	}

	/** I11, I13: before <= applied <= dispatched <= commit, and commit and persisted are both <= last. */
	#checkIndexes({ log, term, ledger }: Replica): void {
		assert(log.before.index <= log.applied, () => `applied index ${log.applied} is below the compacted index ${log.before.index}`);
		assert(log.applied <= log.dispatched, () => `applied index ${log.applied} exceeds dispatched index ${log.dispatched}`);
		assert(log.dispatched <= log.commit, () => `dispatched index ${log.dispatched} exceeds commit index ${log.commit}`);
		assert(log.commit <= log.last, () => `commit index ${log.commit} exceeds last index ${log.last}`);
		assert(log.persisted <= log.last, () => `persisted index ${log.persisted} exceeds last index ${log.last}`);
		assert(log.lastTerm <= term, () => `last entry's term ${log.lastTerm} exceeds current term ${term}`);
		assert(ledger.durableTerm <= term, () => `durable term ${ledger.durableTerm} exceeds current term ${term}`);
	}

	#checkMonotone({ log, term }: Replica): void {
		const previous = this.#previous;
		assert(term >= previous.term, () => `term decreased from ${previous.term} to ${term}`);
		assert(log.commit >= previous.commit, () => `commit index decreased from ${previous.commit} to ${log.commit}`);
		assert(log.applied >= previous.applied, () => `applied index decreased from ${previous.applied} to ${log.applied}`);
		previous.term = term;
		previous.commit = log.commit;
		previous.applied = log.applied;
	}
}

/** Checks the invariants of the current role (I8, I14, I19, I21, I22, I25). */
function checkRole(replica: Replica): void {
	const { state } = replica;
	switch (state.role) {
		case 'follower':
			assert(state.leader !== replica.self, 'a follower is its own leader');
			return;
		case 'pre_candidate':
			assert(replica.leader === NO_MEMBER, 'a pre-candidate has a leader');
			return;
		case 'candidate':
			assert(replica.vote === replica.self, () => `a candidate voted for ${replica.vote}`);
			return;
		case 'leader':
			assert(replica.vote === replica.self, () => `a leader voted for ${replica.vote}`);
			assert(replica.install === null, 'a leader is installing a snapshot');
			checkProgress(replica, state);
	}
}

function checkProgress({ log, self, members, membership }: Replica, state: LeaderState): void {
	assert(!state.progress.has(self), 'a leader tracks progress for itself');
	assert(
		state.progress.size === members.size - (members.has(self) ? 1 : 0),
		() => `${members.size} members, but ${state.progress.size} progress records`,
	);
	assert(isVoter(membership, self) !== state.isLeaving, 'isLeaving must be set exactly when the leader is not a voter');
	assert(!state.isLeaving || state.transfer !== null, 'a leaving leader has no transfer target');
	assert(log.last >= state.termStart, 'a leader has no entry in its own term');
	for (const [member, progress] of state.progress) {
		assert(progress.match < progress.next, () => `member ${member}: match ${progress.match} is not below next ${progress.next}`);
		assert(progress.match <= log.last, () => `member ${member}: match ${progress.match} exceeds last index ${log.last}`);
		assert(progress.next <= log.last + 1, () => `member ${member}: next ${progress.next} exceeds last index ${log.last} + 1`);
	}
}
