import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CODES } from '../../../../src/base/error-codes.ts';
import { findChangesHash, findCompactionHash, LastCompactionHash } from '../../../../src/state/mvcc/compaction-hash.ts';
import { finishImport } from '../../../../src/state/mvcc/history-import.ts';
import { Subject } from './subject.ts';

function put(subject: Subject, key: string, value = 'v'): void {
	subject.run({ kind: 'put', key: Buffer.from(key), value: Buffer.from(value), lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false });
}

/** Compacts at `revision`, and returns the number of slices of one record that the sweep takes. */
function compact(subject: Subject, revision: number): number {
	subject.compact(revision);
	let slices = 1;
	while (subject.sweep(1)) {
		slices++;
	}
	return slices;
}

/** A compacted store of `keys` keys, of which five were then overwritten. Its revision is `keys` + 6. */
function changed(keys: number, hashesBase: boolean, value = 'new'): Subject {
	const subject = Object.assign(new Subject(), { hashesBase });
	for (let i = 0; i < keys; i++) {
		put(subject, `k${i}`);
	}
	compact(subject, keys + 1);
	for (let i = 0; i < 5; i++) {
		put(subject, `k${2 * i}`, value);
	}
	return subject;
}

function finish(subject: Subject, work) {
	for (;;) {
		const outcome = subject.engine.read((view) => work.step(view, 3));
		if (outcome.kind !== 'more') {
			return outcome;
		}
	}
}

test('compaction hash: the sweep of a large store takes the same steps beside any number of live keys', () => {
	assert.equal(compact(changed(1_000, false), 1_006), compact(changed(10, false), 16));
});

test('compaction hash: the hash on request equals the hash that the sweep of a small store keeps', () => {
	const [small, large] = [changed(20, true), changed(20, false)];
	compact(small, 26);
	compact(large, 26);
	const { hash, compactRevision } = finish(
		large,
		large.engine.read((view) => LastCompactionHash.at(view, 26)),
	);
	assert.deepEqual(
		{ revision: 26, compactRevision, hash },
		small.engine.read((view) => findCompactionHash(view, 26)),
	);
});

test('compaction hash: a request fails as compacted once the next sweep has begun to delete', () => {
	const subject = changed(20, false);
	compact(subject, 26);
	const work = subject.engine.read((view) => LastCompactionHash.at(view, 26));
	put(subject, 'k1');
	subject.compact(27);
	subject.sweep(1);
	assert.deepEqual(finish(subject, work), { kind: 'refusal', code: CODES.compacted.code });
});

test('compaction hash: the hash of the changes depends on their values, and not on the size class of the store', () => {
	const [small, large, other] = [changed(20, true), changed(20, false), changed(20, false, 'other')].map((subject) => {
		compact(subject, 26);
		return subject.engine.read((view) => findChangesHash(view, 26)).hash;
	});
	assert.deepEqual([small === large, large === other], [true, false]);
});

test('compaction hash: a sweep ends although compactions arrive faster than the store is hashed', () => {
	const subject = changed(200, true);
	let isPending = true;
	for (let revision = 207; isPending && revision < 250; revision++) {
		put(subject, 'k1');
		subject.compact(revision);
		for (let slice = 0; isPending && slice < 20; slice++) {
			isPending = subject.sweep(1);
		}
	}
	assert.equal(isPending, false);
});

test('compaction hash: a sweep that an import resumes has no hash to compare, and the next one has', () => {
	const subject = changed(20, true);
	subject.compact(24);
	subject.write(finishImport);
	while (subject.sweep(1)) {}
	const hasHash = (revision: number): boolean => subject.engine.read((view) => findChangesHash(view, revision)) !== null;
	const resumed = hasHash(24);
	compact(subject, 26);
	assert.deepEqual([resumed, hasHash(26)], [false, true]);
});
