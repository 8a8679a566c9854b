/** Keeps the samples of the last few seconds, so that counters can be turned into rates. Samples arrive only while a dashboard or a tool is open. */

export interface Sample<T> {
	/** From performance.now(). */
	readonly at: number;
	readonly value: T;
}

export const WINDOW_MILLISECONDS = 5_000;
/** An older sample is from an earlier dashboard. The limit is generous, because a saturated thread is late to take its samples. */
const AGE_MILLISECONDS_MAX = 3 * WINDOW_MILLISECONDS;

export class SampleWindow<T> {
	/** Oldest first. */
	#samples: readonly Sample<T>[] = [];

	/** Adds a sample. Returns the newest one that is a whole window old, or else the oldest one, or null if there is no earlier sample. */
	add(value: T, now: number): Sample<T> | null {
		const recent = this.#samples.filter(({ at }) => now - at <= AGE_MILLISECONDS_MAX);
		const first = recent.findLastIndex(({ at }) => now - at >= WINDOW_MILLISECONDS);
		const kept = recent.slice(Math.max(0, first));
		this.#samples = [...kept, { at: now, value }];
		return kept[0] ?? null;
	}
}
