/** Calls that require a leader wait for an election, but not on a member that has lost its quorum. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Slot } from '../../../../src/base/brand.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { ApiHarness, bytes, NO_MEMBER } from './api-harness.ts';

const OLD = 1 as Slot;
const NEW = 3 as Slot;
const ELECTION_TICKS = 3;

/** A worker that has just lost its leader. */
class Worker extends ApiHarness {
	readonly codes: number[] = [];

	constructor(leaderlessGraceTicks = 0) {
		super({ leaderlessGraceTicks, leaderlessTicks: 3 * ELECTION_TICKS, requestTicks: 100, drainTicks: 100 });
		this.leader(OLD);
		this.leader(NO_MEMBER, 2);
	}

	call(size = 0): void {
		this.actor.worker.awaitLeader(size, (code) => this.codes.push(code));
	}

	put(): void {
		this.actor.worker.propose(COMMAND_KIND.put, bytes('a'), (code) => void this.codes.push(code));
	}
}

test('api: leader wait: a call proceeds when the next leader is known', () => {
	const worker = new Worker();
	worker.call();
	worker.ticks(ELECTION_TICKS);
	assert.deepEqual(worker.codes, []);
	worker.leader(NEW, 2);
	assert.deepEqual(worker.codes, [CODES.ok.code]);
});

test('api: leader wait: after one election timeout, waiting calls fail, and new ones fail at once', () => {
	const worker = new Worker();
	worker.call();
	worker.ticks(ELECTION_TICKS + 1);
	worker.call();
	assert.deepEqual(worker.codes, [CODES.no_leader.code, CODES.no_leader.code]);
});

test('api: leader wait: each election has its own timeout', () => {
	const worker = new Worker();
	worker.ticks(ELECTION_TICKS + 1);
	worker.leader(NEW, 2);
	worker.leader(NO_MEMBER, 3);
	worker.call();
	assert.deepEqual(worker.codes, []);
});

test('api: leader wait: a call beyond the memory limit fails at once', () => {
	const worker = new Worker();
	worker.call(16 * 2 ** 20);
	worker.call();
	assert.deepEqual(worker.codes, [CODES.no_leader.code]);
});

test('api: leader wait: a stopping member fails calls with the error after which clients resume their watches', () => {
	const worker = new Worker();
	worker.call();
	worker.actor.drain();
	worker.call();
	assert.deepEqual(worker.codes, [CODES.stopped.code, CODES.stopped.code]);
});

test('api: leader wait: a stopping member sends an admitted write to the next leader', () => {
	const worker = new Worker();
	worker.put();
	worker.actor.drain();
	worker.leader(NEW, 2);
	worker.settled(1, [[worker.takeProposal().requestId, CODES.ok.code, '']]);
	assert.deepEqual(worker.codes, [CODES.ok.code]);
});

test('api: leader wait: a stopping member fails an admitted write after one election timeout', () => {
	const worker = new Worker();
	worker.put();
	worker.actor.drain();
	worker.ticks(ELECTION_TICKS + 1);
	assert.deepEqual([worker.codes, worker.actor.isDrained()], [[CODES.stopped.code], true]);
});

test('api: leader wait: the grace period of a tuned timeout delays the failure of calls and of watches', () => {
	const worker = new Worker(ELECTION_TICKS);
	const ended = [];
	worker.actor.worker.onLeaderless(() => ended.push('watch'));
	worker.call();
	worker.ticks(2 * ELECTION_TICKS);
	assert.deepEqual(worker.codes, []);
	worker.ticks(2 * ELECTION_TICKS - 1);
	assert.deepEqual([worker.codes, ended], [[CODES.no_leader.code], []]);
	worker.ticks(1);
	assert.deepEqual(ended, ['watch']);
});
