import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { openLmdbEngine } from '../../../../src/disk/lmdb/engine.ts';
import { FileGrowth, type GrowthSystem } from '../../../../src/disk/lmdb/file-growth.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';

const MEBIBYTE = 2 ** 20;
const OPTIONS = { trees: ['one'], mode: 'checkpointed', mapBytes: 2 ** 28 } as const;

/** A data file with a small record, and a system whose reads end when the test says so. */
function makeFile() {
	const path = makeTempDirectory('growth');
	const engine = openLmdbEngine({ ...OPTIONS, path });
	engine.write((view) => view.put(0, Uint8Array.of(1), Uint8Array.of(2)));
	engine.close();
	const file = join(path, 'data.mdb');
	const reads: { readonly at: number; readonly done: (error: Error | null) => void }[] = [];
	const system: GrowthSystem = { ftruncateSync: fs.ftruncateSync, read: (_descriptor, _into, _lo, _bytes, at, done) => reads.push({ at, done }) };
	return { file, reads, system, end: fs.statSync(file).size };
}

test('lmdb: file growth: what large values will need is read behind the last page, one piece at a time', () => {
	const { file, reads, system, end } = makeFile();
	const growth = new FileGrowth(file, system);
	growth.written(2 * MEBIBYTE);
	const places: number[] = [];
	for (let read = reads.shift(); read !== undefined; read = reads.shift()) {
		assert.equal(reads.length, 0);
		places.push((read.at - end) / MEBIBYTE);
		read.done(null);
	}
	growth.close();
	assert.deepEqual([places, fs.statSync(file).size], [[0, 1, 2, 3, 4, 5, 6, 7], end + 8 * MEBIBYTE]);
});

test('lmdb: file growth: when a burst is over there is room for another of its size, up to a bound', () => {
	const ahead = [9.3, 1_000].map((mebibytes) => {
		const { file, reads, system, end } = makeFile();
		const growth = new FileGrowth(file, system);
		growth.burstIsOver(mebibytes * MEBIBYTE);
		growth.close();
		reads.shift()?.done(null);
		return (fs.statSync(file).size - end) / MEBIBYTE;
	});
	assert.deepEqual(ahead, [18, 32]);
});

test('lmdb: file growth: a file that is longer already keeps its length', () => {
	const { file, reads, system } = makeFile();
	fs.truncateSync(file, 100 * MEBIBYTE);
	const growth = new FileGrowth(file, system);
	growth.written(MEBIBYTE);
	growth.close();
	reads.shift()?.done(null);
	assert.deepEqual([fs.statSync(file).size, reads], [100 * MEBIBYTE, []]);
});

test('lmdb: file growth: a file that may not grow is tried once, and no write fails by it', () => {
	const { file, system } = makeFile();
	let tries = 0;
	const ftruncateSync = (): void => {
		tries++;
		throw new Error('EFBIG');
	};
	const growth = new FileGrowth(file, { ...system, ftruncateSync });
	growth.written(MEBIBYTE);
	growth.written(2 * MEBIBYTE);
	assert.equal(tries, 1);
});

test('lmdb: file growth: large values are whole when the file is opened again', () => {
	const path = makeTempDirectory('growth');
	const values = Array.from({ length: 20 }, (_, n) => new Uint8Array(MEBIBYTE).fill(n + 1));
	const engine = openLmdbEngine({ ...OPTIONS, path, defersCommits: true });
	for (const [n, value] of values.entries()) {
		engine.write((view) => view.put(0, Uint8Array.of(n), value));
	}
	engine.close();
	const again = openLmdbEngine({ ...OPTIONS, path });
	const areEqual = again.read((view) => values.map((value, n) => Buffer.compare(view.get(0, Uint8Array.of(n)) ?? new Uint8Array(0), value) === 0));
	again.close();
	assert.ok(areEqual.every(Boolean));
});
