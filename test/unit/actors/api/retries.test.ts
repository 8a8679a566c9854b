/** What happens to requests in flight when the leader changes. A proposal is sent again only if the earlier attempt can never take effect. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RequestId, Slot, Term } from '../../../../src/base/brand.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { COMMAND_KIND, type CommandKind, decodeCommand } from '../../../../src/protocol/command.ts';
import { forCall } from '../../../../src/protocol/interfaces/proposal-done.ts';
import { RESPONSE_FOLLOWS } from '../../../../src/protocol/messages.ts';
import { ApiHarness, bytes, NO_MEMBER, REQUEST_TICKS, storeAt, text } from './api-harness.ts';

const OLD = 1 as Slot;
const NEW = 3 as Slot;

type Result = readonly [RequestId, number, string];

/** A worker that has sent one proposal to the leader of term 1. */
class Worker extends ApiHarness {
	readonly seen: (readonly [number, string])[] = [];
	readonly first: RequestId;
	readonly firstTerm: number | undefined;

	constructor(kind: CommandKind = COMMAND_KIND.put) {
		super();
		this.leader(OLD);
		this.settled(1);
		this.propose('a', kind);
		const { requestId, data } = this.takeProposal();
		this.first = requestId;
		this.firstTerm = decodeCommand(data)?.term;
	}

	propose(body: string, kind: CommandKind = COMMAND_KIND.put): void {
		this.actor.worker.propose(kind, bytes(body), (code, response) => this.seen.push([code, text(response)]));
	}

	/** Reports a batch that ends in a new term, which the store marks as urgent. */
	applyTerm(term: number, results: readonly Result[] = [], generation = 1): void {
		this.appliedTerm = term;
		this.settled(10 + term, results, generation, 10 + term, true);
	}

	/** Takes the posted proposals, and returns the body and the term of each. */
	takeAttempts(): readonly (readonly [string, Term | undefined])[] {
		return this.take('propose').map(({ data }) => [text(decodeCommand(data)?.body ?? data), decodeCommand(data)?.term]);
	}

	/** Lets the request time out, and checks that it was not sent again and that its outcome is reported as unknown. */
	assertUnknown(): void {
		this.ticks(REQUEST_TICKS + 1);
		assert.deepEqual([this.takeAttempts(), this.seen], [[], [[CODES.timeout.code, '']]]);
	}
}

test("api: retries: a proposal is bound to the leader's term", () => {
	assert.equal(new Worker().firstTerm, 1);
});

test('api: retries: a new leader alone causes no retry, because it may still commit the proposal', () => {
	const worker = new Worker();
	worker.leader(NEW, 2);
	worker.settled(2);
	worker.assertUnknown();
});

test('api: retries: once a later term is applied, lost proposals are sent again at once, in order and in the new term', () => {
	const worker = new Worker();
	worker.propose('b');
	worker.takeProposal();
	worker.leader(NEW, 2);
	worker.applyTerm(2);
	assert.deepEqual(worker.takeAttempts(), [
		['a', 2],
		['b', 2],
	]);
	assert.deepEqual(worker.seen, []);
});

test('api: retries: a proposal whose result arrives together with the later term is not sent again', () => {
	const worker = new Worker();
	worker.leader(NEW, 2);
	worker.applyTerm(2, [[worker.first, 0, 'done']]);
	assert.deepEqual([worker.takeAttempts(), worker.seen], [[], [[0, 'done']]]);
});

test('api: retries: a proposal of the new term is not sent again when that term is applied', () => {
	const worker = new Worker();
	worker.leader(NEW, 2);
	worker.propose('b');
	worker.takeProposal();
	worker.applyTerm(2);
	assert.deepEqual(worker.takeAttempts(), [['a', 2]]);
});

test('api: retries: an entry that the store ignored because of its term is sent again once, and the client gets no error', () => {
	const worker = new Worker();
	worker.leader(NEW, 2);
	worker.applyTerm(2, [[worker.first, CODES.leader_changed.code, '']]);
	assert.deepEqual([worker.takeAttempts(), worker.seen], [[['a', 2]], []]);
});

test('api: retries: delayed messages about the lost attempt do not affect the new one', () => {
	const worker = new Worker();
	worker.leader(NEW, 2);
	worker.applyTerm(2);
	const { requestId } = worker.takeProposal();
	worker.refused(worker.first, CODES.leader_changed.code);
	worker.settled(13, [[worker.first, CODES.leader_changed.code, '']]);
	worker.ticks(1);
	worker.settled(14, [[requestId, 0, 'done']]);
	assert.deepEqual([worker.takeAttempts(), worker.seen], [[], [[0, 'done']]]);
});

test('api: retries: the retry uses the applied term if the role change has not arrived yet', () => {
	const worker = new Worker();
	worker.applyTerm(2);
	assert.deepEqual(worker.takeAttempts(), [['a', 2]]);
});

test('api: retries: a lost proposal waits for a leader', () => {
	const worker = new Worker();
	worker.leader(NO_MEMBER, 3);
	worker.applyTerm(2);
	assert.deepEqual(worker.takeAttempts(), []);
	worker.leader(NEW, 3);
	assert.deepEqual(worker.takeAttempts(), [['a', 3]]);
});

test('api: retries: each lost attempt is counted as retried, and not as failed', () => {
	const worker = new Worker();
	worker.applyTerm(2);
	worker.applyTerm(3);
	const counted = ['quorate_proposals_retried_total', 'etcd_server_proposals_failed_total'].map(
		(wanted) => worker.actor.metrics().find(({ name }) => name === wanted)?.values[0]?.value,
	);
	assert.deepEqual(counted, [2, 0]);
});

test('api: retries: a retry keeps the deadline of the request', () => {
	const worker = new Worker();
	worker.ticks(REQUEST_TICKS - 1);
	worker.applyTerm(2);
	worker.takeProposal();
	worker.ticks(2);
	assert.deepEqual(worker.seen, [[CODES.timeout.code, '']]);
});

test('api: retries: a proposal that a snapshot may contain is never sent again', () => {
	const worker = new Worker();
	worker.engines.set(2, storeAt(12));
	worker.applyTerm(2, [], 2);
	worker.applyTerm(3, [], 2);
	worker.assertUnknown();
});

test('api: retries: a proposal that was sent after a snapshot is retried', () => {
	const worker = new Worker();
	worker.engines.set(2, storeAt(12));
	worker.applyTerm(2, [], 2);
	worker.propose('b');
	worker.takeProposal();
	worker.applyTerm(3, [], 2);
	assert.deepEqual(worker.takeAttempts(), [['b', 3]]);
});

test('api: retries: a command whose response is deferred is not sent again', () => {
	const worker = new Worker(COMMAND_KIND.compact);
	worker.settled(2, [[worker.first, RESPONSE_FOLLOWS, '']]);
	worker.applyTerm(2);
	worker.settled(12, [[worker.first, 0, 'compacted']]);
	assert.deepEqual([worker.takeAttempts(), worker.seen], [[], [[0, 'compacted']]]);
});

for (const name of ['add_member', 'remove_member', 'update_member', 'promote_member', 'replace_member'] as const) {
	test(`api: retries: ${name} is valid in any term, and is never sent again`, () => {
		const worker = new Worker(COMMAND_KIND[name]);
		assert.equal(worker.firstTerm, 0);
		worker.applyTerm(2);
		worker.assertUnknown();
	});
}

test('api: retries: a removed member, whose store reports neither results nor a term, sends nothing again', () => {
	const worker = new Worker();
	worker.leader(NEW, 2);
	worker.applyTerm(0);
	worker.assertUnknown();
});

test('api: retries: a member that is shutting down still completes a lost proposal', () => {
	const worker = new Worker();
	worker.actor.drain();
	worker.leader(NEW, 2);
	worker.applyTerm(2);
	worker.settled(13, [[worker.takeProposal().requestId, 0, 'done']]);
	assert.deepEqual([worker.seen, worker.actor.isDrained()], [[[0, 'done']], true]);
});

test('api: retries: a read that the leader change rejected is sent to the new leader without waiting for a tick', () => {
	const worker = new Worker();
	const codes: number[] = [];
	worker.actor.worker.awaitLinearizable((code) => codes.push(code));
	worker.actor.endIteration();
	worker.refused(worker.takeRead(), CODES.leader_changed.code);
	worker.leader(NO_MEMBER, 1);
	worker.leader(NEW, 2);
	worker.granted(worker.takeRead(), 1);
	assert.deepEqual(codes, [0]);
});

const SECOND_ATTEMPTS: Readonly<Record<string, (worker: Worker, requestId: RequestId) => void>> = {
	'was lost with its term': (worker) => worker.applyTerm(2, [[worker.first, 0, '']]),
	'was ignored by the store': (worker, requestId) =>
		worker.applyTerm(2, [
			[worker.first, 0, ''],
			[requestId, CODES.leader_changed.code, ''],
		]),
	'was rejected for lack of a leader': (worker, requestId) => {
		worker.actor.receive({ kind: 'refused', requestId, code: CODES.no_leader.code });
		worker.ticks(1);
	},
};

for (const [reason, lose] of Object.entries(SECOND_ATTEMPTS)) {
	test(`api: retries: a proposal that ${reason} is dropped if its client has given up`, () => {
		const worker = new Worker();
		const call = { isOver: false };
		const codes: number[] = [];
		worker.actor.worker.propose(
			COMMAND_KIND.put,
			bytes('b'),
			forCall(call, (code: number) => codes.push(code)),
		);
		const { requestId } = worker.takeProposal();
		call.isOver = true;
		worker.leader(NEW, 2);
		lose(worker, requestId);
		assert.deepEqual([worker.takeAttempts(), codes], [[], [CODES.timeout.code]]);
	});
}
