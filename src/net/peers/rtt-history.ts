/** One peer's RTT history for the last hour or day, so that a newly opened dashboard can show past data. Current statistics are in rtt-stats.ts. */
import { quantile } from '../../base/quantile.ts';
import type { RttSeries } from '../../protocol/messages.ts';

/** Samples kept per time step for the median. The RTT is probed once per second, and more often while a dashboard is open. */
const SAMPLES_MAX = 512;
const DIGITS = 3;

/** Stores the median and maximum RTT per time step, for the last `stepsMax` steps. */
export class RttHistoryRecorder {
	readonly #stepMilliseconds: number;
	readonly #stepsMax: number;
	/** Values of the completed steps, oldest first. */
	readonly #medians: (number | null)[] = [];
	readonly #maxima: (number | null)[] = [];
	/** The current step, counted from the clock's origin. Null before the first use. */
	#step: number | null = null;
	#samples: number[] = [];
	#maximum = 0;

	constructor({ stepMilliseconds, stepsMax }: { readonly stepMilliseconds: number; readonly stepsMax: number }) {
		this.#stepMilliseconds = stepMilliseconds;
		this.#stepsMax = stepsMax;
	}

	/** `at` is in milliseconds from performance.now(). */
	note({ at, milliseconds }: { readonly at: number; readonly milliseconds: number }): void {
		this.#moveTo(at);
		this.#maximum = Math.max(this.#maximum, milliseconds);
		if (this.#samples.length < SAMPLES_MAX) {
			this.#samples.push(milliseconds);
		}
	}

	steps(now: number): RttSeries {
		const step = this.#moveTo(now);
		return {
			stepMilliseconds: this.#stepMilliseconds,
			sinceNewest: now - step * this.#stepMilliseconds,
			medians: [...this.#medians, this.#median()],
			maxima: [...this.#maxima, this.#highest()],
		};
	}

	#moveTo(at: number): number {
		const step = Math.floor(at / this.#stepMilliseconds);
		// Complete the steps that have elapsed. If the process was suspended for a long time, add no more than `#stepsMax` of them.
		for (let open = Math.max(this.#step ?? step, step - this.#stepsMax); open < step; open++) {
			this.#medians.push(this.#median());
			this.#maxima.push(this.#highest());
			this.#samples = [];
			this.#maximum = 0;
		}
		const excess = Math.max(0, this.#medians.length + 1 - this.#stepsMax);
		this.#medians.splice(0, excess);
		this.#maxima.splice(0, excess);
		this.#step = step;
		return step;
	}

	#median(): number | null {
		const sorted = this.#samples.toSorted((a, b) => a - b);
		return sorted.length === 0 ? null : round(quantile(sorted, 0.5));
	}

	#highest(): number | null {
		return this.#samples.length === 0 ? null : round(this.#maximum);
	}
}

function round(milliseconds: number): number {
	return Number(milliseconds.toPrecision(DIGITS));
}
