/** When each revision first became visible to this watch actor, to about a second, so that an undelivered event can be given an age. */

/** Beyond this, every second sample of the older half is dropped: old ages become coarser, and memory stays bounded. */
const SAMPLES_MAX = 1_024;
const SAMPLE_SECONDS = 1;

interface Sample {
	readonly revision: number;
	readonly seconds: number;
}

export class RevisionTimes {
	#samples: Sample[] = [];

	/** Records that the revision is visible at this time. */
	note(revision: number, seconds: number): void {
		const last = this.#samples.at(-1);
		if (last !== undefined && (revision <= last.revision || seconds - last.seconds < SAMPLE_SECONDS)) {
			return;
		}
		if (this.#samples.length >= SAMPLES_MAX) {
			this.#samples = this.#samples.filter((_, i) => i % 2 === 0 || 2 * i >= SAMPLES_MAX);
		}
		this.#samples.push({ revision, seconds });
	}

	/** The earliest time at which the revision was seen to be visible; null: it is newer than the last sample. */
	visibleAt(revision: number): number | null {
		return this.#samples.find((sample) => sample.revision >= revision)?.seconds ?? null;
	}
}
