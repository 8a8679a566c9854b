/**
 * The exact Mann-Whitney U test, as a confidence interval for the ratio of two samples (Hodges and Lehmann, 1963). It assumes nothing about the
 * distribution, so an outlier counts no more than any other value. Pure.
 */

export interface Interval {
	readonly low: number;
	readonly high: number;
}

export interface TwoSamples {
	readonly before: readonly number[];
	readonly after: readonly number[];
}

/**
 * Returns the interval for `after` divided by `before`. It misses the true ratio with a probability of at most `risk`. Returns null if the samples
 * are too small for that risk. The values must not be negative, and may be infinite.
 */
export function ratioInterval({ before, after }: TwoSamples, risk: number): Interval | null {
	const ratios = after.flatMap((a) => before.map((b) => (a === b ? 1 : a / b))).sort((a, b) => (a === b ? 0 : a - b));
	let tail = 0;
	const rank = probabilitiesOfU(before.length, after.length).findIndex((probability) => {
		tail += probability;
		return 2 * tail > risk;
	});
	const [low, high] = [ratios[rank - 1], ratios[ratios.length - rank]];
	return low === undefined || high === undefined ? null : { low, high };
}

/** Returns the distribution of U, the number of pairs in which the first sample has the higher value, if both samples have the same source. */
function probabilitiesOfU(firstSize: number, secondSize: number): readonly number[] {
	// Element j is the distribution for sizes i and j. The highest value either belongs to the first sample and adds j pairs, or it adds none.
	let bySize: (readonly number[])[] = Array.from({ length: secondSize + 1 }, () => [1]);
	for (let i = 1; i <= firstSize; i++) {
		const next: (readonly number[])[] = [[1]];
		for (let j = 1; j <= secondSize; j++) {
			next.push(Array.from({ length: i * j + 1 }, (_, u) => (i * (bySize[j]?.[u - j] ?? 0) + j * (next[j - 1]?.[u] ?? 0)) / (i + j)));
		}
		bySize = next;
	}
	return bySize[secondSize] ?? [];
}
