import assert from 'node:assert/strict';
import { afterEach, beforeEach, it } from 'node:test';
import { beginRun, clearScanNeeded, markCleanStop, markScanNeeded } from '../../../../src/storage/fs/run-marks.ts';
import { makeTempDirectory, removeTempDirectory } from '../../../support/cleanup.ts';

let directory = '';
beforeEach(() => {
	directory = makeTempDirectory('run-marks');
});
afterEach(() => removeTempDirectory(directory));

it('run marks: only the first run after a clean stop sees the marker', () => {
	markCleanStop(directory);
	const first = beginRun(directory);
	assert.deepEqual([first.endedClean, beginRun(directory).endedClean], [true, false]);
});

it('run marks: the scan marker counts until it is cleared', () => {
	markScanNeeded(directory);
	markScanNeeded(directory);
	markCleanStop(directory);
	const previous = beginRun(directory);
	clearScanNeeded(directory);
	assert.deepEqual([previous.partialChecks, beginRun(directory).partialChecks], [2, 0]);
});
