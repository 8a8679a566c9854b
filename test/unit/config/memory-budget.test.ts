import assert from 'node:assert/strict';
import { test } from 'node:test';
import { proposedBytesMax } from '../../../src/config/memory-budget.ts';

const MEBIBYTE = 2 ** 20;

for (const [title, apiWorkers, given, expected] of [
	['the default is divided among the workers', 8, 64, 6],
	['a value can lower the limit', 8, 2, 2],
	['a value above the default raises the limit', 8, 128, 12],
	['a value below the default never raises it', 8, 32, 6],
	["one worker's writes always fit the queue to the leader", 1, 256, 48],
]) {
	test(`config: --lane-bytes-max: ${title}`, () => {
		assert.equal(proposedBytesMax({ apiWorkers, laneBytesMax: given * MEBIBYTE }), expected * MEBIBYTE);
	});
}
