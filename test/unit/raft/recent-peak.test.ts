import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecentPeak } from '../../../src/raft/tuning/recent-peak.ts';
import fc from '../../support/fast-check.ts';

const REMEMBERED_TICKS = 500;
const FORGOTTEN_TICKS = 1_000;

test('raft: recent peak: a later, smaller sample does not lower the peak', () => {
	const peak = new RecentPeak();
	peak.record(7, 1);
	peak.record(3, 2);
	assert.equal(peak.at(3), 7);
});

test('raft: recent peak: a sample is kept for one span and expires after two', () => {
	const peak = new RecentPeak();
	peak.record(7, 100);
	assert.equal(peak.at(100 + REMEMBERED_TICKS), 7);
	assert.equal(peak.at(100 + FORGOTTEN_TICKS), 0);
});

test('raft: recent peak: it covers the last span, and nothing older than three spans', async () => {
	const steps = fc.array(fc.record({ wait: fc.integer({ min: 0, max: 700 }), value: fc.nat(100) }), { maxLength: 40 });
	await fc.assert(
		fc.property(steps, (given) => {
			const peak = new RecentPeak();
			const noted: { readonly at: number; readonly value: number }[] = [];
			let now = 0;
			for (const { wait, value } of given) {
				now += wait;
				peak.record(value, now);
				noted.push({ at: now, value });
				const within = (ticks: number): number => Math.max(0, ...noted.filter(({ at }) => now - at < ticks).map((each) => each.value));
				const seen = peak.at(now);
				assert.ok(seen >= within(REMEMBERED_TICKS) && seen <= within(FORGOTTEN_TICKS + REMEMBERED_TICKS), `${seen} at ${now}`);
			}
		}),
	);
});
