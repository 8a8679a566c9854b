/** Online defragmentation at the level of the store directory. Closing a store does not checkpoint it, so reopening it stands for a crash. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { afterEach, beforeEach, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { EngineCopy } from '../../../../src/base/engine-copy.ts';
import type { AppliedPoint } from '../../../../src/protocol/interfaces/store-environment.ts';
import { StoreCurrent } from '../../../../src/storage/store/current.ts';
import type { StoreDirectory } from '../../../../src/storage/store/directory.ts';
import fc from '../../../support/fast-check.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';
import { digest, HISTORY, key, LATEST, number64, openStore, pointAt, TREES, temporaryDirectory } from '../../../support/storage/store-fixture.ts';

/** Each slice copies one batch. */
const SLICE = { begin: () => {}, isSpent: () => true };
const RECORDS = 4_000;

let base = '';
let store: StoreDirectory;
let writes = 0;

beforeEach(() => {
	base = temporaryDirectory();
	store = openStore(base, { defersCommits: true });
	store.engine.write((view) => {
		for (let i = 0; i < RECORDS; i++) {
			view.put(LATEST, key(`key ${i}`), number64(i));
			view.put(HISTORY, number64(i), new Uint8Array(3_000).fill(i));
		}
	});
	store.checkpointNow(pointAt(1));
	store.engine.write((view) => {
		for (let i = 0; i < RECORDS / 2; i++) {
			view.remove(HISTORY, number64(2 * i));
		}
	});
	store.checkpointNow(pointAt(2));
});
afterEach(() => {
	store.close();
	fs.rmSync(base, { recursive: true, force: true });
});

/** Overwrites, removes and appends, both behind the cursor and ahead of it. */
function write(): void {
	const at = (writes++ * 997) % RECORDS;
	store.engine.write((view) => {
		view.put(LATEST, key(`key ${at}`), number64(writes));
		view.remove(HISTORY, number64(at));
		view.put(HISTORY, number64(RECORDS + writes), number64(at));
	});
}

/** Writes between the slices. Returns the digest that the store had before the last slice. */
async function copyUntilSwitched(): Promise<string> {
	assert.equal(store.beginCopy(), null);
	const former = store.engine;
	for (;;) {
		write();
		const state = store.copySlice(SLICE);
		if (state !== 'copying') {
			assert.equal(state, 'switched');
			return digest(former);
		}
		await nextTurn();
	}
}

const checkpoint = (point: AppliedPoint) => new Promise((resolve) => assert.ok(store.startCheckpoint(point, resolve)));
const retire = () => new Promise<void>((resolve) => store.retireFormer(resolve));
const generations = () => new StoreCurrent(path.join(base, 'store')).list().map(String);
const fileBytes = () => fs.statSync(path.join(store.path, 'data.mdb')).size;

function crash(): void {
	store.close();
	store = openStore(base, { isLogEmpty: false, defersCommits: true });
}

async function snapshotOfStore(point: AppliedPoint): Promise<string> {
	const file = await new Promise<string | null>((resolve) => store.spool(point, resolve));
	return file ?? assert.fail('no snapshot');
}

it('store: defragment: the copy has the writes made during the copying, and the file shrinks', async () => {
	const before = fileBytes();
	const wanted = await copyUntilSwitched();
	await Promise.all([retire(), checkpoint(pointAt(3))]);
	crash();
	assert.deepEqual([digest(store.engine), store.checkpointed, generations()], [wanted, pointAt(3), ['2']]);
	assert.ok(fileBytes() < 0.6 * before, `${before} bytes became ${fileBytes()}`);
});

it('store: defragment: a crash during the copying leaves the last checkpoint, and no copy', () => {
	const wanted = digest(store.engine);
	store.beginCopy();
	store.copySlice(SLICE);
	crash();
	assert.deepEqual([digest(store.engine), generations()], [wanted, ['1']]);
});

it('store: defragment: until the copy is checkpointed, the former generation is kept, reported and recovered', async () => {
	const wanted = digest(store.engine);
	await copyUntilSwitched();
	store.retireFormer(() => assert.fail('retired too early'));
	store.dropOlderGenerations();
	write();
	await new Promise<void>((resolve) => store.startCheckpoint(pointAt(3), assert.fail as never, () => resolve()));
	assert.deepEqual(store.checkpointed, pointAt(2));
	crash();
	assert.deepEqual([digest(store.engine), store.checkpointed], [wanted, pointAt(2)]);
});

it('store: defragment: the first checkpoint of the copy is due at once', async () => {
	await copyUntilSwitched();
	assert.equal(store.isCheckpointDue(true), true);
});

it('store: defragment: a synchronous checkpoint after the switch is what recovery finds', async () => {
	const wanted = await copyUntilSwitched();
	store.checkpointNow(pointAt(3));
	crash();
	assert.deepEqual([digest(store.engine), store.checkpointed], [wanted, pointAt(3)]);
});

it('store: defragment: the former generation stays until its readers have moved', async () => {
	await copyUntilSwitched();
	await checkpoint(pointAt(3));
	const kept = generations();
	await retire();
	assert.deepEqual([kept, generations()], [['1', '2'], ['2']]);
});

it('store: defragment: a snapshot install interrupts the copying', async () => {
	const [wanted, file] = [digest(store.engine), await snapshotOfStore(pointAt(9))];
	store.beginCopy();
	write();
	store.copySlice(SLICE);
	assert.ok(await new Promise((resolve) => store.install(file, pointAt(9), resolve)));
	assert.match(JSON.stringify(store.copySlice(SLICE)), /installing a snapshot/);
	crash();
	assert.equal(digest(store.engine), wanted);
});

it('store: defragment: a snapshot install after the switch takes the place of the copy', async () => {
	const [wanted, file] = [digest(store.engine), await snapshotOfStore(pointAt(9))];
	await copyUntilSwitched();
	await Promise.all([retire(), new Promise((resolve) => store.install(file, pointAt(9), resolve))]);
	crash();
	assert.deepEqual([digest(store.engine), store.checkpointed], [wanted, pointAt(9)]);
});

it('engine copy: the target equals the source after any writes between the steps', async () => {
	const change = fc.record({ tree: fc.nat(TREES.length - 1), at: fc.nat(400), isPut: fc.boolean() });
	const property = fc.property(fc.array(fc.array(change, { maxLength: 20 }), { maxLength: 30 }), (rounds) => {
		const [source, target] = [new MemoryEngine(TREES), new MemoryEngine(TREES)];
		source.write((view) => Array.from({ length: 400 }, (_, i) => view.put(i % 2, number64(i), number64(0))));
		const copy = new EngineCopy({ source, target }, TREES.length);
		for (let round = 0; round < rounds.length || !copy.isComplete; round++) {
			for (const { tree, at, isPut } of rounds[round] ?? []) {
				source.write((view) => (isPut ? view.put(tree, number64(at), number64(round)) : view.remove(tree, number64(at))));
				copy.written(tree, number64(at), 0);
			}
			copy.refresh();
			copy.advance(() => true);
		}
		assert.equal(digest(target), digest(source));
	});
	await fc.assert(property, { numRuns: 100 });
});
