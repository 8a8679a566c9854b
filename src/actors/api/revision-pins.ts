/**
 * Pins the revisions that an API worker's long-running reads use. The store actor is notified of the oldest pin and keeps that revision's data even
 * after compaction. The notification is asynchronous, so a read must still check its revision with isStillReadable (mvcc/compaction.ts).
 */
import { assert } from '../../base/assert.ts';
import { NO_PIN } from '../../protocol/messages.ts';

export class RevisionPins {
	/** One entry per read. */
	readonly #pins = new Set<{ readonly revision: number }>();
	readonly #report: (oldest: number) => void;
	#reported = NO_PIN;

	/** `report` is called whenever the oldest pinned revision changes, with NO_PIN if there is none. */
	constructor(report: (oldest: number) => void) {
		this.#report = report;
	}

	/** Pins the revision until the returned function is called. */
	pin(revision: number): () => void {
		assert(revision > NO_PIN, () => `cannot pin revision ${revision}`);
		const pin = { revision };
		this.#pins.add(pin);
		this.#maybeReport();
		return () => {
			this.#pins.delete(pin);
			this.#maybeReport();
		};
	}

	/** A linear scan is fine: few long reads run at the same time. */
	#maybeReport(): void {
		const oldest = this.#pins.size === 0 ? NO_PIN : Math.min(...Array.from(this.#pins, ({ revision }) => revision));
		if (oldest !== this.#reported) {
			this.#reported = oldest;
			this.#report(oldest);
		}
	}
}
