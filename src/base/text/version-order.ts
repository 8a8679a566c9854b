/** Orders release versions, such as 3.5.21 and 0.9.0-rc.1. */

/** Negative if `a` is older, and NaN if a deciding part is not a number. Compares the three version numbers and ignores any suffix. */
export function compareVersions(a: string, b: string): number {
	const [left = [], right = []] = [a, b].map((text) => text.split(/[.+-]/, 3).map(Number));
	return [0, 1, 2].map((i) => (left[i] ?? 0) - (right[i] ?? 0)).find((difference) => difference !== 0) ?? 0;
}
