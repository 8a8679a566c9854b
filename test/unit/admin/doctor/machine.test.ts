// Needs: linux
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { machineFacts } from '../../../../src/services/member-facts/machine.ts';
import { openLmdbEngine } from '../../../../src/storage/lmdb/engine.ts';
import { makeTempDirectory, removeTempDirectory } from '../../../support/cleanup.ts';

const directory = makeTempDirectory('machine-facts');
after(() => removeTempDirectory(directory));

test('doctor: machine: memory-mapped pages of the store do not count as used memory', () => {
	const engine = openLmdbEngine({ path: directory, trees: ['a'], mode: 'checkpointed', mapBytes: 2 ** 30 });
	const value = new Uint8Array(2 ** 20);
	for (let i = 1; i <= 64; i++) {
		engine.write((view) => view.put(0, Uint8Array.of(i), value));
	}
	engine.read((view) => view.scan(0, new Uint8Array(0), null, (_, bytes) => !bytes.includes(1)));
	const excluded = process.memoryUsage.rss() - (machineFacts(null).memory?.residentBytes ?? Number.NaN);
	engine.close();
	assert.ok(excluded >= 64 * 2 ** 20, String(excluded));
});
