/** One peer's RTT history for the last hour or day, so that a newly opened dashboard can show past data. Current statistics are in rtt-stats.ts. */
import { quantile } from '../../base/quantile.ts';
import type { RttSeries } from '../../protocol/messages.ts';
import { roundDuration, type StepOptions, TimeSteps } from './time-steps.ts';

/** Samples kept per time step for the median. The RTT is probed once per second, and more often while a dashboard is open. */
const SAMPLES_MAX = 512;

type RttStep = { readonly median: number; readonly maximum: number } | null;

/** Stores the median and maximum RTT per time step, for the last `stepsMax` steps. */
export class RttHistoryRecorder {
	readonly #steps: TimeSteps<RttStep>;
	#samples: number[] = [];
	#maximum = 0;

	constructor(options: StepOptions) {
		this.#steps = new TimeSteps(options, () => {
			const step = this.#current();
			this.#samples = [];
			this.#maximum = 0;
			return step;
		});
	}

	/** `at` is in milliseconds from performance.now(). */
	note({ at, milliseconds }: { readonly at: number; readonly milliseconds: number }): void {
		this.#steps.moveTo(at);
		this.#maximum = Math.max(this.#maximum, milliseconds);
		if (this.#samples.length < SAMPLES_MAX) {
			this.#samples.push(milliseconds);
		}
	}

	steps(now: number): RttSeries {
		const { completed, ...timing } = this.#steps.read(now);
		const steps = [...completed, this.#current()];
		return { ...timing, medians: steps.map((step) => step?.median ?? null), maxima: steps.map((step) => step?.maximum ?? null) };
	}

	#current(): RttStep {
		const sorted = this.#samples.toSorted((a, b) => a - b);
		return sorted.length === 0 ? null : { median: roundDuration(quantile(sorted, 0.5)), maximum: roundDuration(this.#maximum) };
	}
}
