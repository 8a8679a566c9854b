import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StoreHasher } from '../../../../src/actors/store/hasher.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { HashKv } from '../../../../src/state/mvcc/hash-kv.ts';
import { CountedSlice } from '../../../support/fakes/counted-slice.ts';
import { putCommand, StoreHarness } from './store-harness.ts';

const PUTS = 4_000;

const NO_HASH = { applied: 0, revision: 0, compactRevision: -1, hash: 0, hashRevision: 0 };

class Subject {
	readonly store = StoreHarness.bootstrapped(1);
	readonly steps: (() => void)[] = [];
	readonly outcomes: unknown[] = [];
	readonly hasher: StoreHasher;
	mayRun = true;

	constructor() {
		this.store.apply(Array.from({ length: PUTS }, (_, i) => putCommand(`k${i % 50}`)));
		this.store.actor.endIteration();
		this.hasher = new StoreHasher({
			environment: this.store.environment,
			executor: { run: (work) => this.steps.push(work) },
			slice: new CountedSlice(64),
			mayRun: () => this.mayRun,
		});
	}

	request(revision: number): void {
		this.hasher.request(revision, (hash, hashRevision) => this.outcomes.push({ ...hash, hashRevision }));
	}

	/** Runs all scheduled steps, and returns their number. */
	work(): number {
		let iterations = 0;
		for (let step = this.steps.shift(); step !== undefined; step = this.steps.shift()) {
			step();
			iterations += 1;
		}
		return iterations;
	}

	workOn(ticks: number): void {
		for (let i = 0; i < ticks; i++) {
			this.hasher.schedule();
			this.work();
		}
	}

	hashAt(revision: number): number {
		const hash = new HashKv(revision);
		for (;;) {
			const outcome = this.store.engine.read((view) => hash.step(view, 10_000));
			if (outcome.kind === 'hash_kv') {
				return outcome.hash;
			}
			assert.equal(outcome.kind, 'more');
		}
	}
}

test('store hasher: it computes the same hash as HashKV, and reports the applied index', () => {
	const subject = new Subject();
	subject.request(0);
	subject.workOn(20);
	const expected = { code: 0, applied: 1 + PUTS, revision: 1 + PUTS, compactRevision: -1, hashRevision: 1 + PUTS, hash: subject.hashAt(0) };
	assert.deepEqual(subject.outcomes, [expected]);
});

test('store hasher: requests for the same revision share one job', () => {
	const subject = new Subject();
	subject.request(500);
	subject.request(500);
	subject.workOn(4);
	assert.equal(subject.outcomes.length, 2);
	assert.deepEqual(subject.outcomes[0], subject.outcomes[1]);
});

test('store hasher: a future revision is rejected', () => {
	const subject = new Subject();
	subject.request(PUTS + 2);
	subject.workOn(1);
	assert.deepEqual(subject.outcomes, [{ ...NO_HASH, code: CODES.future_revision.code }]);
});

test('store hasher: requests over the limit are rejected immediately', () => {
	const subject = new Subject();
	for (let revision = 1; revision <= 17; revision++) {
		subject.request(revision);
	}
	assert.deepEqual(subject.outcomes, [{ ...NO_HASH, code: CODES.too_many_requests.code }]);
});

test('store hasher: it waits while the store is being replaced, and restarts on the new one', () => {
	const subject = new Subject();
	subject.request(0);
	subject.steps.shift()?.();
	subject.mayRun = false;
	subject.workOn(20);
	assert.deepEqual(subject.outcomes, []);
	subject.mayRun = true;
	subject.hasher.reopen();
	subject.workOn(20);
	assert.equal(subject.outcomes.length, 1);
});
