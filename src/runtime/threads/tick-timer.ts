/**
 * Determines when the next tick is due for the actors of a thread that share a tick interval. Missed ticks are dropped, not delivered in a burst.
 * Otherwise a follower that resumed after a pause would conclude that the leader had timed out.
 */
export class TickTimer {
	readonly #milliseconds: number;
	#isDue = false;
	#tickedAt = performance.now();
	readonly #timer: NodeJS.Timeout;

	/** Starts the timer. `wake` is called when a tick may be due. */
	constructor(milliseconds: number, wake: () => void) {
		this.#milliseconds = milliseconds;
		// Defer the tick until sockets and ports have been read. Otherwise, after a stall, a follower could time out with heartbeats still unread.
		this.#timer = setInterval(() => {
			this.#isDue = true;
			wake();
		}, milliseconds);
	}

	/** Also checks the clock, because a steady stream of messages can starve timers while a busy leader must keep sending heartbeats. */
	isDue(): boolean {
		return this.#isDue || performance.now() - this.#tickedAt >= this.#milliseconds;
	}

	/** Marks the tick as delivered, and restarts the interval. */
	markTicked(): void {
		this.#isDue = false;
		this.#tickedAt = performance.now();
		this.#timer.refresh();
	}

	stop(): void {
		clearInterval(this.#timer);
	}
}
