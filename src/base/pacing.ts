/**
 * The pace of all background work (docs/internals/background-work.md). It depends only on the member's own work, never on the load of the machine,
 * so every job finishes in a predictable time. Snapshots and entries for other members are not paced, because the quorum may depend on them.
 */

/** The share of the time that each kind of work takes. */
export const PACING = {
	/** Compaction sweeps, defragmentation, hashes and key counts together, on a saturated store thread. They also use idle time. */
	store: 1 / 4,
	/** The periodic comparison of the members' hashes. */
	comparison: 1 / 10,
	/** The initial corruption check, and the integrity scan of a large store. */
	check: 1 / 4,
	backup: 1 / 3,
	/** The deletion of a large file. */
	deletion: 1 / 4,
} as const;

/** For each record that clients write, a sweep visits at least this many. At a steady write rate, it ends within half of the compaction interval. */
export const SWEPT_PER_WRITTEN = 2;

/** Returns the pause that follows a step of work. The result has the unit of `worked`. */
export function pauseAfter(work: keyof typeof PACING, worked: number): number {
	return worked / PACING[work] - worked;
}

/** The inverse of pauseAfter: returns the length of the step that may follow a pause. */
export function workAfter(work: keyof typeof PACING, paused: number): number {
	return paused / pauseAfter(work, 1);
}
