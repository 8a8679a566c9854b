/**
 * Searches for the highest rate that passes, by the staircase method: one step up after a pass, and one step down after a failure. Unlike a
 * bisection, it recovers from a single stall, and follows a machine whose speed drifts.
 */

const STEP = 1.1;

export class RateSearch<Result> {
	/** The results of the passes that were followed by a failure. Each is one measurement of the highest rate. */
	readonly peaks: Result[] = [];
	#rate: number;
	#lastPass: Result | null = null;

	constructor(firstRate: number) {
		this.#rate = firstRate;
	}

	/** The rate to try next. */
	get rate(): number {
		return Math.max(1, Math.round(this.#rate));
	}

	passed(result: Result): void {
		this.#lastPass = result;
		this.#rate *= STEP;
	}

	failed(): void {
		if (this.#lastPass !== null) {
			this.peaks.push(this.#lastPass);
		}
		this.#lastPass = null;
		this.#rate /= STEP;
	}
}
