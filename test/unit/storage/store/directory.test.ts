// Needs: linux
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { afterEach, beforeEach, it } from 'node:test';
import { crc32 } from 'node:zlib';
import { FatalError } from '../../../../src/base/exit-codes.ts';
import type { AppliedPoint } from '../../../../src/protocol/interfaces/store-environment.ts';
import type { StoreDirectory, StoreDirectoryOptions } from '../../../../src/storage/store/directory.ts';
import { eventually } from '../../../support/eventually.ts';
import { digest, HISTORY, key, LATEST, openStore, pointAt, TestClock, temporaryDirectory } from '../../../support/storage/store-fixture.ts';

let base = '';
const opened: StoreDirectory[] = [];

beforeEach(() => {
	base = temporaryDirectory();
});
afterEach(() => {
	for (const store of opened.splice(0)) {
		store.close();
	}
	fs.rmSync(base, { recursive: true, force: true });
});

function open(changes: Partial<StoreDirectoryOptions> = {}, clock = new TestClock()): StoreDirectory {
	const store = openStore(base, changes, clock);
	opened.push(store);
	return store;
}

function close(store: StoreDirectory): void {
	opened.splice(opened.indexOf(store), 1);
	store.close();
}

function put(store: StoreDirectory, name: string, bytes = 8): void {
	store.engine.write((view) => view.put(LATEST, key(name), new Uint8Array(bytes).fill(name.length)));
}

function checkpoint(store: StoreDirectory, point: AppliedPoint): Promise<AppliedPoint> {
	return new Promise((resolve) => assert.ok(store.startCheckpoint(point, resolve)));
}

const refusedAs =
	(reason: string, message: RegExp) =>
	(error: unknown): boolean =>
		error instanceof FatalError && error.reason === reason && message.test(error.message);

it('store: opening: a new store is empty, checkpointed at 0, and named by CURRENT', () => {
	const store = open();
	assert.deepEqual([store.generation, store.checkpointed], [1, pointAt(0, 0)]);
	assert.equal(fs.readFileSync(path.join(base, 'store', 'CURRENT'), 'utf8'), '1\n');
	assert.ok(fs.existsSync(path.join(store.path, 'checkpoint')));
});

it('store: opening: starts from the last checkpoint, not from the last commit', () => {
	const first = open();
	put(first, 'a');
	first.checkpointNow(pointAt(7, 3));
	const kept = digest(first.engine);
	put(first, 'b');
	close(first);
	const second = open({ isLogEmpty: false });
	assert.deepEqual([digest(second.engine), second.checkpointed], [kept, pointAt(7, 3)]);
});

it('store: opening: repeated opens without a checkpoint give the same state', () => {
	let store = open();
	put(store, 'a', 10_000);
	store.checkpointNow(pointAt(1));
	const kept = digest(store.engine);
	const seen: string[] = [];
	for (let round = 0; round < 5; round++) {
		close(store);
		store = open();
		seen.push(digest(store.engine));
		for (let i = 0; i < 50; i++) {
			put(store, `round ${round} ${i}`, 5_000);
		}
	}
	assert.deepEqual(seen, [kept, kept, kept, kept, kept]);
});

it('store: opening: a tree that a later version adds is empty', () => {
	const first = open({ trees: ['latest'] });
	put(first, 'a');
	first.checkpointNow(pointAt(1));
	close(first);
	const second = open();
	const found = second.engine.read((view) => [view.get(LATEST, key('a'))?.length, view.get(HISTORY, key('a'))]);
	assert.deepEqual(found, [8, null]);
});

it('store: opening: fails without CURRENT, unless the log is empty too', () => {
	close(open());
	fs.rmSync(path.join(base, 'store', 'CURRENT'));
	assert.throws(() => open({ isLogEmpty: false }), refusedAs('store_damaged', /log is not empty.*CURRENT/));
	assert.equal(open({ isLogEmpty: true }).generation, 1);
});

it('store: opening: fails without a checkpoint file, unless the log is empty too', () => {
	const store = open();
	close(store);
	fs.rmSync(path.join(store.path, 'checkpoint'));
	assert.throws(() => open({ isLogEmpty: false }), refusedAs('store_damaged', /log is not empty/));
	assert.equal(open({ isLogEmpty: true }).checkpointed.index, 0);
});

it('store: opening: fails without the data file', () => {
	const store = open();
	close(store);
	fs.rmSync(path.join(store.path, 'data.mdb'));
	assert.throws(() => open(), refusedAs('store_damaged', /no data.mdb/));
});

it('store: opening: one corrupt copy in the checkpoint file is tolerated, two are not', () => {
	const store = open();
	put(store, 'a');
	store.checkpointNow(pointAt(5));
	close(store);
	const file = path.join(store.path, 'checkpoint');
	flip(file, 100);
	const second = open();
	assert.equal(second.checkpointed.index, 5);
	close(second);
	flip(file, 8_192 + 100);
	assert.throws(() => open(), refusedAs('store_damaged', /checksum mismatch in both copies/));
});

function flip(file: string, at: number): void {
	const bytes = fs.readFileSync(file);
	bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
	fs.writeFileSync(file, bytes);
}

it('store: opening: an unknown LMDB format is rejected, and nothing is modified', () => {
	const store = open();
	close(store);
	const file = path.join(store.path, 'checkpoint');
	const bytes = fs.readFileSync(file);
	for (const copy of [bytes.subarray(0, 8_192), bytes.subarray(8_192)]) {
		copy.writeUInt32LE(3, 64 + 28);
		copy.writeUInt32LE(crc32(copy.subarray(0, 8_188)), 8_188);
	}
	fs.writeFileSync(file, bytes);
	const data = fs.readFileSync(path.join(store.path, 'data.mdb'));
	assert.throws(() => open(), refusedAs('data_dir_unusable', /LMDB format 3/));
	assert.ok(data.equals(fs.readFileSync(path.join(store.path, 'data.mdb'))));
});

it('store: opening: an invalid generation number in CURRENT is rejected', () => {
	close(open());
	fs.writeFileSync(path.join(base, 'store', 'CURRENT'), '../1\n');
	assert.throws(() => open(), refusedAs('store_damaged', /does not name a generation/));
});

it('store: opening: leftover generations, temporary files and spools are removed', () => {
	close(open());
	const left = ['store/2/data.mdb', 'store/CURRENT.1-1.tmp', 'store/1/checkpoint.1-2.tmp', 'spool/3-1-1.spool'].map((name) => path.join(base, name));
	for (const file of left) {
		fs.mkdirSync(path.dirname(file), { recursive: true });
		fs.writeFileSync(file, 'x');
	}
	open();
	assert.deepEqual(left.filter(fs.existsSync), []);
	assert.ok(!fs.existsSync(path.join(base, 'store', '2')));
});

it('store: checkpoint: a background checkpoint contains what was committed when it started', async () => {
	const store = open();
	put(store, 'a');
	const kept = digest(store.engine);
	const done = checkpoint(store, pointAt(1));
	put(store, 'b');
	assert.deepEqual([store.checkpointed.index, (await done).index, store.checkpointed.index], [0, 1, 1]);
	close(store);
	assert.equal(digest(open().engine), kept);
});

it('store: checkpoint: only one runs at a time, and none if nothing was committed', async () => {
	const store = open();
	const nothing = store.startCheckpoint(pointAt(1), () => assert.fail('no checkpoint was started'));
	put(store, 'a');
	const first = checkpoint(store, pointAt(1));
	put(store, 'b');
	const second = store.startCheckpoint(pointAt(2), () => assert.fail('no checkpoint was started'));
	await first;
	assert.deepEqual([nothing, second], [false, false]);
	assert.equal((await checkpoint(store, pointAt(2))).index, 2);
});

it('store: checkpoint: a synchronous checkpoint supersedes one that is being fsynced', async () => {
	const store = open();
	put(store, 'a');
	const first = checkpoint(store, pointAt(1));
	put(store, 'b');
	store.checkpointNow(pointAt(2));
	const kept = digest(store.engine);
	assert.equal((await first).index, 2);
	put(store, 'c');
	close(store);
	const second = open();
	assert.deepEqual([digest(second.engine), second.checkpointed.index], [kept, 2]);
});

it('store: checkpoint: a store that is closed during a checkpoint reopens at the previous one', async () => {
	const store = open();
	put(store, 'a');
	store.checkpointNow(pointAt(1));
	const kept = digest(store.engine);
	put(store, 'b');
	store.startCheckpoint(pointAt(2), () => assert.fail('a closed store must not call back'));
	close(store);
	const second = open();
	assert.deepEqual([digest(second.engine), second.checkpointed.index], [kept, 1]);
	await new Promise((resolve) => setImmediate(resolve));
});

it('store: checkpoint: is due one second after the last one started, if something was committed', () => {
	const clock = new TestClock();
	const store = open({}, clock);
	clock.milliseconds = 5_000;
	const idle = store.isCheckpointDue();
	put(store, 'a');
	const written = store.isCheckpointDue();
	store.checkpointNow(pointAt(1));
	put(store, 'b');
	clock.milliseconds = 5_999;
	const early = store.isCheckpointDue();
	clock.milliseconds = 6_000;
	assert.deepEqual([idle, written, early, store.isCheckpointDue()], [false, true, false, true]);
});

it('store: checkpoint: with deferred commits, it is due after 4 MB and 150 ms', () => {
	const clock = new TestClock();
	const store = open({ defersCommits: true }, clock);
	put(store, 'a', 5 * 2 ** 20);
	const isDue = [149, 150].map((milliseconds) => {
		clock.milliseconds = milliseconds;
		return store.isCheckpointDue();
	});
	assert.deepEqual(isDue, [false, true]);
});

it('store: checkpoint: is due after 4 MB but not within 40 ms of the last, and writes must wait 256 MB past a running one', async () => {
	const clock = new TestClock();
	const store = open({}, clock);
	const write = (megabytes: number): void => {
		for (let i = 0; i < megabytes; i++) {
			store.engine.write((view) => view.put(HISTORY, key(`x${i % 4}`), new Uint8Array(2 ** 20)));
		}
	};
	clock.milliseconds = 40;
	write(3);
	const before = store.isCheckpointDue();
	write(2);
	clock.milliseconds = 39;
	const tooSoon = store.isCheckpointDue();
	clock.milliseconds = 40;
	const due = store.isCheckpointDue();
	const waitsWithout = store.mustWait;
	const running = checkpoint(store, pointAt(1));
	const waitsAtOnce = store.mustWait;
	write(260);
	const waits = store.mustWait;
	await running;
	assert.deepEqual([before, tooSoon, due, waitsWithout, waitsAtOnce, waits, store.mustWait], [false, false, true, false, false, true, false]);
});

it('store: checkpoint: the replaced file is not kept open', async () => {
	const store = open();
	put(store, 'a');
	await checkpoint(store, pointAt(1));
	// The descriptor used for the listing itself is closed by the time it is checked.
	const targetOf = (name: string): string => (fs.existsSync(`/proc/self/fd/${name}`) ? fs.readlinkSync(`/proc/self/fd/${name}`) : '');
	const isClosed = (): boolean => !fs.readdirSync('/proc/self/fd').some((name) => targetOf(name).includes(path.join(store.path, 'checkpoint')));
	await eventually(isClosed, { what: 'the old side file to be closed' });
});

/** Starts a checkpoint, and resolves once its data is fsynced. `proceed` lets the checkpoint finish. */
function checkpointAtGate(store: StoreDirectory, point: AppliedPoint): Promise<{ readonly proceed: () => Promise<AppliedPoint> }> {
	return new Promise((reached) => {
		const done: Promise<AppliedPoint> = new Promise((resolve) => {
			store.startCheckpoint(point, resolve, (proceed) => reached({ proceed: () => Promise.resolve(proceed()).then(() => done) }));
		});
	});
}

it('store: checkpoint gate: a checkpoint takes effect once it may proceed, without the writes made meanwhile', async () => {
	const store = open();
	put(store, 'a');
	const kept = digest(store.engine);
	const { proceed } = await checkpointAtGate(store, pointAt(5));
	put(store, 'b');
	assert.deepEqual([store.checkpointed, await proceed()], [pointAt(0, 0), pointAt(5)]);
	close(store);
	assert.equal(digest(open().engine), kept);
});

it('store: checkpoint gate: a store that stops while a checkpoint waits reopens at the previous one', async () => {
	const store = open();
	put(store, 'a');
	store.checkpointNow(pointAt(1));
	const kept = digest(store.engine);
	put(store, 'b');
	await checkpointAtGate(store, pointAt(2));
	for (let i = 0; i < 50; i++) {
		put(store, 'a', 5_000);
	}
	close(store);
	const reopened = open();
	assert.deepEqual([reopened.checkpointed, digest(reopened.engine)], [pointAt(1), kept]);
});

it('store: checkpoint gate: a waiting checkpoint does not replace a later synchronous one', async () => {
	const store = open();
	put(store, 'a');
	const { proceed } = await checkpointAtGate(store, pointAt(1));
	put(store, 'b');
	store.checkpointNow(pointAt(2));
	await proceed();
	close(store);
	assert.deepEqual(open().checkpointed, pointAt(2));
});

it('store: opening: a new generation rejects a symlink as its data file, whose target root would give away', (t) => {
	const target = path.join(base, 'target');
	fs.writeFileSync(target, '');
	const { mkdirSync } = fs;
	t.mock.method(fs, 'mkdirSync', (directory: string, options: fs.MakeDirectoryOptions) => {
		mkdirSync(directory, options);
		fs.symlinkSync(target, path.join(directory, 'data.mdb'));
	});
	assert.throws(() => open(), /EEXIST.*open/);
});
