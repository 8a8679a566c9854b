/** The table, the chart and the options of the benchmark's overview. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseOverviewOptions } from '../../../bench/latency/options.ts';
import { describeOverview, drawOverview } from '../../../bench/latency/report.ts';

const SYSTEMS = ['etcd', 'own'];
const runs = (system, values) => values.map((milliseconds) => ({ system, rtt: 20, at: 'follower', title: 'put', milliseconds }));
const SAMPLES = [...runs('etcd', [40, 50, 80]), ...runs('own', [30, 25, 20])];

test('bench: overview: a row has the median of each system, and the ratios of the paired runs', () => {
	const [, row] = describeOverview(SAMPLES, SYSTEMS).split('\n');
	assert.deepEqual(row.split(/ {2,}/), ['20 ms', 'follower', 'put', '50.0', '25.0', '0.50 (0.25-0.75)']);
});

test('bench: overview: the bars are proportional to the medians', () => {
	const widths = [...drawOverview(SAMPLES, SYSTEMS).matchAll(/width="(\d+)" height="11"/g)].map(([, width]) => Number(width));
	assert.deepEqual(widths, [400, 200]);
});

test('bench: overview: invalid options are refused with their value and the rule', () => {
	assert.throws(() => parseOverviewOptions(['--systems', 'etcd,onw']), /--systems must list .* got onw/);
	assert.throws(() => parseOverviewOptions(['--requests', 'delete']), /--requests must be one of .* got delete/);
	assert.throws(() => parseOverviewOptions(['--slow-disk', '5']), /--slow-disk 5 needs --systems without etcd/);
});
