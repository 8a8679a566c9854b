/**
 * Measures how long this member has been waiting for its storage, by three signs: a batch that the log has not flushed, entries that the store has
 * not applied, and a probe of the file system, which also notices a freeze while nothing is written. It decides nothing; the lanes do.
 */

/** Calls done once the file system would take a write, in any turn or outside one. */
export type DiskProbe = (done: () => void) => void;

export interface StorageProgress {
	/** Ticks for which the oldest batch has been on its way to the disk. */
	readonly flushTicks: number;
	readonly applied: number;
}

const PROBE_MILLISECONDS = 300;
/** Applying also takes processor time: one delete of a million keys needs seconds on a sound disk. */
const APPLY_GRACE_MILLISECONDS = 2_000;
/** Shorter waits are normal, and not reported. */
const REPORTED_FROM_MILLISECONDS = 200;

export class StorageWatch {
	readonly #tickMilliseconds: number;
	readonly #probe: DiskProbe | null;
	#isProbing = false;
	#sinceProbeMilliseconds = 0;
	#handedUpTo = 0;
	#applied = 0;
	#applyMilliseconds = 0;
	#reported = 0;

	constructor(tickMilliseconds: number, probe: DiskProbe | null) {
		this.#tickMilliseconds = tickMilliseconds;
		this.#probe = probe;
	}

	/** The store was given entries up to here. */
	handed(upTo: number): void {
		this.#handedUpTo = upTo;
	}

	/** The milliseconds to report, or null if there is no news. */
	tick({ flushTicks, applied }: StorageProgress): number | null {
		const isApplyWaiting = applied < this.#handedUpTo && applied === this.#applied;
		this.#applyMilliseconds = isApplyWaiting ? this.#applyMilliseconds + this.#tickMilliseconds : 0;
		this.#applied = applied;
		const longest = Math.max(flushTicks * this.#tickMilliseconds, this.#applyMilliseconds - APPLY_GRACE_MILLISECONDS, this.#tickProbe());
		const before = this.#reported;
		this.#reported = longest < REPORTED_FROM_MILLISECONDS ? 0 : longest;
		return this.#reported === before ? null : this.#reported;
	}

	/** For how long the probe has been outstanding. There is one at a time. */
	#tickProbe(): number {
		const waited = this.#sinceProbeMilliseconds;
		this.#sinceProbeMilliseconds += this.#tickMilliseconds;
		if (this.#isProbing) {
			return waited;
		}
		if (this.#probe !== null && this.#sinceProbeMilliseconds >= PROBE_MILLISECONDS) {
			this.#sinceProbeMilliseconds = 0;
			this.#isProbing = true;
			this.#probe(() => {
				this.#isProbing = false;
			});
		}
		return 0;
	}
}
