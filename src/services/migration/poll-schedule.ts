/** Decides how long the driver pauses between two polls of the source. A busy source is polled less often. Pure. */

export interface PollSchedule {
	/** The shortest pause between two polls. */
	readonly milliseconds: number;
	/** The pause is also at least this multiple of a poll's cost, which limits the load on the source. */
	readonly factor: number;
	/** The longest pause. Without it, one poll that waited for an unresponsive member would leave the result stale for minutes. */
	readonly millisecondsMax?: number;
}

/**
 * `lastCost` may be from before the source became busy, so a poll is assumed to cost at least `readLatency`, the source's current latency for a
 * linearizable read. All values are in milliseconds.
 */
export function pauseOf(
	{ milliseconds, factor, millisecondsMax = Number.POSITIVE_INFINITY }: PollSchedule,
	lastCost: number,
	readLatency: number,
): number {
	return Math.min(Math.max(milliseconds, factor * Math.max(lastCost, readLatency)), millisecondsMax);
}
