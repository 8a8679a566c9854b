/**
 * When the next request may go, where there may be so many a second: at once after a pause, up to a tenth of a second's worth, and evenly from then on.
 * Time comes in as seconds.
 */

const BURST_SECONDS = 0.1;

/** Atomically replaces the time at which the next request would go, if all had come evenly; null: there has been none. */
export type UpdateNext = (change: (next: number | null) => number | null) => void;

export class RequestRate {
	readonly #interval: number;
	readonly #burstSeconds: number;
	readonly #update: UpdateNext;

	constructor(perSecond: number, update: UpdateNext) {
		this.#interval = 1 / perSecond;
		// One may always go after a pause.
		this.#burstSeconds = Math.max(0, BURST_SECONDS - this.#interval);
		this.#update = update;
	}

	/** Seconds until this one may go, which takes its place; null: it would be longer than patience, and it takes none. */
	take(now: number, patience: number): number | null {
		let wait = 0;
		this.#update((before) => {
			const next = Math.max(before ?? Number.NEGATIVE_INFINITY, now - this.#burstSeconds);
			wait = Math.max(0, next - now);
			return wait > patience ? before : next + this.#interval;
		});
		return wait > patience ? null : wait;
	}
}
