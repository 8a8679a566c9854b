/** Units of time, exponential backoff, and the parsing and formatting of durations in Go's notation: 10m0s, 1.5h, 100ms. */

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

/** Formats an option's value in the largest unit that is exact: 10m, 1500ms. Members compare these texts, so the form must not change. */
export function showDuration(milliseconds: number): string {
	if (milliseconds === 0) {
		return '0s';
	}
	for (const [unit, size] of [
		['h', 3_600_000],
		['m', 60_000],
		['s', 1_000],
	] as const) {
		if (milliseconds % size === 0 && milliseconds > 0) {
			return `${milliseconds / size}${unit}`;
		}
	}
	return `${milliseconds}ms`;
}

/** Formats like Go's time.Duration, for etcd's outputs: 1.234567ms, 2m3.5s. */
export function showGoDuration(milliseconds: number): string {
	const nanoseconds = Math.round(milliseconds * 1e6);
	if (nanoseconds === 0) {
		return '0s';
	}
	for (const [unit, size] of [
		['ns', 1],
		['µs', 1e3],
		['ms', 1e6],
	] as const) {
		if (nanoseconds < size * 1e3) {
			return `${trimmed(nanoseconds / size)}${unit}`;
		}
	}
	const minutes = Math.floor(nanoseconds / 60e9);
	const seconds = `${trimmed((nanoseconds - minutes * 60e9) / 1e9)}s`;
	const hours = Math.floor(minutes / 60);
	return `${hours > 0 ? `${hours}h` : ''}${minutes > 0 ? `${minutes % 60}m` : ''}${seconds}`;
}

function trimmed(value: number): string {
	return String(Number(value.toFixed(9)));
}

/** Returns a function that converts milliseconds to ticks. It rounds up, so that no timeout fires early. */
export function ticksOf(tickMilliseconds: number): (milliseconds: number) => number {
	return (milliseconds) => Math.ceil(milliseconds / tickMilliseconds);
}

/** Returns the pause before a retry. It doubles with each earlier retry, up to `maxMs`. */
export function backoffMs(retries: number, { firstMs, maxMs }: { readonly firstMs: number; readonly maxMs: number }): number {
	return Math.min(maxMs, firstMs * 2 ** retries);
}
