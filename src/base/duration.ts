/** Units of time, exponential backoff, and a parser for durations in Go's notation: 10m0s, 1.5h, 100ms. */

export const MILLISECONDS_PER_SECOND = 1_000;
export const MILLISECONDS_PER_HOUR = 3_600_000;
export const MILLISECONDS_PER_DAY = 24 * MILLISECONDS_PER_HOUR;

const MILLISECONDS: Readonly<Record<string, number>> = { h: 3_600_000, m: 60_000, s: 1_000, ms: 1, us: 1e-3, µs: 1e-3, μs: 1e-3, ns: 1e-6 };
const PART = /(\d+(?:\.\d*)?|\.\d+)(h|ms|m|us|[\u00b5\u03bc]s|ns|s)/gy;
const CHARACTERS_MAX = 64;

/** Returns milliseconds, or null if the text is invalid or has a sign. */
export function parseDuration(text: string): number | null {
	if (text === '0') {
		return 0;
	}
	let total = 0;
	let read = 0;
	for (const [part, count, unit] of text.slice(0, CHARACTERS_MAX).matchAll(PART)) {
		total += Number(count) * (MILLISECONDS[unit ?? ''] ?? Number.NaN);
		read += part.length;
	}
	return text !== '' && read === text.length ? total : null;
}

/** Returns a function that converts milliseconds to ticks. It rounds up, so that no timeout fires early. */
export function ticksOf(tickMilliseconds: number): (milliseconds: number) => number {
	return (milliseconds) => Math.ceil(milliseconds / tickMilliseconds);
}

/** Returns the pause before a retry. It doubles with each earlier retry, up to `maxMs`. */
export function backoffMs(retries: number, { firstMs, maxMs }: { readonly firstMs: number; readonly maxMs: number }): number {
	return Math.min(maxMs, firstMs * 2 ** retries);
}
