import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Index } from '../../../../../src/base/brand.ts';
import { ArchiverMonitor } from '../../../../../src/services/backups/pitr/archiver-monitor.ts';
import type { ArchiverRecord } from '../../../../../src/services/backups/pitr/archiver-record.ts';

const heartbeat = (beat: number, last: number): ArchiverRecord => ({
	format: 1,
	cluster: 'c',
	member: 'm',
	boot: 1,
	beat,
	chain: null,
	last: last as Index,
	proof: null,
	covered: 0,
});

/** Returns the missed count after a series of heartbeat records, each paired with the local applied index. */
function missed(observations: readonly (readonly [ArchiverRecord | null, number])[]): number {
	const monitor = new ArchiverMonitor({ now: () => 0, monotonic: () => 0 });
	for (const [record, applied] of observations) {
		monitor.observe(record, applied);
	}
	return monitor.missed;
}

test('pitr: archiver monitor: an archiver with fresh heartbeats and progress misses no checks', () => {
	const observations = [1, 2, 3, 4, 5].map((beat) => [heartbeat(beat, 10 * beat), 10 * beat + 3] as const);
	assert.equal(missed(observations), 0);
});

test('pitr: archiver monitor: each unchanged heartbeat counts as missed', () => {
	assert.equal(missed([1, 1, 1, 1].map((beat) => [heartbeat(beat, 7), 7])), 3);
});

test('pitr: archiver monitor: a partitioned archiver misses checks, although it writes heartbeats', () => {
	assert.equal(missed([1, 2, 3, 4].map((beat) => [heartbeat(beat, 7), 7 + beat])), 3);
});

test('pitr: archiver monitor: an idle cluster causes no missed checks', () => {
	assert.equal(missed([1, 2, 3, 4].map((beat) => [heartbeat(beat, 7), 7])), 0);
});

test('pitr: archiver monitor: without a heartbeat file, each check counts as missed', () => {
	assert.equal(missed([1, 2, 3].map(() => [null, 7])), 2);
});

test("pitr: archiver monitor: a clock that differs from the archiver's is detected, however long ago the last heartbeat was", () => {
	const isSame = (skewMinutes: number): boolean => {
		let monotonic = 0;
		const monitor = new ArchiverMonitor({ now: () => monotonic + 60_000 * skewMinutes, monotonic: () => monotonic });
		const last = { ...heartbeat(2, 1), time: 500 };
		monitor.observe(heartbeat(1, 1), 1);
		monotonic += 1_000;
		monitor.observe(last, 1);
		monotonic += 3_600_000;
		monitor.observe(last, 1);
		return monitor.isSameClock(last);
	};
	assert.deepEqual([-2, 0, 2].map(isSame), [false, true, false]);
});

test('pitr: archiver monitor: after a restart, only a short time since the last heartbeat counts as downtime', () => {
	const isSame = (minutes: number): boolean => {
		const monitor = new ArchiverMonitor({ now: () => 60_000 * minutes, monotonic: () => 0 });
		const last = { ...heartbeat(1, 1), time: 0 };
		monitor.observe(last, 1);
		return monitor.isSameClock(last);
	};
	assert.deepEqual([-2, 5, 60].map(isSame), [false, true, false]);
});
