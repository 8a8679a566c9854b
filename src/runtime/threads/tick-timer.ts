/**
 * Determines how many ticks are due for the actors of a thread that share a tick interval.
 *
 * However long a thread was paused, each of its clocks then advances by at most one heartbeat interval. Otherwise a follower that resumed would
 * conclude that the leader had timed out. A clock with shorter ticks catches up to that limit, so that it keeps pace with the others. If it
 * dropped its missed ticks, a CPU limit would slow down Raft's timeouts, but not the leases and requests that depend on them.
 */
export interface TickOptions {
	readonly tickMilliseconds: number;
	readonly heartbeatMilliseconds: number;
}

export class TickTimer {
	readonly #milliseconds: number;
	/** The most ticks that are delivered at once. */
	readonly #ticksMax: number;
	#hasFired = false;
	/** The time up to which ticks have been delivered or dropped. */
	#tickedAt = performance.now();
	readonly #fire: () => void;
	#timer: NodeJS.Timeout;
	/** The number of ticks between two wake-ups. */
	#batchTicks = 1;

	/** Starts the timer. `wake` is called when a tick may be due. */
	constructor({ tickMilliseconds, heartbeatMilliseconds }: TickOptions, wake: () => void) {
		this.#milliseconds = tickMilliseconds;
		this.#ticksMax = Math.ceil(heartbeatMilliseconds / tickMilliseconds);
		// Defer the tick until sockets and ports have been read. Otherwise, after a stall, a follower could time out with heartbeats still unread.
		this.#fire = () => {
			this.#hasFired = true;
			wake();
		};
		this.#timer = setInterval(this.#fire, tickMilliseconds);
	}

	/** While ticks are batched, the timer wakes the thread only once per heartbeat interval, which saves CPU time. */
	setBatched(isBatched: boolean): void {
		const batchTicks = isBatched ? this.#ticksMax : 1;
		if (batchTicks !== this.#batchTicks) {
			this.#batchTicks = batchTicks;
			clearInterval(this.#timer);
			this.#timer = setInterval(this.#fire, batchTicks * this.#milliseconds);
		}
	}

	/**
	 * Returns the number of ticks to deliver now, and restarts the interval if there are any. It reads the clock, because a steady stream of messages
	 * can starve timers while a busy leader must keep sending heartbeats.
	 */
	takeDue(): number {
		const now = performance.now();
		const elapsedTicks = Math.floor((now - this.#tickedAt) / this.#milliseconds);
		const ticks = Math.min(this.#ticksMax, Math.max(elapsedTicks, Number(this.#hasFired)));
		if (ticks > 0) {
			this.#hasFired = false;
			this.#tickedAt = ticks === this.#ticksMax ? now : Math.min(now, this.#tickedAt + ticks * this.#milliseconds);
			this.#timer.refresh();
		}
		return ticks;
	}

	stop(): void {
		clearInterval(this.#timer);
	}
}
