import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { MEBIBYTE } from '../../../../src/base/bytes.ts';
import { DropBehind, evictFromCache } from '../../../../src/storage/fs/drop-behind.ts';

test('drop behind: all but the first 64 MiB and the last steps of a file are evicted, each part once', async () => {
	const ranges: string[] = [];
	const cache = new DropBehind(0, async (_descriptor, lo, hi) => ranges.push(`${lo / MEBIBYTE} to ${hi / MEBIBYTE}`) > 0);
	for (let offset = 0; offset < 100 * MEBIBYTE; offset += 1_000_000) {
		await cache.reached(offset);
	}
	assert.deepEqual(ranges, ['64 to 72', '72 to 80', '80 to 88']);
});

test('drop behind: Linux accepts the system call, also for offsets above 32 bits', async (t) => {
	const descriptor = fs.openSync(import.meta.filename, 'r');
	t.after(() => fs.closeSync(descriptor));
	assert.equal(await evictFromCache(descriptor, 2 ** 35, 2 ** 36), process.platform === 'linux');
});
