import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CompactionSweep } from '../../../../src/actors/store/compaction-sweep.ts';
import { isSpaceLow } from '../../../../src/actors/store/quota-monitor.ts';
import { readStoreState } from '../../../../src/state/mvcc/store-state.ts';
import { CountedSlice } from '../../../support/counted-slice.ts';
import { StoreHarness } from './store-harness.ts';

/** Returns the executors on which a slice is scheduled after these states, each a swept revision and a compaction revision. */
function executorsAfter(states: readonly (readonly [number, number])[], isLow = () => false): string[] {
	const { environment } = StoreHarness.bootstrapped();
	const used: string[] = [];
	const sweep = new CompactionSweep(1, {
		environment,
		executor: { run: () => used.push('urgent') },
		throttled: { run: () => used.push('throttled') },
		isSpaceLow: isLow,
		slice: new CountedSlice(1),
		meter: null as never,
		mayWrite: () => true,
		release: () => {},
	});
	for (const [sweptRevision, compactRevision] of states) {
		sweep.executed({ ...environment.engine.read(readStoreState), sweptRevision, compactRevision }, []);
	}
	sweep.tick();
	sweep.schedule();
	return used;
}

const FIRST = [-1, 10] as const;
const OVERTAKEN = [-1, 20] as const;

test('sweep: it is throttled while it keeps up with the compactions', () => {
	assert.deepEqual(executorsAfter([FIRST, FIRST]), ['throttled']);
});

test('sweep: it is urgent if the next compaction arrives before it has finished', () => {
	assert.deepEqual(executorsAfter([FIRST, OVERTAKEN]), ['urgent']);
});

test('sweep: it is throttled again once it has caught up', () => {
	assert.deepEqual(executorsAfter([FIRST, OVERTAKEN, [20, 20], [20, 30]]), ['throttled']);
});

test('sweep: it is urgent if space is low', () => {
	assert.deepEqual(
		executorsAfter([FIRST], () => true),
		['urgent'],
	);
});

test('sweep: it becomes urgent if space gets low while it runs', () => {
	let checks = 0;
	assert.deepEqual(
		executorsAfter([FIRST], () => checks++ > 0),
		['urgent'],
	);
});

test('sweep: space is low above three quarters of the quota or of the available disk space', () => {
	const isLow = (quotaBytes: number, free: number | null): boolean => isSpaceLow({ quotaBytes, checkIntervalTicks: 1, freeBytes: () => free }, 75);
	assert.deepEqual([isLow(100, 25), isLow(99, 25), isLow(100, 24), isLow(-1, null)], [false, true, true, false]);
});
