/** A process that opens a store for reading must not disturb its writer. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { openLmdbEngine } from '../../../../src/storage/lmdb/engine.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';
import { run } from '../../../support/processes/run.ts';

const OPENINGS = 1_000;
const KEY = Buffer.from('count');

test('lmdb: no commit is lost while another process opens the environment', async (t) => {
	const path = makeTempDirectory('lmdb');
	const engine = openLmdbEngine({ path, trees: ['counter'], mapBytes: 2 ** 30, mode: 'checkpointed' });
	t.after(() => engine.close());
	let reader = null;
	void run(process.execPath, [join(import.meta.dirname, 'reopening-reader.ts'), path, String(OPENINGS)]).then((result) => {
		reader = result;
	});
	for (let count = 0; reader === null; count++) {
		engine.write((view) => {
			assert.equal(Number(Buffer.from(view.get(0, KEY) ?? '0').toString()), count);
			view.put(0, KEY, Buffer.from(String(count + 1)));
		});
		await nextIteration();
	}
	assert.equal(reader.code, 0, reader.stderr);
});
