import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecordBatches, STEP_BYTES } from '../../../../src/services/migration/record-batches.ts';
import { MigratingStore, putRecord } from '../../state/migration/store.ts';

/** Adds one revision of half a step per key. */
function batchesOf(store: MigratingStore, keys: string, isDiskShort = false): RecordBatches {
	const batches = new RecordBatches(1, { step: async (step, payload) => store.drive(step, payload), isDiskShort: () => isDiskShort });
	for (const [sub, key] of [...keys].entries()) {
		const record = putRecord(key, 2, sub);
		batches.add({ ...record, kv: { ...record.kv, value: new Uint8Array(STEP_BYTES / 2) } });
	}
	return batches;
}

test('a revision is not proposed until it is complete', async () => {
	assert.equal(await batchesOf(new MigratingStore(), 'a').propose(), false);
});

test('a large revision becomes visible with its last part', async () => {
	const store = new MigratingStore();
	const batches = batchesOf(store, 'abcde');
	batches.complete();
	const visible: number[] = [];
	while (await batches.propose()) {
		visible.push(store.keys().size);
	}
	assert.deepEqual(visible, [0, 0, 5]);
});

test('the parts of an interrupted driver are not applied', async () => {
	const store = new MigratingStore();
	const interrupted = batchesOf(store, 'abcde');
	assert.ok((await interrupted.propose()) && (await interrupted.propose()));
	const batches = batchesOf(store, 'xyz');
	batches.complete();
	while (await batches.propose()) {}
	assert.deepEqual([...store.keys().keys()], ['x', 'y', 'z']);
});

test('nothing is proposed while the disk is short', async () => {
	await assert.rejects(batchesOf(new MigratingStore(), 'abc', true).propose(), /short of disk space/);
});

test('a revision of many small records is proposed in one step', async () => {
	const store = new MigratingStore();
	const batches = batchesOf(store, '');
	for (let sub = 0; sub < 10_000; sub++) {
		batches.add(putRecord(`k${sub}`, 2, sub));
	}
	batches.complete();
	await batches.propose();
	assert.equal(store.keys().size, 10_000);
});
