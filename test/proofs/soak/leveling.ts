/** Decides whether a resource has stopped growing, from samples that were taken at regular intervals. */
import assert from 'node:assert/strict';
import { median } from '../../support/median.ts';

/** The permitted growth: a fraction of the earlier level, or an amount in the unit of the samples. */
export type Tolerance = { readonly fraction: number } | { readonly amount: number };

const SAMPLES_MIN = 12;

/** Returns the median of each third of the samples. Medians ignore the peaks that a backup or a snapshot transfer causes. */
export function levelsOf(samples: readonly number[]): readonly number[] {
	const boundary = (third: number): number => Math.round((third * samples.length) / 3);
	return [0, 1, 2].map((third) => median(samples.slice(boundary(third), boundary(third + 1))));
}

/** Compares the last third with the second. The first third is the warm-up, in which caches and the history fill. */
export function assertLevelsOff(samples: readonly number[], tolerance: Tolerance): void {
	assert.ok(samples.length >= SAMPLES_MIN, `expected at least ${SAMPLES_MIN} samples, got ${samples.length}`);
	assert.ok(
		samples.every((sample) => sample > 0),
		'a sample is not a positive number',
	);
	const [, earlier, later] = levelsOf(samples);
	const limit = earlier + ('amount' in tolerance ? tolerance.amount : tolerance.fraction * earlier);
	assert.ok(later <= limit, `the median grew from ${earlier} in the second third to ${later} in the last, above the limit of ${limit}`);
}
