/** How one member applies replicated timeouts: raft/tuning/probes.ts, tested through the core. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Slot } from '../../../../src/base/brand.ts';
import { append, heartbeat, LoneMember } from '../../../paper/lone-member.ts';

const TUNES = { electionTicks: 100, heartbeatTicks: 10, preVote: true, tuning: { electionTicksMin: 15, electionTicksMax: 500 } };
const LEADER = 2;
const OTHER = 3;

/** A follower whose randomized election timeout is always the minimum, and whose leader uses automatic tuning. */
function follower(config: object = TUNES): LoneMember {
	const member = new LoneMember({ config });
	member.receive(LEADER, 1, heartbeat(1));
	member.receive(LEADER, 1, { kind: 'timing_request', stamp: 0 });
	return member;
}

/** Delivers a heartbeat after each tick, for one second. */
function settle(member: LoneMember, leader = LEADER, term = 1): LoneMember {
	for (let tick = 0; tick <= 100; tick++) {
		member.tick();
		member.receive(leader, term, heartbeat(1));
	}
	return member;
}

function roleOf(member: LoneMember): string {
	return member.core.status().role;
}

test("raft: tuning: the store's timeout takes effect, clamped to the bounds", () => {
	const member = follower();
	member.step({ kind: 'tuned', electionTicks: 50 });
	assert.deepEqual(member.core.timing, { electionTicks: 50, heartbeatTicks: 5 });
	member.step({ kind: 'tuned', electionTicks: 1 });
	assert.equal(member.core.timing.electionTicks, 15);
});

test('raft: tuning: a member without bounds keeps its configured timeout and reports that', () => {
	const { tuning: _, ...fixed } = TUNES;
	const member = follower(fixed);
	member.step({ kind: 'tuned', electionTicks: 50 });
	assert.equal(member.core.timing.electionTicks, 100);
	member.receive(LEADER, 1, { kind: 'timing_request', stamp: 7 });
	assert.deepEqual(member.outgoing.at(-1)?.message, { kind: 'timing_reply', stamp: 7, silence: 0, fsync: 0, electionTicks: 0 });
});

test('raft: tuning: a shorter timeout does not start an election because of time already elapsed', () => {
	const member = follower();
	member.tick(90);
	member.step({ kind: 'tuned', electionTicks: 20 });
	assert.equal(roleOf(member), 'follower');
	member.receive(LEADER, 1, heartbeat(1));
	member.tick(19);
	assert.equal(roleOf(member), 'follower');
	member.tick();
	assert.equal(roleOf(member), 'pre_candidate');
});

test('raft: tuning: a member reports its longest heartbeat gap to the leader', () => {
	const member = settle(follower());
	member.tick(40);
	member.receive(LEADER, 1, heartbeat(1));
	member.tick(3);
	member.receive(LEADER, 1, { kind: 'timing_request', stamp: 1 });
	const { message } = member.outgoing.at(-1) ?? assert.fail('no reply');
	assert.ok(message.kind === 'timing_reply' && message.silence === 40 && message.electionTicks === 100, JSON.stringify(message));
});

test('raft: tuning: the ticks that a member catches up on after it has missed an election are no gap', () => {
	const member = settle(follower());
	member.receive(OTHER, 2, heartbeat(1));
	member.receive(OTHER, 2, heartbeat(1));
	member.tick(16);
	settle(member, OTHER, 2).receive(OTHER, 2, { kind: 'timing_request', stamp: 1 });
	assert.equal(member.sent('timing_reply').at(-1)?.message.silence, 1);
});

test('raft: tuning: the ticks that a member catches up on while it writes the new term are no slow fsync', () => {
	const member = settle(follower());
	member.receive(OTHER, 2, heartbeat(1));
	member.tick(10);
	member.fsync();
	settle(member, OTHER, 2).receive(OTHER, 2, { kind: 'timing_request', stamp: 1 });
	assert.equal(member.sent('timing_reply').at(-1)?.message.fsync, 0);
});

test('raft: tuning: a member reports a slow fsync', () => {
	const member = settle(follower());
	member.receive(LEADER, 1, append(1, 1, [1]));
	member.tick(10);
	member.fsync();
	member.receive(LEADER, 1, { kind: 'timing_request', stamp: 1 });
	assert.equal(member.sent('timing_reply').at(-1)?.message.fsync, 9);
});

test('raft: tuning: each failed campaign after the first doubles the timeout, up to the configured one', () => {
	const member = follower();
	member.step({ kind: 'tuned', electionTicks: 15 });
	const timeouts = [15, 15, 15, 30, 60, 2_000].map((ticks) => {
		member.tick(ticks);
		return member.core.timing.electionTicks;
	});
	assert.deepEqual(timeouts, [15, 15, 30, 60, 100, 100]);
});

test('raft: tuning: a split vote at each of two failovers leaves the timeout as it is', () => {
	const member = follower();
	member.step({ kind: 'tuned', electionTicks: 15 });
	member.tick(30);
	member.receive(OTHER, 2, heartbeat(1));
	member.receive(OTHER, 2, { kind: 'timing_request', stamp: 1 });
	member.tick(30);
	assert.equal(member.core.timing.electionTicks, 15);
});

test('raft: tuning: a follower uses the tuned timeout only once its leader has sent a probe', () => {
	for (const electionTicks of [15, 500]) {
		const member = follower();
		member.step({ kind: 'tuned', electionTicks });
		member.receive(OTHER, 2, heartbeat(1));
		member.step({ kind: 'tuned', electionTicks });
		assert.equal(member.core.timing.electionTicks, 100);
		member.receive(OTHER, 2, { kind: 'timing_request', stamp: 1 });
		assert.equal(member.core.timing.electionTicks, electionTicks);
	}
});

test('raft: tuning: failover is the same with and without tuning: a failed redial starts a campaign, and a lost connection does not', () => {
	const { tuning: _, ...fixed } = TUNES;
	for (const member of [follower(), follower(fixed)]) {
		member.step({ kind: 'link_down', member: LEADER as Slot });
		member.tick(99);
		assert.equal(roleOf(member), 'follower');
		member.step({ kind: 'unreachable', member: LEADER as Slot });
		assert.equal(roleOf(member), 'pre_candidate');
	}
});

test('raft: tuning: a lost connection does not distort the reported heartbeat gap', () => {
	const member = settle(follower());
	member.step({ kind: 'link_down', member: LEADER as Slot });
	member.tick(4);
	member.receive(LEADER, 1, heartbeat(1));
	member.receive(LEADER, 1, { kind: 'timing_request', stamp: 1 });
	assert.equal(member.sent('timing_reply').at(-1)?.message.silence, 4);
});

test('raft: tuning: only a leader proposes a timeout, and only once', () => {
	const member = new LoneMember({ config: { ...TUNES, electionTicks: 10, heartbeatTicks: 2, preVote: false } }).lead();
	const { term } = member.core.status();
	for (let ticks = 0; ticks < 100; ticks += 10) {
		member.tick(10);
		member.receive(LEADER, term, { kind: 'timing_reply', stamp: 1, silence: 0, fsync: 0, electionTicks: 10 });
	}
	const proposal = member.core.takeTimeoutProposal();
	assert.ok(proposal !== null && proposal > 10, `${proposal}`);
	assert.equal(member.core.takeTimeoutProposal(), null);
	assert.equal(follower().core.takeTimeoutProposal(), null);
});
