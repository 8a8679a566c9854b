import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { SharedTable, TABLE_BYTES } from '../../../src/shared/table.ts';

test('shared: table: similar keys keep their own values', () => {
	const table = new SharedTable();
	const keys = Array.from({ length: 16_384 }, (_, i) => `10.0.${i >> 8}.${i & 255}`);
	for (const [i, key] of keys.entries()) {
		table.set(key, i);
	}
	const wrong = keys.filter((key, i) => table.get(key) !== i);
	assert.deepEqual([wrong, table.get('10.1.0.0')], [[], null]);
});

test('shared: table: a full table evicts its smallest values', () => {
	const table = new SharedTable();
	table.set('large', 1e9);
	for (let i = 0; i < 200_000; i++) {
		table.set(`k${i}`, i);
	}
	assert.deepEqual([table.get('k0'), table.get('k199999'), table.get('large')], [null, 199_999, 1e9]);
});

test('shared: table: a count does not fall below zero', () => {
	const table = new SharedTable();
	assert.deepEqual([table.add('k', 1), table.add('k', -2), table.add('k', 1)], [1, 0, 1]);
});

test('shared: table: threads that add at the same time lose no update', async () => {
	const memory = new SharedArrayBuffer(TABLE_BYTES);
	const source = `import(${JSON.stringify(import.meta.resolve('../../../src/shared/table.ts'))}).then(({ SharedTable }) => {
		const table = new SharedTable(require('node:worker_threads').workerData);
		for (let i = 0; i < 300000; i++) table.add('k', 1);
	});`;
	await Promise.all([1, 2].map(() => once(new Worker(source, { eval: true, workerData: memory, execArgv: [] }), 'exit')));
	assert.equal(new SharedTable(memory).get('k'), 600_000);
});
