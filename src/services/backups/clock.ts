/** The dates at a backup target come from the wall clocks of several machines, and any of those clocks may have been wrong. */

/** Clocks that differ by at most this much count as equal. */
export const CLOCK_TOLERANCE_MILLISECONDS = 60_000;

export interface Clocks {
	/** The wall clock, in Unix milliseconds. */
	readonly now: () => number;
	/** Milliseconds on the monotonic clock, which measures all intervals. */
	readonly monotonic: () => number;
}

export const SYSTEM_CLOCKS: Clocks = { now: () => Date.now(), monotonic: () => performance.now() };

export function isInFuture(at: number, now: number): boolean {
	return at - now > CLOCK_TOLERANCE_MILLISECONDS;
}

export function futureWarning(name: string): string {
	return `${name} is dated in the future: check the clocks of the members`;
}
