import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { decodeFromCompressedBase64 } from 'hdr-histogram-js';
import { distributionOf, failoverOf, firstWriteMs, isSustained, sliced } from '../../../bench/latency/results.ts';
import { requestsOf } from './latency-fixture.ts';

test('bench: results: percentiles come from counts, and the whole histogram is kept', () => {
	const { figures, histogram } = distributionOf(requestsOf({ 500: 980, 4000: 15, 30000: 5 }));
	const { p50, p99, p999, max } = figures;
	const near = (value: number, wanted: number): boolean => Math.abs(value - wanted) <= wanted / 1_000;
	ok(near(p50, 0.5) && near(p99, 4) && near(p999, 30) && near(max, 30), `${p50} ${p99} ${p999} ${max}`);
	equal(decodeFromCompressedBase64(histogram).totalCount, 1_000);
});

test('bench: results: without a successful response there are no percentiles', () => {
	deepEqual([distributionOf([[0, 5, false]]).figures, distributionOf([]).figures], [{}, {}]);
});

test('bench: results: a request without a successful response exceeds every limit', () => {
	const failed = [0, 5, false] as const;
	const requests = [...requestsOf({ 1000: 98, 20000: 1 }), failed];
	deepEqual([isSustained(requests, 10), isSustained(requests, 20)], [false, true]);
	equal(isSustained([...requests, failed], 60_000), false);
	equal(isSustained([], 10), false);
});

test('bench: results: the first write is the first successful one that was scheduled after the kill', () => {
	const samples = [
		[900_000, 200_000, true],
		[1_001_000, 500, false],
		[1_002_000, 900_000, true],
		[1_500_000, 100_000, true],
	] as const;
	equal(firstWriteMs(samples, 1_000_000), 600);
	equal(firstWriteMs(samples.slice(0, 2), 1_000_000), Number.POSITIVE_INFINITY);
});

test('bench: results: the timeline counts responses at their arrival, and failures at their start', () => {
	const samples = [
		[990_000, 25_000, true],
		[995_000, 1_000, true],
		[1_001_000, 99_000, false],
	] as const;
	deepEqual(sliced(samples, 1_000_000), [
		{ at: -20, answered: 1, failed: 0 },
		{ at: 0, answered: 1, failed: 1 },
	]);
});

test('bench: results: a failover has the pause, the first write and the errors of its own puts', () => {
	const put = (sent: number, done: number, error = '') => ({ kind: 'put', sent, done, error });
	const operations = [put(1_000, 1_001, 'earlier'), put(4_980, 4_990), put(5_010, 5_020, 'no leader'), put(5_030, 5_200), put(5_400, 5_410)];
	const { figures, errors } = failoverOf(operations, { lo: 5_000, hi: 5_100, end: 6_000 });
	deepEqual({ figures, errors }, { figures: { longestGap: 210, firstWrite: 200 }, errors: { 'no leader': 1 } });
});
