/** What a member with --tuning=auto learns from a leader that was only stalled, and what its short timeout must not affect. Ticks are 10 ms. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { heartbeat, LoneMember } from '../../../paper/lone-member.ts';

const CONFIG = { electionTicks: 100, heartbeatTicks: 10, checkQuorum: true, tuning: { electionTicksMin: 15, electionTicksMax: 100 } };
const FORMER = 2;
const OTHER = 3;
const MINUTE = 6_000;

function follow(member, { leader, term, ticks }) {
	for (let tick = 0; tick < ticks; tick += 10) {
		member.tick(10);
		member.receive(leader, term, heartbeat(1));
	}
}

/** Makes FORMER the member's leader, with the shortest timeout. */
function meet(member) {
	member.step({ kind: 'tuned', electionTicks: 15 });
	member.receive(FORMER, 1, heartbeat(1));
	member.receive(FORMER, 1, { kind: 'timing_request', stamp: 0 });
}

/** Follows FORMER with the shortest timeout, since this many ticks. */
function follower(ticks = 2_000) {
	const member = new LoneMember({ config: CONFIG });
	meet(member);
	follow(member, { leader: FORMER, term: 1, ticks });
	return member;
}

/** Leads for this many ticks while `voters` respond at once, and returns the timeouts that the member has proposed and applied. */
function lead(member, ticks, voters = [FORMER, OTHER]) {
	const { term } = member.core.status();
	const proposals = [];
	for (let tick = 0; tick < ticks; tick++) {
		member.tick();
		const request = member.outgoing.splice(0).find(({ message }) => message.kind === 'timing_request');
		for (const voter of voters) {
			member.receive(voter, term, { kind: 'heartbeat_reply', read: 0 });
			if (request !== undefined) {
				member.receive(voter, term, { kind: 'timing_reply', stamp: request.message.stamp, silence: 0, fsync: 0, electionTicks: 15 });
			}
		}
		const proposal = member.core.takeTimeoutProposal();
		if (proposal !== null) {
			proposals.push(proposal);
			member.step({ kind: 'tuned', electionTicks: proposal });
		}
	}
	return proposals;
}

/** Replaces FORMER, which stays silent for this many ticks in all. */
function replace(member, silentTicks) {
	member.tick(15);
	member.fsyncAll();
	member.receive(OTHER, 2, { kind: 'vote_reply', granted: true });
	member.fsyncAll();
	assert.equal(member.core.status().role, 'leader');
	lead(member, silentTicks - 15, [OTHER]);
	return member;
}

function reportedGap(member, leader, term) {
	member.receive(leader, term, { kind: 'timing_request', stamp: 1 });
	return member.sent('timing_reply').at(-1).message.silence;
}

test('raft: stalls: the successor of a stalled leader raises the timeout to allow for that stall', () => {
	assert.equal(lead(replace(follower(), 20), 100).at(-1), 53);
});

test('raft: stalls: a long stall raises the timeout only to the configured one', () => {
	assert.equal(lead(replace(follower(), 150), 100).at(-1), 100);
});

test('raft: stalls: the timeout stays raised for 15 minutes, and is back at the minimum after 35', () => {
	const member = replace(follower(), 80);
	assert.deepEqual(lead(member, 15 * MINUTE), [100]);
	assert.deepEqual(lead(member, 20 * MINUTE), [50, 25, 15]);
});

test('raft: stalls: a leader that was silent for two configured timeouts was lost, not stalled', () => {
	assert.deepEqual(lead(replace(follower(), 200), 100), []);
});

test('raft: stalls: a leader whose connection was closed has restarted, not stalled', () => {
	const member = follower();
	member.step({ kind: 'link_down', member: FORMER });
	assert.deepEqual(lead(replace(member, 80), 100), []);
});

test('raft: stalls: a gap right after the start of this member is no stall of the leader', () => {
	assert.deepEqual(lead(replace(follower(100), 80), 100), []);
});

test('raft: stalls: a successor reports the stall to the next leader, minutes later', () => {
	const member = replace(follower(), 25);
	member.receive(FORMER, 2, { kind: 'heartbeat_reply', read: 0 });
	member.receive(OTHER, 3, heartbeat(1));
	follow(member, { leader: OTHER, term: 3, ticks: 5 * MINUTE });
	assert.equal(reportedGap(member, OTHER, 3), 25);
});

test('raft: stalls: a gap that caused no election is forgotten within seconds', () => {
	const member = new LoneMember({ config: { ...CONFIG, preVote: true } });
	meet(member);
	follow(member, { leader: FORMER, term: 1, ticks: 2_000 });
	member.tick(25);
	follow(member, { leader: FORMER, term: 1, ticks: 2_000 });
	assert.equal(reportedGap(member, FORMER, 1), 10);
});

test('raft: stalls: after a transfer, the silence of the former leader is no stall', () => {
	const member = follower();
	follow(member, { leader: OTHER, term: 2, ticks: 100 });
	member.receive(FORMER, 2, { kind: 'witness_request', context: 1 });
	assert.equal(reportedGap(member, OTHER, 2), 10);
});

test('raft: tuning: a leader that receives nothing steps down after the tuned timeout', () => {
	const member = replace(follower(), 200);
	member.tick(15);
	assert.equal(member.core.status().role, 'follower');
});

test('raft: tuning: a silent follower counts as down only after the configured timeout', () => {
	const member = replace(follower(), 200);
	const isFormerActive = () => member.core.progress().find(({ slot }) => slot === FORMER).isActive;
	lead(member, 10);
	lead(member, 99, [OTHER]);
	assert.equal(isFormerActive(), true);
	lead(member, 1, [OTHER]);
	assert.equal(isFormerActive(), false);
});

test('raft: tuning: a learner keeps a silent leader for the configured timeout', () => {
	const membership = { index: 1, voters: [FORMER, OTHER], votersOutgoing: [], learners: [1], learnersNext: [], autoLeave: false };
	const member = new LoneMember({ config: CONFIG, membership });
	meet(member);
	member.tick(99);
	assert.equal(member.core.status().leader, FORMER);
	member.tick();
	assert.equal(member.core.status().leader, 0);
});
