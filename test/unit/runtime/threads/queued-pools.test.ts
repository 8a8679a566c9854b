import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { openQueued } from '../../../../src/runtime/threads/queued-pools.ts';

/** Four threads, of which two may load at a time. The test decides when each has loaded. */
function fourThreads() {
	const started = [];
	const open = () => {
		const { promise, resolve, reject } = Promise.withResolvers();
		const pool = Object.assign(new EventEmitter(), { run: async (task) => `ran ${task}`, close: async () => {}, destroy: async () => {} });
		started.push({ pool, resolve, reject });
		return { pool, loaded: promise };
	};
	return { started, pools: openQueued([open, open, open, open], 2) };
}

for (const outcome of ['resolve', 'reject']) {
	test(`thread queue: one more thread starts when the loading of another ends with ${outcome}`, async () => {
		const { started } = fourThreads();
		const before = started.length;
		started[1][outcome]();
		await setImmediate();
		assert.deepEqual([before, started.length], [2, 3]);
	});
}

test('thread queue: a task for a queued thread runs once that thread has loaded', async () => {
	const { started, pools } = fourThreads();
	const result = pools[2].run('early');
	started[0].resolve();
	await setImmediate();
	started[2].resolve();
	assert.equal(await result, 'ran early');
});

test('thread queue: a listener gets the errors of a thread that was running or still queued', async () => {
	const { started, pools } = fourThreads();
	const errors = [];
	for (const pool of pools) {
		pool.on('error', (error) => errors.push(error));
	}
	started[0].resolve();
	await setImmediate();
	started[0].pool.emit('error', 'running');
	started[2].pool.emit('error', 'queued');
	assert.deepEqual(errors, ['running', 'queued']);
});

test('thread queue: a pool that is closed or destroyed while it is queued never starts a thread', async () => {
	const { started, pools } = fourThreads();
	await Promise.all([pools[2].close(), pools[3].destroy()]);
	started[0].resolve();
	await setImmediate();
	assert.equal(started.length, 2);
});
