/** The counters behind /v2/stats and the RTT statistics, with fake timestamps. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { showGoDuration } from '../../../../src/base/duration.ts';
import { AppendMeter, LatencyMeter } from '../../../../src/net/peers/meters.ts';
import { HourRtts, RecentRtts } from '../../../../src/net/peers/rtt-stats.ts';

test('peer meters: appends: the rate covers the last 200 appends, and drops to 0 a second after the newest', () => {
	const meter = new AppendMeter();
	for (let i = 0; i < 300; i++) {
		meter.note(100, i * 10);
	}
	const { count, messagesPerSecond, bytesPerSecond } = meter.figures(3_000);
	assert.equal(count, 300);
	assert.ok(Math.abs(messagesPerSecond - 200 / 1.99) < 1e-9, String(messagesPerSecond));
	assert.ok(Math.abs(bytesPerSecond - 20_000 / 1.99) < 1e-9, String(bytesPerSecond));
	assert.deepEqual(meter.figures(3_991), { count: 300, messagesPerSecond: 0, bytesPerSecond: 0 });
});

test('peer meters: appends: a single append has no rate', () => {
	const meter = new AppendMeter();
	meter.note(100, 5);
	assert.deepEqual(meter.figures(6), { count: 1, messagesPerSecond: 0, bytesPerSecond: 0 });
});

test('peer meters: latency: statistics cover successful probes, and failures are counted separately', () => {
	const meter = new LatencyMeter();
	for (const milliseconds of [2, 4, 6]) {
		meter.succeed(milliseconds);
	}
	meter.fail();
	const { standardDeviation, ...figures } = meter.figures();
	assert.deepEqual(figures, { current: 6, average: 4, minimum: 2, maximum: 6, success: 3, fail: 1 });
	assert.ok(Math.abs(standardDeviation - Math.sqrt(8 / 3)) < 1e-9);
});

test('peer meters: latency: without samples, the minimum is the one that etcd reports', () => {
	assert.equal(new LatencyMeter().figures().minimum, 2 ** 63);
});

test('v2 stats: durations are formatted as in Go', () => {
	assert.deepEqual([0, 350, 1_000, 1_500, 60_000, 3_723_004, 7_200_000].map(showGoDuration), [
		'0s',
		'350ms',
		'1s',
		'1.5s',
		'1m0s',
		'1h2m3.004s',
		'2h0m0s',
	]);
});

test('peer meters: recent RTTs: only the last minute counts, in chronological order', () => {
	const rtts = new RecentRtts();
	rtts.note({ at: 0, milliseconds: 500 });
	for (const [i, milliseconds] of [1, 2, 4, 2].entries()) {
		rtts.note({ at: 60_001 + i, milliseconds });
	}
	assert.deepEqual(rtts.figures(60_010), { count: 4, p50: 2, p99: 4, maximum: 4, jitter: (1 + 2 + 2) / 3, latest: 2 });
});

test('peer meters: hourly RTTs: only the last 60 minutes count, with quantiles within 10 % and an exact maximum', () => {
	const rtts = new HourRtts(200);
	rtts.note({ at: 0, milliseconds: 900 });
	rtts.noteLost(0);
	for (let i = 1; i <= 98; i++) {
		rtts.note({ at: 30 * 60_000, milliseconds: 10 });
	}
	rtts.note({ at: 59 * 60_000, milliseconds: 250 });
	const { p50, ...within } = rtts.figures(59.5 * 60_000);
	assert.ok(Math.abs(p50 - 10) <= 1, String(p50));
	assert.deepEqual([within.count, within.maximum, within.late, within.lost], [100, 900, 2, 1]);
	const later = rtts.figures(60.5 * 60_000);
	assert.deepEqual([later.count, later.maximum, later.late, later.lost], [99, 250, 1, 0]);
});

test('peer meters: recent RTTs: a full ring buffer keeps the newest samples', () => {
	const rtts = new RecentRtts();
	for (let i = 0; i < 300; i++) {
		rtts.note({ at: i, milliseconds: i });
	}
	assert.deepEqual([rtts.figures(300).count, rtts.figures(300).maximum, rtts.figures(300).jitter], [256, 299, 1]);
});
