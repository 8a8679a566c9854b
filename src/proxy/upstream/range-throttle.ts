/**
 * Limits the concurrent ranges of a client connection while many of its reads are deferred (range-memory.ts). Its further reads will probably be
 * deferred too, after the member has sent their first window. Hundreds of them would delay all other clients on the shared upstream connection.
 */
import type { Cancelable } from './fast-link.ts';

/** The throttle starts at this many deferred reads, and ends when no read waits. */
const DEFERRED_READS_MIN = 4;
/** Each deferral resets the limit to this value. Every other response raises it by one, so that small reads soon run at full speed. */
const LIMIT_MIN = 1;

export class RangeThrottle {
	/** Oldest first. Each is an open stream of the client, which bounds the queue. */
	readonly #waiting = new Set<() => void>();
	#limit = Number.POSITIVE_INFINITY;
	#inFlight = 0;
	#deferredReads = 0;

	get isActive(): boolean {
		return this.#limit !== Number.POSITIVE_INFINITY;
	}

	/** Counts a deferred read until `deferral` resolves. Returns true if this starts the throttle. */
	countDeferral(deferral: Promise<void>): boolean {
		const wasActive = this.isActive;
		this.#deferredReads += 1;
		if (wasActive || this.#deferredReads >= DEFERRED_READS_MIN) {
			this.#limit = LIMIT_MIN;
		}
		void deferral.then(() => {
			this.#deferredReads -= 1;
			this.#advance();
		});
		return this.isActive && !wasActive;
	}

	/** Resolves when the call may be sent, or is canceled. `leave` must follow in both cases. */
	enter(call: Cancelable): Promise<void> {
		return new Promise((resolve) => {
			const start = (): void => {
				if (this.#waiting.delete(start)) {
					this.#inFlight += 1;
					resolve();
				}
			};
			this.#waiting.add(start);
			call.onCanceled?.(start);
			this.#advance();
		});
	}

	leave(hasResponse: boolean): void {
		this.#inFlight -= 1;
		this.#limit += hasResponse ? 1 : 0;
		this.#advance();
	}

	#advance(): void {
		if (this.#deferredReads === 0 && this.#waiting.size === 0) {
			this.#limit = Number.POSITIVE_INFINITY;
		}
		for (const start of this.#waiting) {
			if (this.#inFlight >= this.#limit) {
				return;
			}
			start();
		}
	}
}
