import assert from 'node:assert/strict';
import { test } from 'node:test';
import { exponentialBounds, Histogram } from '../../../src/base/histogram.ts';
import { histogram } from '../../../src/base/metric.ts';
import { formatMetricsPage } from '../../../src/base/metric-page.ts';

test('base: histogram: bounds are inclusive, and values above the last one have their own bucket', () => {
	const each = new Histogram([1, 2, 4]);
	for (const value of [0, 1, 1.5, 2, 4, 4.1, 1_000]) {
		each.observe(value);
	}
	assert.deepEqual(each.counts, [2, 2, 1, 2]);
	assert.equal(each.count, 7);
});

test('base: histogram: a batch of equal values counts once per value', () => {
	const batch = new Histogram([1]);
	batch.observe(0.5, 10);
	assert.deepEqual([batch.counts, batch.sum], [[10, 0], 5]);
});

test('base: histogram: bounds that do not ascend are rejected', () => {
	assert.throws(() => new Histogram([1, 1]), /bounds are not ascending/);
});

test('base: histogram: bounds are formatted as in Go, so that dashboards find their buckets', () => {
	const labels = formatMetricsPage([[histogram('x', '', new Histogram(exponentialBounds(1, 2, 24)))]]).match(/(?<=le=")[^"]+/g);
	assert.deepEqual([labels[0], labels[19], labels[20], labels[23], labels[24]], ['1', '524288', '1.048576e+06', '8.388608e+06', '+Inf']);
	assert.deepEqual(exponentialBounds(0.0001, 2, 4).map(String), ['0.0001', '0.0002', '0.0004', '0.0008']);
});

test('base: histogram: the reported buckets are cumulative', () => {
	const each = new Histogram([1, 2]);
	each.observe(0.5);
	each.observe(1.5);
	each.observe(9);
	assert.deepEqual(
		formatMetricsPage([[histogram('x_seconds', '', [[{ op: 'a' }, each]])]])
			.split('\n')
			.slice(2, -1),
		[
			'x_seconds_bucket{op="a",le="1"} 1',
			'x_seconds_bucket{op="a",le="2"} 2',
			'x_seconds_bucket{op="a",le="+Inf"} 3',
			'x_seconds_sum{op="a"} 11',
			'x_seconds_count{op="a"} 3',
		],
	);
});
