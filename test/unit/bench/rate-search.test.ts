import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RateSearch } from '../../../bench/scale/rate-search.ts';

function peaksOf(firstRate, passes): number[] {
	const search = new RateSearch<number>(firstRate);
	for (let step = 0; step < 8; step++) {
		if (passes(search.rate, step)) {
			search.passed(search.rate);
		} else {
			search.failed();
		}
	}
	return search.peaks;
}

test('rate search: it descends to the highest rate that passes', () => {
	const peaks = peaksOf(1_331, (rate) => rate < 1_050);
	assert.deepEqual(peaks, [1_000, 1_000]);
});

test('rate search: a single stall lowers only one peak', () => {
	const peaks = peaksOf(1_000, (rate, step) => rate < 1_300 && step !== 1);
	assert.deepEqual(peaks, [1_000, 1_210, 1_210]);
});
