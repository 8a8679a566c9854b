import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { BatchResponses } from '../../../../src/actors/store/batch-responses.ts';
import { LeaderCommands, type LeaderOutcome } from '../../../../src/actors/store/leader-commands.ts';
import { NO_MEMBER, type RequestId, type Slot, STORE_WORKER_ID, type Term, workerIdOf } from '../../../../src/base/brand.ts';
import { EMPTY_BYTES } from '../../../../src/base/bytes.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { LEADER_COMMANDS_MAX } from '../../../../src/base/limits.ts';
import { COMMAND_KIND, decodeCommand } from '../../../../src/protocol/command.ts';
import type { Propose } from '../../../../src/protocol/messages.ts';

class Subject {
	readonly posted: Propose[] = [];
	readonly outcomes: LeaderOutcome[] = [];
	slot = 2 as Slot;
	readonly commands = new LeaderCommands({ boot: 7, slot: () => this.slot, post: (message) => this.posted.push(message), isAllowed: () => true });

	/** The leader of term 3, with an entry of that term applied. */
	static leading(): Subject {
		const subject = new Subject();
		subject.role('leader', 3);
		subject.commands.applied(3 as Term);
		return subject;
	}

	role(role: 'leader' | 'follower', term: number): void {
		this.commands.roleChanged({ kind: 'role_changed', role, term: term as Term, leader: (role === 'leader' ? 2 : 1) as Slot, silence: 0 });
	}

	propose(): boolean {
		return this.commands.propose(COMMAND_KIND.put, Buffer.from('body'), (outcome) => this.outcomes.push(outcome));
	}

	lastId(): RequestId {
		return (this.posted.at(-1) as Propose).requestId;
	}
}

test('leader commands: a follower decides nothing', () => {
	const subject = new Subject();
	subject.role('follower', 3);
	subject.commands.applied(3 as Term);
	equal(subject.propose(), false);
	equal(subject.commands.leadingTerm, null);
});

test('leader commands: a leader decides nothing before an entry of its own term is applied', () => {
	const subject = new Subject();
	subject.commands.applied(2 as Term);
	subject.role('leader', 3);
	equal(subject.propose(), false);
	subject.commands.applied(3 as Term);
	equal(subject.commands.leadingTerm, 3);
	equal(subject.propose(), true);
});

test('leader commands: a command carries its term and origin, both in the envelope and in the proposal', () => {
	const subject = Subject.leading();
	subject.propose();
	const [message] = subject.posted;
	equal(message?.onlyTerm, 3);
	const command = decodeCommand(message?.data as Uint8Array);
	deepEqual([command?.term, command?.kind, command?.origin.slot, command?.origin.boot], [3, COMMAND_KIND.put, 2, 7]);
	equal(command?.origin.requestId, message?.requestId);
	equal(workerIdOf(message?.requestId as RequestId), STORE_WORKER_ID);
});

test("leader commands: the store's result is reported once", () => {
	const subject = Subject.leading();
	subject.propose();
	const id = subject.lastId();
	subject.commands.settled(id, CODES.lease_not_found.code, EMPTY_BYTES);
	subject.commands.settled(id, 0, EMPTY_BYTES);
	deepEqual(subject.outcomes, [{ kind: 'settled', code: CODES.lease_not_found.code, response: EMPTY_BYTES }]);
});

test('leader commands: a rejection by Raft is reported with its code, and an unknown ID is ignored', () => {
	const subject = Subject.leading();
	subject.propose();
	equal(subject.commands.refused(subject.commands.nextRequestId(), CODES.not_leader.code), false);
	equal(subject.commands.refused(subject.lastId(), CODES.too_many_requests.code), true);
	deepEqual(subject.outcomes, [{ kind: 'refused', code: CODES.too_many_requests.code }]);
});

test('leader commands: when leadership ends, outstanding commands are lost, not rejected, and a delayed result is ignored', () => {
	const subject = Subject.leading();
	subject.propose();
	subject.role('follower', 4);
	deepEqual(subject.outcomes, [{ kind: 'lost' }]);
	subject.commands.settled(subject.lastId(), 0, EMPTY_BYTES);
	equal(subject.outcomes.length, 1);
	equal(subject.propose(), false);
});

test('leader commands: commands of an earlier term are lost after reelection', () => {
	const subject = Subject.leading();
	subject.propose();
	subject.role('leader', 5);
	deepEqual(subject.outcomes, [{ kind: 'lost' }]);
	equal(subject.commands.leadingTerm, null);
});

test('leader commands: at the limit, no command is accepted until one completes', () => {
	const subject = Subject.leading();
	for (let i = 0; i < LEADER_COMMANDS_MAX; i++) {
		equal(subject.propose(), true);
	}
	equal(subject.propose(), false);
	subject.commands.settled(subject.lastId(), 0, EMPTY_BYTES);
	equal(subject.propose(), true);
});

test('leader commands: a member that is not in its own table proposes nothing', () => {
	const subject = Subject.leading();
	subject.slot = NO_MEMBER;
	equal(subject.propose(), false);
});

test("leader commands: the results of the store's own commands reach the store, and no API worker", () => {
	const responses = new BatchResponses(1);
	const id = Subject.leading().commands.nextRequestId();
	responses.add(id, 5, EMPTY_BYTES);
	const seen: unknown[] = [];
	responses.forStore((...row) => seen.push(row));
	deepEqual(seen, [[id, 5, EMPTY_BYTES]]);
	equal(responses.toSettled(0, 1 as never, 1).requestIds.length, 0);
});
