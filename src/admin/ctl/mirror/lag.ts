/**
 * Measures a mirror's replication lag in revisions and seconds. Revisions have no timestamps, so the source's current revision is sampled
 * periodically. The lag in seconds is the age of the oldest sample that has not been mirrored yet, which is a lower bound on the true lag.
 */
import { MILLISECONDS_PER_SECOND } from '../../../base/duration.ts';
export interface Lag {
	readonly revisions: number;
	readonly seconds: number;
}

interface Sample {
	readonly revision: number;
	readonly milliseconds: number;
}

const SAMPLES_MAX = 1_000;

export class LagMeter {
	#samples: Sample[] = [];
	#reached = 0;

	/** Records the source's current revision. `milliseconds` comes from any monotonic clock. */
	sample(revision: number, milliseconds: number): void {
		if (revision > Math.max(this.#reached, this.#samples.at(-1)?.revision ?? 0)) {
			this.#samples.push({ revision, milliseconds });
		}
		if (this.#samples.length > SAMPLES_MAX) {
			// Thin out the samples, but keep the oldest, which determines the lag.
			this.#samples = this.#samples.filter((_, i) => i % 2 === 0 || i === this.#samples.length - 1);
		}
	}

	reached(revision: number): void {
		this.#reached = Math.max(this.#reached, revision);
		this.#samples = this.#samples.filter((sample) => sample.revision > this.#reached);
	}

	at(milliseconds: number): Lag {
		const [oldest] = this.#samples;
		const newest = this.#samples.at(-1);
		if (oldest === undefined || newest === undefined) {
			return { revisions: 0, seconds: 0 };
		}
		return { revisions: newest.revision - this.#reached, seconds: Math.max(0, milliseconds - oldest.milliseconds) / MILLISECONDS_PER_SECOND };
	}
}
