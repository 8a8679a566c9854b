import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { Backlog } from '../../../../src/cli/trial/backlog.ts';
import { ExpectedKeys } from '../../../../src/cli/trial/expected-keys.ts';
import { Replay } from '../../../../src/cli/trial/replay.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';

const SNAPSHOT_REVISION = 5;

function put(key: string, modRevision: number, fields = {}) {
	return {
		key: Buffer.from(key),
		value: Buffer.from(`${key}${modRevision}`),
		lease: 0n,
		createRevision: 2,
		modRevision,
		version: 1,
		isDeletion: false,
		...fields,
	};
}

/** The copy responds to a write only when the test calls the function in `writes`, whose keys are the values. */
async function startReplay(changes) {
	const backlog = new Backlog(makeTempDirectory('backlog'));
	await backlog.fillFrom([changes]);
	const writes = new Map();
	const copy = { write: ([{ request_put }]) => new Promise((respond) => writes.set(String(request_put.value), respond)) };
	const expected = Object.assign(new ExpectedKeys(), { snapshotRevision: SNAPSHOT_REVISION });
	return { replay: new Replay({ backlog, copy, expected }), writes };
}

test('trial: replay: writes after the snapshot run concurrently, except those to one key', async () => {
	const { writes } = await startReplay([put('old', 5), put('a', 6), put('a', 7), put('b', 8)]);
	await nextIteration();
	assert.deepEqual([...writes.keys()], ['a6', 'b8']);
	writes.get('a6')();
	await nextIteration();
	assert.deepEqual([...writes.keys()], ['a6', 'b8', 'a7']);
});

test('trial: replay: the revision stays below the oldest unfinished write', async () => {
	const { replay, writes } = await startReplay([put('a', 6), put('b', 7), put('c', 8)]);
	await nextIteration();
	writes.get('a6')();
	writes.get('c8')();
	await nextIteration();
	assert.equal(replay.revision, 6);
});

test('trial: replay: a gap between the snapshot and the watch is an error', async () => {
	const { replay } = await startReplay([put('a', 7)]);
	await assert.rejects(replay.failure, /lacks revision 6/);
});

test('trial: backlog: changes keep their order when they overflow to files', async () => {
	const directory = makeTempDirectory('backlog');
	const backlog = new Backlog(directory);
	const changes = Array.from({ length: 5 }, (_, i) => put('a', i, { value: Buffer.alloc(3e6, i), lease: -(2n ** 63n) }));
	await backlog.fillFrom(changes.map((change) => [change]));
	assert.equal(readdirSync(directory).length, 2);
	assert.deepEqual([...(await backlog.take()), ...(await backlog.take()), ...(await backlog.take())], changes);
	assert.deepEqual(readdirSync(directory), []);
});

for (const [what, copied, kinds] of [
	['an equal key', [put('a', 4)], []],
	['another key', [put('b', 4)], ['unexpected', 'missing']],
	['another value', [put('a', 4, { value: Buffer.from('x') })], ['different']],
	['another lease', [put('a', 4, { lease: 1n })], ['different']],
	['another version', [put('a', 4, { version: 2 })], ['different']],
	['another create revision', [put('a', 4, { createRevision: 3 })], ['different']],
	['another mod revision', [put('a', 4, { modRevision: 9 })], ['different']],
]) {
	test(`trial: comparison: ${what} gives the differences [${kinds}]`, async () => {
		const expected = new ExpectedKeys();
		expected.apply(put('a', 4));
		expected.snapshotRevision = SNAPSHOT_REVISION;
		const { examples } = await expected.compare([copied], () => {});
		assert.deepEqual(
			examples.map(({ kind }) => kind),
			kinds,
		);
	});
}
