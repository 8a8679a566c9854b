// Needs: linux
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, afterEach, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { storeMapBytes } from '../../../../src/base/limits.ts';
import { type LmdbEngine, openLmdbEngine, openLmdbReader } from '../../../../src/storage/lmdb/engine.ts';
import { engineConformance } from '../../../support/storage/engine-conformance.ts';

const base = fs.mkdtempSync(path.join(os.tmpdir(), 'quorate-engine-'));
const opened: LmdbEngine[] = [];
let directories = 0;

function openEngine(directory = path.join(base, `${++directories}.x`)): LmdbEngine {
	const engine = openLmdbEngine({ path: directory, trees: ['one', 'two'], mode: 'checkpointed', mapBytes: 2 ** 28 });
	opened.push(engine);
	return engine;
}

afterEach(() => {
	for (const engine of opened.splice(0)) {
		engine.close();
	}
});
after(() => fs.rmSync(base, { recursive: true, force: true }));

const key = (n: number): Uint8Array => Uint8Array.of(n >> 8, n & 255);

engineConformance('lmdb', () => {
	// The model test opens one engine per run. Close the previous one, so that they are not all mapped at once.
	for (const engine of opened.splice(0)) {
		engine.close();
	}
	return openEngine();
});

it('lmdb: synced: writes survive closing and reopening', () => {
	const directory = path.join(base, 'synced');
	const options = { path: directory, trees: ['one'], mode: 'synced', mapBytes: 2 ** 26 } as const;
	const first = openLmdbEngine(options);
	first.write((view) => view.put(0, key(1), key(2)));
	first.close();
	const second = openLmdbEngine(options);
	const got = second.read((view) => view.get(0, key(1)));
	second.close();
	assert.deepEqual([...(got ?? [])], [0, 2]);
});

it('lmdb: put: later puts do not modify the bytes of an earlier key', () => {
	const frame = Buffer.from([0, 1, 0, 2]);
	openEngine().write((view) => {
		view.put(0, frame.subarray(0, 2), key(1));
		view.put(0, frame.subarray(2, 4), key(2));
		view.put(0, key(3), key(3));
	});
	assert.deepEqual([...frame], [0, 1, 0, 2]);
});

it('lmdb: get: a write transaction finds the greatest key, and none after it', () => {
	const found = openEngine().write((view) => {
		view.put(0, key(5), key(5));
		view.put(0, key(7), key(7));
		view.remove(0, key(7));
		return [5, 6, 7, 8].map((n) => view.get(0, key(n))?.[1] ?? null);
	});
	assert.deepEqual(found, [5, null, null, null]);
});

it('lmdb: put: after reopening, keys below and above the existing ones are stored in order', () => {
	const directory = path.join(base, 'reopened');
	openEngine(directory).write((view) => view.put(0, key(5), key(5)));
	opened.pop()?.close();
	const found: number[] = [];
	openEngine(directory).write((view) => {
		for (const n of [3, 7, 6, 4, 8]) {
			view.put(0, key(n), key(n));
		}
		view.scan(0, key(0), null, (each) => found.push(each[1] as number) > 0);
	});
	assert.deepEqual(found, [3, 4, 5, 6, 7, 8]);
});

it('lmdb: scan: a record of any size stays intact while the visitor reads others', () => {
	const engine = openEngine();
	const sizes = [0, 1, 40, 1_900, 5_000, 40_000, 3_000_000];
	engine.write((view) => {
		for (const [n, size] of sizes.entries()) {
			view.put(0, key(n), new Uint8Array(size).fill(n + 1));
			view.put(1, key(n), new Uint8Array(size).fill(99));
		}
	});
	const found: [number, number, boolean][] = [];
	engine.read((view) =>
		view.scan(0, key(0), null, (at, value) => {
			view.get(1, at);
			view.scan(1, key(0), null, () => true);
			const n = at[1] as number;
			return found.push([n, value.length, value.every((byte) => byte === n + 1)]) > 0;
		}),
	);
	assert.deepEqual(
		found,
		sizes.map((size, n) => [n, size, true]),
	);
});

it('lmdb: skim: returns the same records as a scan in reused memory, and does not affect nested reads', () => {
	const engine = openEngine();
	const sizes = [3, 3, 0, 9_000, 9_000, 70_000, 2, 2];
	engine.write((view) => {
		for (const [n, size] of sizes.entries()) {
			view.put(0, key(n), new Uint8Array(size).fill(n + 1));
		}
	});
	const whole = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');
	const scanned: string[] = [];
	const skimmed: string[] = [];
	const inner: Uint8Array[] = [];
	const views = new Set<Uint8Array>();
	engine.read((view) => {
		view.scan(0, key(0), null, (at, value) => scanned.push(`${whole(at)} ${whole(value)}`) > 0);
		view.skim?.(0, key(0), null, (at, value) => {
			views.add(value);
			view.skim?.(0, key(5), null, () => true);
			view.scan(0, key(1), key(2), (_, each) => inner.push(each) > 0);
			return skimmed.push(`${whole(at)} ${whole(value)}`) > 0;
		});
	});
	assert.deepEqual(skimmed, scanned);
	assert.ok(views.size < sizes.length);
	assert.ok(inner.length === sizes.length && inner.every((each) => whole(each) === '\u0002'.repeat(3)));
});

it('lmdb: synced: the directory is fsynced after the files are created', (t) => {
	const directory = path.join(base, 'flushed');
	const steps: string[] = [];
	const fsync = fs.fsyncSync;
	t.mock.method(fs, 'fsyncSync', (descriptor: number) => {
		steps.push(`${fs.readlinkSync(`/proc/self/fd/${descriptor}`)} ${fs.readdirSync(directory).includes('data.mdb')}`);
		fsync(descriptor);
	});
	openLmdbEngine({ path: directory, trees: ['one'], mode: 'synced', mapBytes: 2 ** 28 }).close();
	assert.deepEqual(steps, [`${fs.realpathSync(directory)} true`]);
});

it('lmdb: failure: a commit that the disk rejects is disk_failed, and no later write is attempted', { skip: process.platform === 'win32' }, () => {
	const script = fileURLToPath(new URL('../../../support/storage/engine-disk-limit.ts', import.meta.url));
	// Blocks are 512 or 1,024 bytes, so files are limited to at most 4 MiB.
	const command = `ulimit -f 4096; exec "${process.execPath}" "${script}" "${path.join(base, 'limited')}"`;
	const result = spawnSync('sh', ['-c', command], { encoding: 'utf8' });
	assert.equal(result.stdout.trim(), 'disk_failed after some writes; disk_failed after no writes', result.stderr);
});

it('lmdb: pins: a reader holds its transaction id until it is released', () => {
	const engine = openEngine();
	engine.write((view) => view.put(0, key(1), key(1)));
	const at = newestTransaction(engine);
	const pin = engine.pin();
	engine.write((view) => view.put(0, key(2), key(2)));
	engine.read((view) => view.get(0, key(2)));
	const held = engine.hasReaderAt(at);
	pin.release();
	assert.deepEqual([held, engine.hasReaderAt(at)], [true, false]);
});

/** The transaction id in the newer meta page, read from the file itself. */
function newestTransaction(engine: LmdbEngine): number {
	const file = fs.readFileSync(path.join(engine.path, 'data.mdb'));
	return Math.max(Number(file.readBigUInt64LE(152)), Number(file.readBigUInt64LE(4096 + 152)));
}

it('lmdb: dirtied: appends count by size, other puts by page', () => {
	const engine = openEngine();
	engine.write((view) => {
		for (let n = 0; n < 100; n++) {
			view.put(0, key(n), new Uint8Array(90));
		}
	});
	const appended = engine.takeDirtied();
	engine.write((view) => {
		for (let n = 0; n < 100; n++) {
			view.put(0, key(99 - n), new Uint8Array(90));
		}
	});
	const scattered = engine.takeDirtied();
	assert.ok(appended < 100 * 1_024 && scattered >= 100 * 4_096, `${appended} ${scattered}`);
	assert.equal(engine.takeDirtied(), 0);
});

it('lmdb: dirtied: each commit adds its fixed pages', () => {
	const engine = openEngine();
	const write = (commits: number): number => {
		for (let n = 0; n < commits; n++) {
			engine.write((view) => view.put(0, key(1), new Uint8Array(90)));
		}
		return engine.takeDirtied();
	};
	write(1);
	const one = write(1);
	assert.equal(write(50), 50 * one);
});

it('lmdb: readers: a reader on the same thread sees each commit in its next read', () => {
	const engine = openEngine();
	const reader = openLmdbReader({ path: engine.path, trees: ['one', 'two'], mapBytes: 2 ** 28 });
	const seen: number[] = [];
	for (let n = 1; n <= 3; n++) {
		engine.write((view) => view.put(1, key(7), key(n)));
		seen.push(reader.read((view) => view.get(1, key(7))?.[1] ?? 0));
	}
	reader.close();
	assert.deepEqual(seen, [1, 2, 3]);
});

it('lmdb: readers: several threads see each commit in their next read, and closing them does not affect the writer', async () => {
	const engine = openEngine();
	const script = new URL('../../../support/storage/engine-reader-thread.ts', import.meta.url);
	const workers = [0, 1, 2].map(() => new Worker(script, { workerData: { path: engine.path, mapBytes: 2 ** 28 } }));
	const next = (worker: Worker): Promise<number> => new Promise((resolve) => worker.once('message', resolve));
	await Promise.all(workers.map(next));
	const seen: number[][] = [];
	for (let n = 1; n <= 20; n++) {
		engine.write((view) => view.put(0, key(7), key(n)));
		const responses = workers.map(next);
		for (const worker of workers) {
			worker.postMessage('read');
		}
		seen.push(await Promise.all(responses));
	}
	const ended = workers.map((worker) => new Promise((resolve) => worker.once('exit', resolve)));
	for (const worker of workers) {
		worker.postMessage('close');
	}
	const codes = await Promise.all(ended);
	engine.write((view) => view.put(0, key(7), key(21)));
	assert.deepEqual(
		seen,
		Array.from({ length: 20 }, (_unused, i) => [i + 1, i + 1, i + 1]),
	);
	assert.deepEqual(codes, [0, 0, 0]);
	assert.equal(
		engine.read((view) => view.get(0, key(7))?.[1]),
		21,
	);
});

it('lmdb: two stores with the largest quota fit into one process', () => {
	for (const name of ['large', 'larger']) {
		const engine = openLmdbEngine({ path: path.join(base, name), trees: ['one'], mode: 'checkpointed', mapBytes: storeMapBytes(2 ** 48) });
		opened.push(engine);
		engine.write((view) => view.put(0, key(1), key(2)));
	}
});

it('lmdb: keys of every length are read back with their values', () => {
	const engine = openEngine();
	const records = Array.from({ length: 1_900 }, (_, i) => ({
		key: new Uint8Array(i + 1).fill(i),
		value: new Uint8Array([0, 1, 2_047, 2_048, 2_049][i % 5] ?? 0).fill(i + 1),
	}));
	engine.write((view) => records.map((each) => view.put(0, each.key, each.value)));
	assert.deepEqual(
		engine.read((view) => records.map((each) => ({ key: each.key, value: view.get(0, each.key) }))),
		records,
	);
});

it('lmdb: synced: where O_DSYNC is not enough, the file is fsynced after each commit, and a failed fsync is fatal', (t) => {
	const engine = openLmdbEngine({ path: path.join(base, 'meta'), trees: ['one'], mode: 'synced', mapBytes: 2 ** 28, fsyncsMetaPage: true });
	opened.push(engine);
	t.mock.method(fs, 'fsyncSync', () => {
		throw Object.assign(new Error('EIO'), { code: 'EIO' });
	});
	assert.throws(() => engine.write((view) => view.put(0, key(1), key(2))), { reason: 'disk_failed' });
});
