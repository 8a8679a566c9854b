/** The table of `bench -- conditions`, and the options for bad networks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeStep } from '../../../bench/conditions/table.ts';
import { layoutFor } from '../../../bench/harness/impairments.ts';
import { parseOverviewOptions } from '../../../bench/overview/options.ts';
import { runsOf } from './suite-fixture.ts';

test('bench: conditions: a row has the median, the ratios to etcd and to the same placement of the last release, and each run', () => {
	const values = { etcd: [100, 300, 200], 'old-single': [1, 1, 1], 'old-own': [20, 60, 10], 'mixed-own': [10, 30, 20] };
	const samples = Object.entries(values).flatMap(([system, runs]) => runsOf('loss/5%', system, 'writeP99', runs));
	const row = describeStep({ samples }, 'loss/5%', Object.keys(values)).split('\n').at(-1);
	assert.deepEqual(row.trim().split(/ {2,}/), ['mixed-own', '20.0', '0.10', '0.50', '10.0 30.0 20.0']);
});

test('bench: conditions: the overview uses real packets, which need root, only on request', () => {
	const layouts = [[], ['--loss', '0']].map((args) => layoutFor(parseOverviewOptions(args)));
	assert.deepEqual(layouts, [{ hasPackets: false }, { hasPackets: true }]);
});
