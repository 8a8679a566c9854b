import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AutoCompactor, type AutoCompactorOptions } from '../../../../src/actors/store/auto-compactor.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { decodeCompact } from '../../../../src/protocol/etcdpb/kv-codec.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import { FakeProposer } from '../../../support/fakes/fake-proposer.ts';

/** A keyspace that grows by one revision per tick, starting at 1. Proposals settle immediately with `code`, or never if it is null. */
class Subject {
	readonly proposer = new FakeProposer();
	readonly compactor: AutoCompactor;
	code: number | null = 0;
	compactRevision = -1;
	readonly compactions: (readonly [tick: number, revision: number])[] = [];
	#tick = 0;

	constructor(options: AutoCompactorOptions) {
		this.compactor = new AutoCompactor(options, this.proposer, SILENT);
	}

	run(ticks: number): void {
		for (let i = 0; i < ticks; i++) {
			this.#tick += 1;
			const before = this.proposer.proposed.length;
			this.compactor.tick({ revision: this.#tick, compactRevision: this.compactRevision });
			const proposed = this.proposer.proposed[before];
			if (proposed === undefined) {
				continue;
			}
			const revision = decodeCompact(proposed.body)?.revision ?? 0;
			this.compactions.push([this.#tick, revision]);
			if (this.code !== null) {
				this.proposer.settle(this.code);
				this.compactRevision = this.code === 0 ? revision : this.compactRevision;
			}
		}
	}
}

const PERIODIC: AutoCompactorOptions = { mode: 'periodic', periodTicks: 100, intervalTicks: 100 };
const LONG: AutoCompactorOptions = { mode: 'periodic', periodTicks: 300, intervalTicks: 100 };
const REVISION: AutoCompactorOptions = { mode: 'revision', revisions: 60, intervalTicks: 50 };

test('auto compaction: off compacts nothing', () => {
	const subject = new Subject({ mode: 'off' });
	subject.run(1_000);
	assert.deepEqual(subject.compactions, []);
});

test('auto compaction: periodic: the first runs after a whole period, to the revision from one period ago', () => {
	const subject = new Subject(PERIODIC);
	subject.run(150);
	assert.deepEqual(subject.compactions, [[101, 1]]);
});

test('auto compaction: periodic: later ones keep at least one period of history', () => {
	const subject = new Subject(PERIODIC);
	subject.run(500);
	assert.equal(subject.compactions.length, 4);
	for (const [tick, revision] of subject.compactions) {
		assert.ok(tick - revision >= 100 && tick - revision <= 110, `to ${revision} at ${tick}`);
	}
});

test('auto compaction: periodic: if the period is longer than the interval, later ones run once per interval', () => {
	const subject = new Subject(LONG);
	subject.run(620);
	assert.deepEqual(
		subject.compactions.map(([tick]) => tick),
		[301, 401, 501, 601],
	);
});

test('auto compaction: periodic: a failure is retried at the next sample', () => {
	const subject = new Subject(PERIODIC);
	subject.code = CODES.too_many_requests.code;
	subject.run(105);
	subject.code = 0;
	subject.run(10);
	assert.deepEqual(subject.compactions, [
		[101, 1],
		[111, 1],
	]);
});

test('auto compaction: a compaction in flight is not proposed again', () => {
	const subject = new Subject(PERIODIC);
	subject.code = null;
	subject.run(300);
	assert.equal(subject.compactions.length, 1);
	subject.proposer.lose();
	subject.run(20);
	assert.equal(subject.compactions.length, 2);
});

test('auto compaction: a follower only samples, and compacts as soon as it becomes leader', () => {
	const subject = new Subject(PERIODIC);
	const term = subject.proposer.leadingTerm;
	subject.proposer.leadingTerm = null;
	subject.run(400);
	assert.deepEqual(subject.compactions, []);
	subject.proposer.leadingTerm = term;
	subject.run(10);
	assert.deepEqual(subject.compactions, [[401, 291]]);
});

test('auto compaction: revision: all but the newest revisions are compacted each interval', () => {
	const subject = new Subject(REVISION);
	subject.run(160);
	assert.deepEqual(subject.compactions, [
		[101, 41],
		[151, 91],
	]);
});

test('auto compaction: a revision that is already compacted is skipped', () => {
	const subject = new Subject(REVISION);
	subject.compactRevision = 50;
	subject.run(120);
	assert.deepEqual(subject.compactions, []);
});
