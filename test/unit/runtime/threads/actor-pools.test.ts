import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { startStaggered } from '../../../../src/runtime/threads/actor-pools.ts';
import { ThreadHandle } from '../../../../src/runtime/threads/thread-handle.ts';

for (const outcome of ['resolve', 'reject']) {
	test(`thread queue: one more thread starts when the loading of another ends with ${outcome}`, async () => {
		const started = [];
		const open = () => {
			started.push(Promise.withResolvers());
			return started.at(-1).promise;
		};
		startStaggered([open, open, open, open], 2);
		const before = started.length;
		started[1][outcome]();
		await setImmediate();
		assert.deepEqual([before, started.length], [2, 3]);
	});
}

/** A handle on a thread that replies to every request. The test decides when the thread has loaded. */
function loadingThread(t) {
	const seen = [];
	const run = ({ control }) => {
		seen.push('run');
		return new Promise((end) =>
			control.on('message', ({ id, request }) => (request.kind === 'end' ? end() : control.postMessage({ kind: 'done', id }))),
		);
	};
	const pool = Object.assign(new EventEmitter(), { run, close: async () => {}, destroy: async () => {} });
	const { promise, resolve } = Promise.withResolvers();
	const handle = new ThreadHandle({ ports: [] }, promise, { died: ({ message }) => seen.push(message) });
	t.after(() => handle.end());
	const load = () => {
		resolve(pool);
		return setImmediate();
	};
	return { handle, pool, seen, load };
}

test('thread queue: a request for a queued thread is handled once that thread has loaded', async (t) => {
	const { handle, load } = loadingThread(t);
	const reply = handle.request({ kind: 'measure' });
	await load();
	assert.equal((await reply).kind, 'done');
});

test('thread queue: the error of a thread that was queued is reported', async (t) => {
	const { pool, seen, load } = loadingThread(t);
	await load();
	pool.emit('error', 'crashed');
	assert.deepEqual(seen, ['run', 'crashed']);
});

test('thread queue: a thread that is terminated while it is queued never runs its actors', async (t) => {
	const { handle, seen, load } = loadingThread(t);
	await handle.terminate();
	await load();
	assert.deepEqual(seen, []);
});
