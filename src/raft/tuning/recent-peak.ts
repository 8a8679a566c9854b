/** A sliding-window maximum in constant space. Pure: the caller passes the time in ticks. */

const SPAN_TICKS = 500;

/** Keeps the peaks of the current and the previous span. A sample is thus remembered for at least one span, and for at most two. */
export class RecentPeak {
	readonly #spanTicks: number;
	#since = 0;
	#current = 0;
	#previous = 0;

	constructor(spanTicks = SPAN_TICKS) {
		this.#spanTicks = spanTicks;
	}

	record(value: number, now: number): void {
		this.#rotate(now);
		this.#current = Math.max(this.#current, value);
	}

	at(now: number): number {
		this.#rotate(now);
		return Math.max(this.#current, this.#previous);
	}

	#rotate(now: number): void {
		if (now - this.#since >= this.#spanTicks) {
			this.#previous = now - this.#since >= 2 * this.#spanTicks ? 0 : this.#current;
			this.#current = 0;
			this.#since = now;
		}
	}
}
