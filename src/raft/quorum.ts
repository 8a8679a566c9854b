/**
 * Quorum arithmetic. A joint configuration has two halves, the incoming and the outgoing voters, and a decision needs a majority in both (thesis
 * 4.3). In a simple configuration, the outgoing half is empty and is ignored. The caller must ensure that there is at least one voter.
 */
import { assert } from '../base/assert.ts';
import type { Slot } from '../base/brand.ts';
import type { Membership } from './state.ts';

export type VoteResult = 'won' | 'lost' | 'pending';

/** Returns the highest value that a quorum has reached. `reached` maps a voter's slot (its ID in Raft) to a value such as its match index. */
export function quorumReached(membership: Membership, reached: (slot: Slot) => number): number {
	assert(membership.voters.length > 0, 'quorum computed without voters');
	const incoming = majorityReached(membership.voters, reached);
	return membership.votersOutgoing.length === 0 ? incoming : Math.min(incoming, majorityReached(membership.votersOutgoing, reached));
}

function majorityReached(voters: readonly Slot[], reached: (slot: Slot) => number): number {
	if (voters.length === 1) {
		return reached(voters[0] as Slot);
	}
	const ascending: number[] = [];
	for (const voter of voters) {
		const value = reached(voter);
		let at = ascending.length;
		while (at > 0 && (ascending[at - 1] as number) > value) {
			ascending[at] = ascending[at - 1] as number;
			at--;
		}
		ascending[at] = value;
	}
	// For example, a majority of four or five voters is three, so the result is the third-highest value.
	return ascending[ascending.length - majorityOf(voters.length)] as number;
}

export function isQuorum(membership: Membership, members: readonly Slot[]): boolean {
	return quorumReached(membership, (slot) => Number(members.includes(slot))) === 1;
}

/** `voteOf` returns true for a granted vote, false for a rejected one, and undefined if the voter has not replied. */
export function voteResult(membership: Membership, voteOf: (slot: Slot) => boolean | undefined): VoteResult {
	assert(membership.voters.length > 0, 'votes counted without voters');
	const incoming = majorityVote(membership.voters, voteOf);
	const outgoing = membership.votersOutgoing.length === 0 ? 'won' : majorityVote(membership.votersOutgoing, voteOf);
	if (incoming === 'lost' || outgoing === 'lost') {
		return 'lost';
	}
	return incoming === 'won' && outgoing === 'won' ? 'won' : 'pending';
}

function majorityVote(voters: readonly Slot[], voteOf: (slot: Slot) => boolean | undefined): VoteResult {
	let granted = 0;
	let missing = 0;
	for (const voter of voters) {
		const vote = voteOf(voter);
		if (vote === undefined) {
			missing++;
		} else if (vote) {
			granted++;
		}
	}
	const needed = majorityOf(voters.length);
	if (granted >= needed) {
		return 'won';
	}
	return granted + missing >= needed ? 'pending' : 'lost';
}

export function majorityOf(count: number): number {
	return Math.floor(count / 2) + 1;
}

/** True if the member is a voter in either half of the configuration. */
export function isVoter(membership: Membership, slot: Slot): boolean {
	return membership.voters.includes(slot) || membership.votersOutgoing.includes(slot);
}

/** True if the member is the only voter, and so forms a quorum by itself. */
export function isOnlyVoter(membership: Membership, slot: Slot): boolean {
	return membership.voters.length === 1 && membership.voters[0] === slot && membership.votersOutgoing.every((voter) => voter === slot);
}

/** Returns all members that receive entries, without duplicates: the voters of both halves, and the learners. */
export function membersOf(membership: Membership): readonly Slot[] {
	return [...new Set([...membership.voters, ...membership.votersOutgoing, ...membership.learners, ...membership.learnersNext])];
}
