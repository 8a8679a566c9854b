/**
 * Pins the revisions that an API worker's long-running reads use. The store actor is notified of the oldest pin and keeps that revision's data even
 * after compaction. The notification is asynchronous, so a read must still check its revision with isStillReadable (mvcc/compaction.ts).
 */

import { assert } from '../../base/assert.ts';
import { ticksOf } from '../../base/duration.ts';
import { NO_PIN } from '../../protocol/messages.ts';

/** Each pin expires separately, so that a stalled read neither blocks the sweep for long nor ends the protection of other reads. */
const LIFETIME_MILLISECONDS = 120_000;
/** Progress extends a pin only up to this age, because the store grows for as long as the sweep is blocked. */
const EXTENDED_MILLISECONDS_MAX = 15 * 60_000;
/** The store drops a pin that is not repeated within a minute. */
const REPEAT_MILLISECONDS = 10_000;

interface Pin {
	readonly revision: number;
	readonly progressOf: () => number;
	readonly isCompacted: () => boolean;
	/** The tick from which the age of the pin counts. */
	pinnedAt: number;
	progress: number;
	expiresAt: number;
}

export class RevisionPins {
	/** One entry per read. */
	readonly #pins = new Set<Pin>();
	readonly #report: (oldest: number) => void;
	readonly #ticksFor: (milliseconds: number) => number;
	#reported = NO_PIN;
	#now = 0;

	/** `report` is called whenever the oldest pinned revision changes, with NO_PIN if there is none. */
	constructor(report: (oldest: number) => void, tickMilliseconds: number) {
		this.#ticksFor = ticksOf(tickMilliseconds);
		this.#report = report;
	}

	/**
	 * Pins the revision until the returned function is called, or the pin expires. Its lifetime restarts when `progressOf` changes. A pin does not age
	 * while `isCompacted` returns false, because it blocks no sweep then.
	 */
	pin(revision: number, progressOf: () => number = () => 0, isCompacted: () => boolean = () => true): () => void {
		assert(revision > NO_PIN, () => `cannot pin revision ${revision}`);
		const pin = { revision, progressOf, isCompacted, pinnedAt: this.#now, progress: 0, expiresAt: this.#now + this.#ticksFor(LIFETIME_MILLISECONDS) };
		this.#pins.add(pin);
		if (this.#reported === NO_PIN || revision < this.#reported) {
			this.#send(revision);
		}
		return () => {
			if (this.#pins.delete(pin) && revision === this.#reported && this.#oldest() !== revision) {
				this.#send(this.#oldest());
			}
		};
	}

	tick(): void {
		this.#now += 1;
		if (this.#pins.size === 0 || this.#now % this.#ticksFor(REPEAT_MILLISECONDS) !== 0) {
			return;
		}
		for (const pin of this.#pins) {
			const progress = pin.progressOf();
			if (!pin.isCompacted()) {
				pin.pinnedAt = this.#now;
				pin.expiresAt = this.#now + this.#ticksFor(LIFETIME_MILLISECONDS);
			} else if (progress !== pin.progress && this.#now - pin.pinnedAt < this.#ticksFor(EXTENDED_MILLISECONDS_MAX)) {
				pin.progress = progress;
				pin.expiresAt = this.#now + this.#ticksFor(LIFETIME_MILLISECONDS);
			} else if (pin.expiresAt <= this.#now) {
				this.#pins.delete(pin);
			}
		}
		this.#send(this.#oldest());
	}

	#oldest(): number {
		let oldest = NO_PIN;
		for (const { revision } of this.#pins) {
			oldest = oldest === NO_PIN ? revision : Math.min(oldest, revision);
		}
		return oldest;
	}

	#send(oldest: number): void {
		this.#reported = oldest;
		this.#report(oldest);
	}
}
