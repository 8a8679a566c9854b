import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WorkerGroup } from '../../../../src/runtime/shared-limits/worker-group.ts';
import { openWorkerPair } from '../../../support/fakes/worker-pair.ts';

test('shared: worker group: a query returns the result of each worker, its own first', async () => {
	const [first, second] = openWorkerPair();
	first.query('times', async (factor: number) => factor, 60_000);
	assert.deepEqual(await second.query('times', (factor: number) => 2 * factor, 60_000)(5), [10, 5]);
});

test('shared: worker group: a worker that is still starting is left out', async () => {
	const [first] = openWorkerPair();
	assert.deepEqual(await first.query('name', () => 'first', 60_000)(), ['first']);
});

test('shared: worker group: a worker that does not reply is left out', async () => {
	const [first, second] = openWorkerPair();
	second.close();
	assert.deepEqual(await first.query('name', () => 'first', 1)(), ['first']);
});

test('shared: worker group: a count is the sum over the workers, as soon as it is read', () => {
	const [first, second] = openWorkerPair().map((group) => group.counts('open'));
	first?.add('k', 2);
	second?.add('k', 1);
	first?.add('k', -1);
	assert.deepEqual([first?.get('k'), second?.get('k'), second?.get('other')], [2, 2, 0]);
});

test('shared: worker group: a time advances by what each worker adds', () => {
	const [first, second] = openWorkerPair().map((group) => group.times('next', 8));
	first?.advance('k', 10, 1);
	second?.advance('k', 10, 1);
	assert.deepEqual([first?.get('k'), second?.get('k')], [12, 12]);
});

test('shared: worker group: a full map of times evicts the least recently updated key', () => {
	const times = new WorkerGroup().times('next', 2);
	for (const key of ['a', 'b', 'a', 'c']) {
		times.advance(key, 1);
	}
	assert.deepEqual([times.get('a'), times.get('b'), times.get('c')], [1, null, 1]);
});
