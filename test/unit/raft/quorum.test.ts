import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import type { Slot } from '../../../src/base/brand.ts';
import { isOnlyVoter, quorumReached, voteResult } from '../../../src/raft/quorum.ts';
import { membershipOf } from '../../paper/lone-member.ts';
import fc from '../../support/fast-check.ts';

const slots = fc.uniqueArray(fc.integer({ min: 1, max: 9 }), { minLength: 1, maxLength: 7 });
const joint = fc.record({
	voters: slots,
	outgoing: fc.oneof(fc.constant<number[]>([]), slots),
	of: fc.array(fc.nat(5), { minLength: 10, maxLength: 10 }),
});

/** The naive reference implementation, which counts the voters. */
function isReachedBy(voters: readonly number[], of: readonly number[], value: number): boolean {
	return voters.filter((slot) => (of[slot] ?? 0) >= value).length * 2 > voters.length;
}

test('raft: quorum: the result is the highest value that a majority of each half has reached', async () => {
	await fc.assert(
		fc.property(joint, ({ voters, outgoing, of }) => {
			const membership = membershipOf(voters, { votersOutgoing: outgoing as Slot[] });
			const reached = quorumReached(membership, (slot) => of[slot] ?? 0);
			const isReached = (value: number) => isReachedBy(voters, of, value) && (outgoing.length === 0 || isReachedBy(outgoing, of, value));
			return isReached(reached) && !isReached(reached + 1);
		}),
	);
});

test('raft: quorum: a vote is won with a majority of each half, lost if one half cannot reach a majority, and otherwise pending', async () => {
	await fc.assert(
		fc.property(joint, ({ voters, outgoing, of }) => {
			// 0 and 1 are pending, 2 and 3 are rejected, and 4 and 5 are granted.
			const voteOf = (slot: number) => ((of[slot] ?? 0) < 2 ? undefined : (of[slot] ?? 0) >= 4);
			const halves = outgoing.length === 0 ? [voters] : [voters, outgoing];
			const count = (half: readonly number[], vote: boolean | undefined) => half.filter((slot) => voteOf(slot) === vote).length;
			const isWon = halves.every((half) => count(half, true) * 2 > half.length);
			const isLost = halves.some((half) => (count(half, true) + count(half, undefined)) * 2 <= half.length);
			const result = voteResult(membershipOf(voters, { votersOutgoing: outgoing as Slot[] }), voteOf);
			equal(result, isWon ? 'won' : isLost ? 'lost' : 'pending');
		}),
	);
});

test('raft: quorum: a member is the only voter if neither half has another voter', () => {
	const self = 1 as Slot;
	equal(isOnlyVoter(membershipOf([1]), self), true);
	equal(isOnlyVoter(membershipOf([1], { learners: [2 as Slot] }), self), true);
	equal(isOnlyVoter(membershipOf([1], { votersOutgoing: [1, 2] as Slot[] }), self), false);
	equal(isOnlyVoter(membershipOf([1, 2]), self), false);
	equal(isOnlyVoter(membershipOf([]), self), false);
});
