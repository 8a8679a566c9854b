import assert from 'node:assert/strict';
import { test } from 'node:test';

test('durable files: a restarted process with the same PID does not reuse the name of a temporary file', async () => {
	const starts = await Promise.all([1, 2].map((start) => import(`../../../../src/storage/fs/durable-files.ts?${start}`)));
	assert.notEqual(starts[0].temporaryName('file'), starts[1].temporaryName('file'));
});
