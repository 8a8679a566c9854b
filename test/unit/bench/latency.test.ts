/** The cases, the table and the chart of `bench -- latency`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseOptions } from '../../../bench/harness/options.ts';
import { LATENCY_OPTIONS, latencyCases } from '../../../bench/latency/cases.ts';
import { describeLatencies, drawLatencies } from '../../../bench/latency/report.ts';
import { runsOf } from './results-fixture.ts';

const SYSTEMS = ['etcd', 'own'];
const runs = (system, values) => runsOf('requests/put', system, 'writeP50', values, { chart: { panel: '20 ms', labels: { writeP50: 'put' } } });
const RESULTS = { samples: [...runs('etcd', [40, 50, 80]), ...runs('own', [30, 25, 20])] };
const casesOf = (...args: string[]) => latencyCases({ ...parseOptions('', LATENCY_OPTIONS, args), systems: SYSTEMS });

test('bench: latency: a row has the median of each system, and the ratios of the paired runs', () => {
	const [, row] = describeLatencies(RESULTS, SYSTEMS).split('\n');
	assert.deepEqual(row.trim().split(/ {2,}/), ['put', '50.0', '25.0', '0.50 (0.25-0.75)']);
});

test('bench: latency: the bars are proportional to the medians', () => {
	const widths = [...drawLatencies(RESULTS, SYSTEMS).matchAll(/width="(\d+)" height="11"/g)].map(([, width]) => Number(width));
	assert.deepEqual(widths, [400, 200]);
});

test('bench: latency: missing measurements produce no NaN or infinite coordinates', () => {
	assert.doesNotMatch(drawLatencies({ samples: runs('own', [Number.POSITIVE_INFINITY]) }, SYSTEMS), /="[^" ]*(NaN|Infinity)/);
});

test('bench: latency: real packets, which need root, are used only on request', () => {
	assert.deepEqual([casesOf().requests.hasPackets, casesOf('--loss', '0').requests.hasPackets], [false, true]);
});

test('bench: latency: the rate doubles until the end of its range', () => {
	assert.deepEqual(Object.keys(casesOf('--rates', '250-1500')['3-slow'].steps), ['put@250/s', 'put@500/s', 'put@1000/s']);
});

test('bench: latency: invalid options are refused with their value and the rule', () => {
	assert.throws(() => casesOf('--requests', 'delete'), /--requests must be one of .* got delete/);
	assert.throws(() => casesOf('--rates', '500-250'), /--rates must begin with the lower rate, got 500-250/);
});
