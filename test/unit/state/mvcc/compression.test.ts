/** Compares a store that compresses with one that does not. Both get the same operations. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { SeededRandom } from '../../../../src/base/random.ts';
import { TREE } from '../../../../src/base/store-trees.ts';
import { findCompactionHash } from '../../../../src/state/mvcc/compaction-hash.ts';
import { ValueCompressor } from '../../../../src/state/mvcc/compression/value-compressor.ts';
import { getHistory, toUncompressed } from '../../../../src/state/mvcc/history.ts';
import { useNodeZstd } from '../../../../src/storage/fs/zstd.ts';
import { similarValue } from '../../../support/loads/similar-values.ts';
import { testSeed } from '../../../support/seed.ts';
import { Subject } from './subject.ts';

useNodeZstd();

const SEED = testSeed();
const EVERYTHING = { key: Buffer.from([0]), rangeEnd: Buffer.from([0]) };

function compressing(): Subject {
	return Object.assign(new Subject(), { compressor: new ValueCompressor() });
}

function putOf(key: string, value: string | Buffer, prevKv = false) {
	return { kind: 'put', key: Buffer.from(key), value: Buffer.from(value), lease: 0n, prevKv, ignoreValue: false, ignoreLease: false } as const;
}

function recordsOf(subject: Subject, tree: number): (readonly [string, Buffer])[] {
	const records: (readonly [string, Buffer])[] = [];
	subject.engine.read((view) =>
		view.scan(tree, new Uint8Array(0), null, (key, value) => records.push([Buffer.from(key).toString('latin1'), Buffer.from(value)]) > 0),
	);
	return records;
}

const historyBytes = (subject: Subject): number => recordsOf(subject, TREE.history).reduce((sum, [, record]) => sum + record.length, 0);
const dictionariesOf = (subject: Subject) => recordsOf(subject, TREE.meta).filter(([key]) => key.startsWith('dict/') && key.endsWith('c'));

function compactAll(subject: Subject): void {
	subject.compact(subject.state().revision);
	while (subject.sweep(32));
}

/** Returns the stored bytes as a fraction of the written bytes. */
function fill(subject: Subject, prefix: string, kind: number, count: number): number {
	const random = new SeededRandom(kind + 7);
	const before = historyBytes(subject);
	let written = 0;
	for (let i = 0; i < count; i++) {
		const value = similarValue(kind, random);
		written += value.length;
		subject.raw(putOf(`${prefix}${i}`, value));
	}
	return (historyBytes(subject) - before) / written;
}

/** Runs random operations on both stores, and asserts that their results are equal. The kind of the values changes, and so do the dictionaries. */
function randomPair(): readonly [compressed: Subject, plain: Subject] {
	const [compressed, plain] = [compressing(), new Subject()];
	const random = new SeededRandom(SEED);
	for (let step = 0; step < 1_500; step++) {
		const key = `/registry/${random.below(2)}/${random.below(60)}`;
		const choice = random.below(100);
		const both = (work: (subject: Subject) => unknown): void => assert.deepEqual(work(compressed), work(plain), `step ${step}`);
		if (choice < 80) {
			const value = choice < 70 ? similarValue(Math.floor(step / 750), random) : 'small';
			both((subject) => subject.run({ ...putOf(key, choice === 0 ? '' : value, true), ignoreValue: choice === 0 }));
		} else if (choice < 88) {
			both((subject) => subject.run({ kind: 'delete_range', key: Buffer.from(key), rangeEnd: Buffer.from(`${key}5`), prevKv: true }));
		} else if (choice === 88) {
			const revision = plain.state().revision - random.below(100);
			both((subject) => subject.compact(revision));
		} else if (choice === 89) {
			// As after a restart.
			compressed.compressor = random.below(20) === 0 ? new ValueCompressor() : compressed.compressor;
		} else {
			both((subject) => subject.sweep(16));
		}
	}
	assert.ok(dictionariesOf(compressed).length > 0, 'no dictionary was used');
	return [compressed, plain];
}

test('mvcc: compression: HashKV and the hash of a compaction are those of the original values', () => {
	const [compressed, plain] = randomPair().map((subject) => {
		const current = subject.hash(0, 50);
		compactAll(subject);
		const { revision } = subject.state();
		return { current, kept: subject.engine.read((view) => findCompactionHash(view, revision)) };
	});
	assert.ok(plain.current.kind === 'hash_kv' && plain.kept !== null);
	assert.deepEqual(compressed, plain);
});

test('mvcc: compression: the saved bytes are the difference to a store without compression', () => {
	const [compressed, plain] = randomPair();
	assert.equal(compressed.state().savedBytes, historyBytes(plain) - historyBytes(compressed));
});

test('mvcc: compression: a dictionary is deleted with its last value, and stored again when it is needed', () => {
	const subject = compressing();
	fill(subject, '/registry/pods/', 1, 100);
	const before = dictionariesOf(subject);
	subject.raw({ kind: 'delete_range', ...EVERYTHING, prevKv: false });
	compactAll(subject);
	assert.deepEqual([before.length, dictionariesOf(subject).length, subject.state().compressedRecords], [1, 0, 0]);
	fill(subject, '/registry/pods/', 1, 1);
	assert.deepEqual(dictionariesOf(subject), before);
});

test('mvcc: compression: the dictionary is replaced when the values change', () => {
	const subject = compressing();
	fill(subject, '/registry/pods/', 1, 100);
	const withOldDictionary = fill(subject, '/registry/pods/', 2, 100);
	fill(subject, '/registry/pods/', 2, 300);
	const withNewDictionary = fill(subject, '/registry/pods/', 2, 100);
	assert.ok(withNewDictionary < withOldDictionary / 2, `${withNewDictionary} against ${withOldDictionary}`);
});

test('mvcc: compression: secrets are never copied into a dictionary', () => {
	const subject = compressing();
	fill(subject, '/registry/secrets/', 1, 200);
	assert.deepEqual([subject.state().compressedRecords, dictionariesOf(subject)], [200, []]);
});

test('mvcc: compression: values that do not shrink leave the store in format 1', () => {
	const [compressed, plain] = [compressing(), new Subject()];
	for (let i = 0; i < 200; i++) {
		const put = putOf(`/registry/encrypted/${i}`, randomBytes(i === 0 ? 2 ** 21 : 4_000));
		compressed.raw(put);
		plain.raw(put);
	}
	assert.deepEqual(
		[recordsOf(compressed, TREE.history), recordsOf(compressed, TREE.meta)],
		[recordsOf(plain, TREE.history), recordsOf(plain, TREE.meta)],
	);
});

test('mvcc: compression: it resumes after a series of values that did not shrink', () => {
	const subject = compressing();
	for (let i = 0; i < 20; i++) {
		subject.raw(putOf(`/registry/mixed/${i}`, randomBytes(2_000)));
	}
	fill(subject, '/registry/mixed/', 1, 100);
	assert.equal(subject.state().compressedRecords, 100 - 11);
});

test('mvcc: compression: a missing dictionary is reported as damage', () => {
	const subject = compressing();
	fill(subject, '/registry/pods/', 99, 100);
	const [[key]] = dictionariesOf(subject);
	subject.write((view) => view.remove(TREE.meta, Buffer.from(key, 'latin1')));
	assert.throws(() => subject.raw(putOf('/registry/pods/99', '', true)), /tree meta.*missing, although a compressed value uses this dictionary/);
});

test('compression: a kept original becomes the same record as a decompressed one', () => {
	const subject = compressing();
	const { originals } = subject.compressor;
	fill(subject, '/registry/pods/', 0, 200);
	originals.reset(2 ** 20);
	fill(subject, '/registry/pods/', 0, 1);
	const main = subject.state().revision;
	const read = (kept) => subject.engine.read((view) => toUncompressed(view, main, 0, getHistory(view, main, 0), kept));
	assert.equal(read(originals), originals.get(main, 0));
	assert.deepEqual(read(originals), read(undefined));
});

test('compression: an original that was overwritten beyond the limit is not returned', () => {
	const { originals } = new ValueCompressor();
	originals.reset(3);
	originals.keep(7, 0, Uint8Array.of(1, 1));
	assert.deepEqual(originals.get(7, 0), Uint8Array.of(1, 1));
	originals.keep(7, 0, Uint8Array.of(2, 2));
	assert.equal(originals.get(7, 0), null);
});
