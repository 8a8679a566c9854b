import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { groupMemory, WorkerGroup } from '../../../src/shared/worker-group.ts';

function openPair(t: TestContext): readonly [WorkerGroup, WorkerGroup] {
	const options = { memory: groupMemory(), name: t.name, workers: 2 };
	const pair = [new WorkerGroup({ ...options, worker: 0 }), new WorkerGroup({ ...options, worker: 1 })] as const;
	t.after(() => pair.map((group) => group.close()));
	return pair;
}

test('shared: worker group: a query returns the result of each worker, its own first', async (t) => {
	const [first, second] = openPair(t);
	first.query('times', async (factor: number) => factor, 60_000);
	assert.deepEqual(await second.query('times', (factor: number) => 2 * factor, 60_000)(5), [10, 5]);
});

test('shared: worker group: a worker that is still starting is left out', async (t) => {
	const [first] = openPair(t);
	assert.deepEqual(await first.query('name', () => 'first', 60_000)(), ['first']);
});

test('shared: worker group: a worker that does not reply is left out', async (t) => {
	const [first, second] = openPair(t);
	second.close();
	assert.deepEqual(await first.query('name', () => 'first', 1)(), ['first']);
});

test('shared: worker group: tables of one name are shared, and others are separate', (t) => {
	const [first, second] = openPair(t);
	first.table('tokens').set('k', 7);
	assert.deepEqual([second.table('tokens').get('k'), second.table('passwords').get('k')], [7, null]);
});
