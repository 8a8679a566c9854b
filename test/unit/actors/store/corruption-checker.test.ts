import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CorruptionChecker } from '../../../../src/actors/store/corruption-checker.ts';
import { StoreHasher } from '../../../../src/actors/store/hasher.ts';
import type { RequestId, Term } from '../../../../src/base/brand.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { decodeAlarm } from '../../../../src/protocol/etcdpb/alarm-codec.ts';
import type { PeerHash } from '../../../../src/protocol/messages.ts';
import { CountedSlice } from '../../../support/fakes/counted-slice.ts';
import { FakeProposer } from '../../../support/fakes/fake-proposer.ts';
import { putCommand, SELF, StoreHarness } from './store-harness.ts';

const FIRST_TICKS = 5;
const PERIOD_TICKS = 100;
const TIMEOUT_TICKS = 50;
const REVISION = 4;

/** The leader of three members (b2, SELF and d4), with its store at revision 4. The test supplies the other members' hashes. */
class Subject {
	readonly store = StoreHarness.bootstrapped(1);
	readonly proposer = new FakeProposer();
	readonly queries: { readonly requestId: RequestId; readonly topic: string; readonly about: number }[] = [];
	readonly lines: string[] = [];
	readonly position = { applied: 4, revision: REVISION, compactRevision: -1 };
	readonly checker: CorruptionChecker;
	readonly #hasher: StoreHasher;
	readonly #steps: (() => void)[] = [];

	constructor(options: { readonly periodTicks?: number; readonly compactionTicks?: number; readonly rehashedBytesMax?: number } = {}) {
		this.store.apply([putCommand('a'), putCommand('b'), putCommand('a')]);
		this.store.actor.endIteration();
		const { environment } = this.store;
		this.#hasher = new StoreHasher({
			environment,
			executor: { run: (work) => this.#steps.push(work) },
			slice: new CountedSlice(1_000),
			mayRun: () => true,
		});
		this.checker = new CorruptionChecker(
			{
				selfId: SELF,
				periodTicks: PERIOD_TICKS,
				compactionTicks: 0,
				firstTicks: FIRST_TICKS,
				timeoutTicks: TIMEOUT_TICKS,
				rehashedBytesMax: Number.POSITIVE_INFINITY,
				...options,
			},
			{
				proposer: this.proposer,
				environment,
				hasher: this.#hasher,
				nextRequestId: () => (this.queries.length + 1) as RequestId,
				post: (message) => this.queries.push(message),
				logger: { log: (level, message) => this.lines.push(`${level} ${message}`), isEnabled: () => true },
			},
		);
	}

	run(ticks: number): void {
		for (let i = 0; i < ticks; i++) {
			this.checker.tick(this.position);
			this.#hasher.schedule();
			for (let step = this.#steps.shift(); step !== undefined; step = this.#steps.shift()) {
				step();
			}
		}
	}

	/** The hash that a healthy member returns for the latest query. */
	healthy(): PeerHash {
		let hash = 0;
		this.#hasher.request(this.queries.at(-1)?.about ?? 0, (result) => {
			hash = result.hash;
		});
		this.#hasher.schedule();
		for (let step = this.#steps.shift(); step !== undefined; step = this.#steps.shift()) {
			step();
		}
		return { code: 0, applied: 4, revision: REVISION, compactRevision: this.position.compactRevision, hash };
	}

	/** Responds to the latest query. */
	respond(rows: Readonly<Record<string, PeerHash>>): void {
		const hashes = Object.entries(rows).map(([id, hash]) => ({ id, ...hash }));
		this.checker.receiveHashes(this.queries.at(-1)?.requestId as RequestId, hashes);
		this.run(1);
	}

	raised(): readonly string[] {
		return this.proposer.proposed.map(({ body }) => {
			const alarm = decodeAlarm(body);
			assert.deepEqual([alarm?.action, alarm?.alarm], [1, 2]);
			return alarm?.memberId.toString(16) ?? '';
		});
	}
}

function querying(options: ConstructorParameters<typeof Subject>[0] = {}): Subject {
	const subject = new Subject(options);
	subject.run(FIRST_TICKS + 2);
	return subject;
}

const other = (hash: PeerHash): PeerHash => ({ ...hash, hash: hash.hash ^ 1 });

test('corruption check: soon after its election, the leader queries all other members at its own revision', () => {
	assert.deepEqual(
		querying().queries.map(({ about }) => about),
		[REVISION],
	);
});

test('corruption check: equal stores raise no alarm, and are compared again after the period', () => {
	const subject = querying();
	subject.respond({ b2: subject.healthy(), d4: subject.healthy() });
	assert.deepEqual(subject.raised(), []);
	subject.run(PERIOD_TICKS);
	assert.equal(subject.queries.length, 2);
});

test('corruption check: the result of the last check is reported with its age', () => {
	const subject = querying();
	assert.equal(subject.checker.last, null);
	subject.respond({ b2: subject.healthy() });
	subject.run(7);
	assert.deepEqual(subject.checker.last, { ticksAgo: 7, equal: 2, different: 0, unknown: 1 });
	subject.run(PERIOD_TICKS);
	subject.respond({ b2: subject.healthy(), d4: other(subject.healthy()) });
	assert.deepEqual(subject.checker.last, { ticksAgo: 0, equal: 2, different: 1, unknown: 0 });
});

test('corruption check: the alarm names the member that differs', () => {
	const subject = querying();
	subject.respond({ b2: subject.healthy(), d4: other(subject.healthy()) });
	assert.deepEqual(subject.raised(), ['d4']);
	assert.ok(subject.lines.includes('error found hash mismatch between members'));
});

test('corruption check: the alarm names the leader if the others agree with each other but not with it', () => {
	const subject = querying();
	subject.respond({ b2: other(subject.healthy()), d4: other(subject.healthy()) });
	assert.deepEqual(subject.raised(), [SELF]);
});

test('corruption check: without a majority, the alarm names no member', () => {
	const subject = querying();
	subject.respond({ b2: other(subject.healthy()) });
	assert.deepEqual(subject.raised(), ['0']);
});

test('corruption check: members without a hash at that revision are skipped', () => {
	const subject = querying();
	const lagging = { code: CODES.future_revision.code, applied: 0, revision: 0, compactRevision: -1, hash: 0 };
	subject.respond({ b2: lagging, d4: lagging });
	assert.deepEqual(subject.raised(), []);
});

test('corruption check: a member that has applied more is compared once the leader has caught up', () => {
	const subject = querying();
	const ahead = { ...subject.healthy(), applied: 9, revision: REVISION + 2 };
	subject.respond({ b2: ahead, d4: subject.healthy() });
	subject.run(3);
	assert.deepEqual(subject.raised(), []);
	Object.assign(subject.position, { applied: 9 });
	subject.run(1);
	assert.deepEqual(subject.raised(), ['b2']);
});

test('corruption check: an active alarm is not raised again', () => {
	const subject = querying();
	subject.respond({ b2: subject.healthy(), d4: other(subject.healthy()) });
	const { kind, body } = subject.proposer.proposed[0] ?? assert.fail();
	subject.store.applyCommand(kind, body);
	subject.run(PERIOD_TICKS);
	subject.respond({ b2: subject.healthy(), d4: other(subject.healthy()) });
	assert.equal(subject.proposer.proposed.length, 1);
});

test('corruption check: a check without a response times out', () => {
	const subject = querying();
	subject.run(TIMEOUT_TICKS + PERIOD_TICKS);
	assert.equal(subject.queries.length, 2);
});

test('corruption check: a response to a query from an earlier term is ignored', () => {
	const subject = querying();
	const healthy = subject.healthy();
	subject.proposer.leadingTerm = 4 as Term;
	subject.run(1);
	subject.respond({ b2: other(healthy), d4: other(healthy) });
	assert.deepEqual(subject.raised(), []);
});

test('corruption check: a follower sends no queries', () => {
	const subject = new Subject();
	subject.proposer.leadingTerm = null;
	subject.run(500);
	assert.deepEqual(subject.queries, []);
});

test('corruption check: a compaction is checked until all members agree on it', () => {
	const subject = new Subject({ periodTicks: 0, compactionTicks: 10 });
	subject.store.applyCompaction(3);
	Object.assign(subject.position, { compactRevision: 3 });
	subject.run(12);
	subject.respond({ b2: subject.healthy() });
	subject.run(12);
	subject.respond({ b2: subject.healthy(), d4: subject.healthy() });
	subject.run(40);
	assert.deepEqual(
		subject.queries.map(({ about }) => about),
		[3, 3],
	);
});

test('corruption check: no queries are sent if it is disabled', () => {
	const subject = new Subject({ periodTicks: 0 });
	subject.run(500);
	assert.deepEqual(subject.queries, []);
});

test('corruption check: a slow hash lengthens the period', () => {
	const subject = new Subject();
	// The hash starts at tick 6, and its steps do not run until tick 36.
	for (let i = 0; i < FIRST_TICKS + 30; i++) {
		subject.checker.tick(subject.position);
	}
	subject.run(305 - FIRST_TICKS - 30);
	const before = subject.queries.length;
	subject.run(1);
	assert.deepEqual([before, subject.queries.length], [1, 2]);
});

test('corruption check: a large store compares the hashes that the compaction stored', () => {
	const subject = new Subject({ periodTicks: 0, compactionTicks: 10, rehashedBytesMax: -1 });
	const { store } = subject;
	store.applyCompaction(3);
	store.actor.endIteration();
	Object.assign(subject.position, { applied: 5, compactRevision: 3 });
	while (store.runStep()) {}
	subject.run(12);
	store.actor.receive({ kind: 'query', requestId: 1 as RequestId, by: 'peer', topic: 'compaction_hash', about: 3 });
	const stored = store.all('query_result').at(-1)?.result as PeerHash;
	subject.respond({ b2: stored, d4: other(stored) });
	assert.deepEqual([subject.queries.map(({ topic }) => topic), subject.raised()], [['compaction_hashes'], ['d4']]);
});

test('corruption check: snapshots postpone the periodic check by one period, however many there are', () => {
	const subject = querying();
	subject.respond({ b2: subject.healthy(), d4: subject.healthy() });
	const counts = Array.from({ length: 3 }, () => {
		subject.run(PERIOD_TICKS / 2);
		subject.checker.postpone();
		return subject.queries.length;
	});
	assert.deepEqual(counts, [1, 1, 2]);
});

test('corruption check: a large store is compared soon after a sweep that outlasted a poll', () => {
	const subject = new Subject({ periodTicks: 0, compactionTicks: 40, rehashedBytesMax: -1 });
	const { store } = subject;
	store.applyCompaction(3);
	store.actor.endIteration();
	Object.assign(subject.position, { applied: 5, compactRevision: 3 });
	subject.run(45);
	const duringSweep = subject.queries.length;
	while (store.runStep()) {}
	subject.run(10);
	assert.deepEqual([duringSweep, subject.queries.length], [0, 1]);
});
