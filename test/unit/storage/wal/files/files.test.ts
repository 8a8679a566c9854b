import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, test } from 'node:test';
import type { Index } from '../../../../../src/base/brand.ts';
import type { Executor } from '../../../../../src/protocol/interfaces/executor.ts';
import { WalFiles, type WalSyscalls } from '../../../../../src/storage/wal/files/files.ts';
import { openWal } from '../../../../../src/storage/wal/files/open-wal.ts';
import type { Segment } from '../../../../../src/storage/wal/segments/segment-files.ts';
import { makeTempDirectory, removeTempDirectory } from '../../../../support/cleanup.ts';
import { batch, openLmdbLog, texts } from '../../../../support/storage/log-fixtures.ts';

const base = makeTempDirectory('journal-files');
after(() => removeTempDirectory(base));

let directories = 0;
function newDirectory(): string {
	directories++;
	return path.join(base, String(directories));
}

function prepared(files: WalFiles, bytes: number): Segment {
	files.prepare(bytes);
	for (;;) {
		const segment = files.fill(1_000, true);
		if (segment !== null) {
			return segment;
		}
	}
}

/** System calls, one of which fails while `isOn` is set. */
class Faulty implements WalSyscalls {
	readonly #call: keyof WalSyscalls;
	readonly #code: string;
	isOn = false;
	calls = 0;

	constructor(call: keyof WalSyscalls, code: string) {
		this.#call = call;
		this.#code = code;
	}

	readonly writeSync = ((...args: Parameters<typeof fs.writeSync>) => this.#or('writeSync', () => fs.writeSync(...args))) as typeof fs.writeSync;
	readonly fdatasyncSync = (descriptor: number): void => this.#or('fdatasyncSync', () => fs.fdatasyncSync(descriptor));
	readonly fdatasync = ((descriptor: number, done: fs.NoParamCallback) => {
		this.calls++;
		const code = this.#code;
		const isRefused = this.isOn && this.#call === 'fdatasync';
		fs.fdatasync(descriptor, (error) => done(isRefused ? Object.assign(new Error(`${code}: injected fault`), { code }) : error));
	}) as typeof fs.fdatasync;
	readonly writev = fs.writev;
	readonly readSync = ((...args: Parameters<typeof fs.readSync>) => this.#or('readSync', () => fs.readSync(...args))) as typeof fs.readSync;

	#or<T>(call: keyof WalSyscalls, work: () => T): T {
		this.calls++;
		if (this.isOn && call === this.#call) {
			throw Object.assign(new Error(`${this.#code}: injected fault`), { code: this.#code });
		}
		return work();
	}
}

test('WAL files: a new segment is zero-filled, has the requested size, and survives reopening', () => {
	const directory = newDirectory();
	const segment = prepared(new WalFiles(directory), 4_500);
	const again = new WalFiles(directory);
	const bytes = new Uint8Array(segment.bytes).fill(1);
	again.read(segment.id, 0, bytes);
	assert.deepEqual([again.list(), bytes.every((byte) => byte === 0)], [[{ id: 1, bytes: 4_500 }], true]);
});

test('WAL files: written bytes are read back after reopening', () => {
	const directory = newDirectory();
	const files = new WalFiles(directory);
	const { id } = prepared(files, 8_192);
	files.write(id, 5_000, Uint8Array.of(1, 2, 3));
	files.fsync(id);
	files.close();
	const bytes = new Uint8Array(5);
	new WalFiles(directory).read(id, 4_999, bytes);
	assert.deepEqual([...bytes], [0, 1, 2, 3, 0]);
});

/** Appends two small records and a larger one, and returns the sizes of the writes. */
function writeSizesOfAppends(): readonly number[] {
	const sizes: number[] = [];
	const writeSync = (descriptor: number, bytes: Uint8Array, from: number, length: number, at: number): number => {
		sizes.push(length);
		return fs.writeSync(descriptor, bytes, from, length, at);
	};
	const system = { ...fs, writeSync: writeSync as typeof fs.writeSync, fdatasyncSync: () => {} };
	const files = new WalFiles(newDirectory(), null, system);
	const { id } = prepared(files, 2 ** 17);
	sizes.length = 0;
	files.write(id, 0, new Uint8Array(100));
	files.write(id, 128, new Uint8Array(100));
	files.write(id, 256, new Uint8Array(5_000));
	files.close();
	return sizes;
}

for (const [bsize, sizes] of [
	[512, [4_096, 4_096, 8_192]],
	[4_096, [4_096, 4_096, 8_192]],
	[65_536, [65_536, 65_536, 65_536]],
	[2 ** 20, [4_096, 4_096, 8_192]],
] as const) {
	test(`WAL files: records are written in blocks of ${sizes[0]} bytes if the file system reports ${bsize}`, (t) => {
		t.mock.method(fs, 'statfsSync', () => ({ bsize }));
		assert.deepEqual(writeSizesOfAppends(), sizes);
	});
}

test('WAL files: records are written in blocks of 4096 bytes if statfs fails', (t) => {
	t.mock.method(fs, 'statfsSync', () => {
		throw Object.assign(new Error('ENOSYS: injected fault'), { code: 'ENOSYS' });
	});
	assert.deepEqual(writeSizesOfAppends(), [4_096, 4_096, 8_192]);
});

test('WAL files: an incomplete segment is deleted on reopening, and never gets its final name', () => {
	const directory = newDirectory();
	const files = new WalFiles(directory);
	prepared(files, 4_096);
	files.prepare(4_096);
	files.fill(1_000, true);
	const again = new WalFiles(directory);
	assert.deepEqual([again.list(), fs.readdirSync(directory)], [[{ id: 1, bytes: 4_096 }], ['segment-1-4096']]);
});

test('WAL files: a file that is shorter than the size in its name is rejected', () => {
	const directory = newDirectory();
	prepared(new WalFiles(directory), 4_096);
	fs.truncateSync(path.join(directory, 'segment-1-4096'), 4_000);
	assert.throws(() => new WalFiles(directory), { reason: 'log_damaged', message: /segment 1: the file size must be 4096 bytes/ });
});

for (const [call, code, reason] of [
	['writeSync', 'ENOSPC', 'disk_full'],
	['writeSync', 'EDQUOT', 'disk_full'],
	['writeSync', 'EIO', 'disk_failed'],
	['fdatasyncSync', 'EIO', 'disk_failed'],
	['fdatasyncSync', 'ENOSPC', 'disk_full'],
] as const) {
	test(`WAL files: ${code} from ${call} is fatal with ${reason}, nothing is retried, and durable entries survive`, () => {
		const directory = newDirectory();
		fs.mkdirSync(directory);
		const system = new Faulty(call, code);
		const log = openWal(directory, 7, null, system);
		log.append([batch({ first: 1, terms: [1] })]);
		system.isOn = true;
		assert.throws(() => log.append([batch({ first: 2, terms: [1] })]), { reason, message: /WAL: (writing|fsync of) segment 1 / });
		system.isOn = false;
		const { calls } = system;
		assert.throws(() => log.append([batch({ first: 2, terms: [1] })]));
		log.close();
		assert.equal(system.calls, calls);
		const again = openWal(directory, 7);
		assert.ok(again.contents().last >= 1);
		again.close();
	});
}

/** An executor that hands each task to the test instead of running it. */
function manualExecutor(): { readonly executor: Executor; next(): Promise<() => void> } {
	const steps: (() => void)[] = [];
	let wake = (): void => {};
	return {
		executor: {
			run: (work) => {
				steps.push(work);
				wake();
			},
		},
		next: async () => {
			while (steps.length === 0) {
				await new Promise<void>((resolve) => {
					wake = resolve;
				});
			}
			return steps.shift() as () => void;
		},
	};
}

/** The first record of a segment is always fsynced inline, whatever its size. */
const FIRST = batch({ first: 1, terms: [1] });
const LARGE = batch({ first: 2, terms: new Array(32).fill(1) });

test('WAL files: a large batch is fsynced in the background, and its callback runs through the executor', async () => {
	const directory = newDirectory();
	fs.mkdirSync(directory);
	const { executor, next } = manualExecutor();
	const log = openWal(directory, 7, executor);
	log.append([FIRST]);
	let isDone = false;
	assert.equal(
		log.append([LARGE], () => {
			isDone = true;
		}),
		false,
	);
	const step = await next();
	assert.equal(isDone, false);
	step();
	assert.equal(isDone, true);
	log.close();
});

for (const [code, reason] of [
	['EIO', 'disk_failed'],
	['ENOSPC', 'disk_full'],
	['EDQUOT', 'disk_full'],
] as const) {
	test(`WAL files: ${code} from a background fsync throws ${reason} through the executor, and blocks writes immediately`, async () => {
		const directory = newDirectory();
		fs.mkdirSync(directory);
		const system = new Faulty('fdatasync', code);
		const { executor, next } = manualExecutor();
		const log = openWal(directory, 7, executor, system);
		log.append([FIRST]);
		system.isOn = true;
		assert.equal(
			log.append([LARGE], () => assert.fail('it was never fsynced')),
			false,
		);
		const step = await next();
		const { calls } = system;
		assert.throws(() => log.append([batch({ first: LARGE.entries.terms.length + 2, terms: [1] })]));
		assert.throws(step, { reason, message: /WAL: fsync of segment 1 / });
		log.close();
		assert.equal(system.calls, calls);
		const again = openWal(directory, 7);
		again.close();
	});
}

test('WAL files: closing and writing are forbidden during a background fsync', async () => {
	const directory = newDirectory();
	const { executor, next } = manualExecutor();
	const files = new WalFiles(directory, executor);
	const { id } = prepared(files, 4_096);
	files.fsyncInBackground(id, () => {});
	assert.throws(() => files.close(), /close during a background fsync/);
	assert.throws(() => files.write(id, 0, Uint8Array.of(1)), /write during a background fsync/);
	(await next())();
	files.close();
});

test('WAL files: ENOSPC while creating a segment is disk_full, and a later start with free space succeeds', () => {
	const directory = newDirectory();
	fs.mkdirSync(directory);
	const system = new Faulty('writeSync', 'ENOSPC');
	system.isOn = true;
	assert.throws(() => openWal(directory, 7, null, system), { reason: 'disk_full', message: /WAL: filling segment 1 / });
	const log = openWal(directory, 7);
	log.append([batch({ first: 1, terms: [1] })]);
	log.close();
});

test('WAL files: a data directory that predates the WAL opens with its entries', () => {
	const directory = newDirectory();
	fs.mkdirSync(directory);
	const old = openLmdbLog(path.join(directory, 'log'));
	old.append([batch({ first: 1, terms: [1, 1, 1], commit: 2 })]);
	old.close();
	const log = openWal(directory, 7);
	log.append([batch({ truncateFrom: 3, first: 3, terms: [2], commit: 2, label: 'new ' })]);
	log.close();
	const again = openWal(directory, 7);
	assert.deepEqual(texts(again.read(1 as Index, 4 as Index, 1_000)), ['1@1', '2@1', 'new 3@2']);
	again.close();
});

/** System calls whose background fsyncs the test completes manually. */
class HeldFsyncs implements WalSyscalls {
	readonly writeSync = fs.writeSync;
	readonly readSync = fs.readSync;
	readonly fdatasyncSync = fs.fdatasyncSync;
	readonly held: ((error: NodeJS.ErrnoException | null) => void)[] = [];
	readonly fdatasync = (_descriptor: number, done: (error: NodeJS.ErrnoException | null) => void): void => void this.held.push(done);
	writev: WalSyscalls['writev'] = (descriptor, parts, at, done) => done(null, fs.writevSync(descriptor, parts, at));
}

test('WAL files: zeros are fsynced in the background, and the segment appears only once all of them are durable', () => {
	const system = new HeldFsyncs();
	const files = new WalFiles(newDirectory(), manualExecutor().executor, system);
	files.prepare(3_000);
	assert.equal(files.fill(1_000, false), null);
	// This request is remembered, and the next fill makes up for it.
	assert.equal(files.fill(1_000, false), null);
	assert.deepEqual([system.held.length, files.list()], [1, []]);
	system.held.pop()?.(null);
	assert.equal(files.fill(1_000, false), null);
	assert.deepEqual([system.held.length, files.list()], [1, []]);
	system.held.pop()?.(null);
	assert.deepEqual(files.fill(1_000, false), { id: 1, bytes: 3_000 });
	files.close();
});

test('WAL files: an awaited fill completes during a background fsync of zeros, and the files can then be closed', () => {
	const directory = newDirectory();
	const system = new HeldFsyncs();
	const files = new WalFiles(directory, manualExecutor().executor, system);
	files.prepare(2_000);
	files.fill(1_000, false);
	while (files.list().length === 0) {
		files.fill(1_000, true);
	}
	files.write(1, 500, Uint8Array.of(7));
	files.fsync(1);
	files.close();
	system.held.pop()?.(null);
	const bytes = new Uint8Array(3);
	new WalFiles(directory).read(1, 499, bytes);
	assert.deepEqual([...bytes], [0, 7, 0]);
});

test('WAL files: a failed background fsync of zeros is fatal, and nothing is written afterwards', async () => {
	const system = new HeldFsyncs();
	const { executor, next } = manualExecutor();
	const files = new WalFiles(newDirectory(), executor, system);
	files.prepare(2_000);
	files.fill(1_000, false);
	system.held.pop()?.(Object.assign(new Error('injected fault'), { code: 'EIO' }));
	assert.throws(await next(), { reason: 'disk_failed' });
	assert.throws(() => files.fill(1_000, false), { reason: 'disk_failed' });
});

test('WAL files: a delayed background write of zeros cannot overwrite a record', () => {
	const system = new HeldFsyncs();
	const { writev } = system;
	const delayed: (() => void)[] = [];
	system.writev = (...args) => delayed.push(() => writev(...args));
	const files = new WalFiles(newDirectory(), manualExecutor().executor, system);
	files.prepare(1_000);
	files.fill(1_000, false);
	assert.deepEqual(files.fill(1_000, true), { id: 1, bytes: 1_000 });
	files.write(1, 500, Uint8Array.of(7));
	delayed.pop()?.();
	system.held.pop()?.(null);
	const bytes = new Uint8Array(1);
	files.read(1, 500, bytes);
	files.close();
	assert.deepEqual([...bytes], [7]);
});

test('WAL files: after a short write of zeros, the remainder is filled next', () => {
	const directory = newDirectory();
	const system = new HeldFsyncs();
	const { writev } = system;
	system.writev = (descriptor, [first = new Uint8Array(0)], at, done) => writev(descriptor, [first.subarray(0, 600)], at, done);
	const files = new WalFiles(directory, manualExecutor().executor, system);
	files.prepare(1_000);
	for (let i = 0; i < 10 && files.fill(1_000, false) === null; i++) {
		system.held.pop()?.(null);
	}
	files.close();
	assert.deepEqual(new WalFiles(directory).list(), [{ id: 1, bytes: 1_000 }]);
});

test('WAL files: ENOSPC during background zero-filling is fatal', async () => {
	const system = new HeldFsyncs();
	system.writev = (_descriptor, _parts, _at, done) => done(Object.assign(new Error('injected fault'), { code: 'ENOSPC' }), 0);
	const { executor, next } = manualExecutor();
	const files = new WalFiles(newDirectory(), executor, system);
	files.prepare(2_000);
	files.fill(1_000, false);
	assert.throws(await next(), { reason: 'disk_full' });
});
