/** A bounded history with one value per time step, for the dashboard's charts of the last hour and day. */

export interface StepOptions {
	readonly stepMilliseconds: number;
	readonly stepsMax: number;
}

export const HOUR_HISTORY: StepOptions = { stepMilliseconds: 10_000, stepsMax: 360 };
export const DAY_HISTORY: StepOptions = { stepMilliseconds: 300_000, stepsMax: 288 };

const DIGITS = 3;

/** The owner accumulates the current step. There is no timer: a step is completed when a later one is first used. */
export class TimeSteps<Value> {
	readonly #options: StepOptions;
	readonly #complete: () => Value;
	/** Values of the completed steps, oldest first. */
	readonly #values: Value[] = [];
	/** The current step, counted from the clock's origin. Null before the first use. */
	#step: number | null = null;

	/** `complete` returns the value of the current step, and starts an empty one. */
	constructor(options: StepOptions, complete: () => Value) {
		this.#options = options;
		this.#complete = complete;
	}

	/** `at` is in milliseconds on a monotonic clock. */
	moveTo(at: number): void {
		const { stepMilliseconds, stepsMax } = this.#options;
		const step = Math.floor(at / stepMilliseconds);
		// Complete the steps that have elapsed. If the process was suspended for a long time, add no more than `stepsMax` of them.
		for (let open = Math.max(this.#step ?? step, step - stepsMax); open < step; open++) {
			this.#values.push(this.#complete());
		}
		this.#values.splice(0, Math.max(0, this.#values.length + 1 - stepsMax));
		this.#step = step;
	}

	/** Returns the completed steps, and the time since the current step began. */
	read(now: number): { readonly stepMilliseconds: number; readonly sinceNewest: number; readonly completed: readonly Value[] } {
		const { stepMilliseconds } = this.#options;
		this.moveTo(now);
		return { stepMilliseconds, sinceNewest: now % stepMilliseconds, completed: this.#values };
	}
}

/** Drops the digits that a chart cannot show. */
export function roundDuration(milliseconds: number): number {
	return Number(milliseconds.toPrecision(DIGITS));
}
