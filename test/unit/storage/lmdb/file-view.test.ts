/** Tests that reading the data file directly gives the same results as LMDB for one commit, regardless of later writes. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, afterEach, it } from 'node:test';
import type { ReadView } from '../../../../src/base/engine.ts';
import { SeededRandom } from '../../../../src/base/random.ts';
import { type LmdbEngine, openLmdbEngine } from '../../../../src/storage/lmdb/engine.ts';
import { LmdbFileView } from '../../../../src/storage/lmdb/file-view.ts';
import { makeTempDirectory, removeTempDirectory } from '../../../support/cleanup.ts';
import { testSeed } from '../../../support/seed.ts';

const TREES = ['one', 'two', 'none'];
const base = makeTempDirectory('file-view');
const opened: (() => void)[] = [];
let directories = 0;
afterEach(() => {
	for (const close of opened.splice(0).reverse()) {
		close();
	}
});
after(() => removeTempDirectory(base));

function openEngine(): LmdbEngine {
	const engine = openLmdbEngine({ path: path.join(base, String(++directories)), trees: TREES, mode: 'checkpointed', mapBytes: 2 ** 28 });
	opened.push(() => engine.close());
	return engine;
}

function viewOf(engine: LmdbEngine): LmdbFileView {
	const descriptor = fs.openSync(path.join(engine.path, 'data.mdb'), 'r');
	opened.push(() => fs.closeSync(descriptor));
	return new LmdbFileView(descriptor, engine.path, TREES);
}

const keyOf = (number: number): Buffer => Buffer.from(`key ${number}`);

/** Builds trees of several levels, including values in overflow pages. */
function write(engine: LmdbEngine, random: SeededRandom): void {
	engine.write((view) => {
		for (let i = 0; i < 300; i++) {
			view.put(0, keyOf(random.below(5_000)), Buffer.alloc(random.below(300), i));
			view.remove(0, keyOf(random.below(5_000)));
		}
		view.put(1, keyOf(random.below(20)), Buffer.alloc(random.below(30_000), 7));
	});
}

type Bounds = readonly [lo: Uint8Array, hi: Uint8Array | null];

function found(view: ReadView, method: 'scan' | 'scanBack', tree: number, [lo, hi]: Bounds, limit = Number.POSITIVE_INFINITY): readonly string[] {
	const records: string[] = [];
	view[method](tree, lo, hi, (key, value) => records.push(`${Buffer.from(key)} ${Buffer.from(value).toString('latin1')}`) < limit);
	return records;
}

it('lmdb: file view: matches LMDB for forward scans, backward scans and lookups, with any bounds', () => {
	const engine = openEngine();
	const random = new SeededRandom(testSeed(5));
	for (let commit = 0; commit < 20; commit++) {
		write(engine, random);
	}
	const view = viewOf(engine);
	const bounds: Bounds[] = [[Buffer.alloc(0), null]];
	for (let i = 0; i < 60; i++) {
		const [lo, hi] = [keyOf(random.below(6_000)), keyOf(random.below(6_000))].sort(Buffer.compare) as [Buffer, Buffer];
		bounds.push([lo, hi], [lo, null], [Buffer.alloc(0), hi]);
	}
	engine.read((expected) => {
		for (const [i, each] of bounds.entries()) {
			for (const tree of [0, 1, 2]) {
				for (const method of ['scan', 'scanBack'] as const) {
					const limit = i % 2 === 0 ? 7 : undefined;
					assert.deepEqual(found(view, method, tree, each, limit), found(expected, method, tree, each, limit));
				}
			}
		}
		for (let i = 0; i < 500; i++) {
			const [tree, key] = [i % 3, keyOf(random.below(i % 3 === 1 ? 20 : 6_000))];
			assert.deepEqual(Buffer.from(view.get(tree, key) ?? 'nothing'), Buffer.from(expected.get(tree, key) ?? 'nothing'));
		}
	});
});

it('lmdb: file view: keeps showing its commit as long as an earlier read transaction is held', () => {
	const engine = openEngine();
	const random = new SeededRandom(testSeed(6));
	write(engine, random);
	const pin = engine.pin();
	const view = viewOf(engine);
	const whole: Bounds = [Buffer.alloc(0), null];
	const before = found(pin, 'scan', 0, whole);
	for (let commit = 0; commit < 50; commit++) {
		write(engine, random);
	}
	assert.deepEqual([found(view, 'scan', 0, whole), found(pin, 'scan', 0, whole)], [before, before]);
	const visited: string[] = [];
	view.each(0, new Uint8Array(0), null, (keys, keyAt, values, lo, hi) => {
		visited.push(`${Buffer.from(keys.subarray(keyAt, keyAt + 4))}${Buffer.from(values.subarray(lo, hi)).toString('latin1')}`);
		return true;
	});
	assert.deepEqual(
		visited,
		before.map((record) => record.replace(/^(key )\d+ /, '$1')),
	);
	pin.release();
});
