/**
 * Tells when a burst of large values is over, and the thread has little to do: what would hold up the next burst is best done then.
 * It knows nothing of that work.
 */

/** Some moments from now, says whether this thread has had little to do meanwhile. */
export type Pause = (done: (isQuiet: boolean) => void) => void;

/** Less is no burst. */
const BURST_BYTES_MIN = 4 * 2 ** 20;
/** Who has written values often reads them next, or has others do so. */
const PAUSE_MILLISECONDS = 25;
const QUIET_SHARE_MAX = 0.2;
/** A thread that stays busy has no better moment. */
const PAUSES_MAX = 40;

export class Bursts {
	readonly #over: (bytes: number) => void;
	readonly #pause: Pause;
	/** Bytes of large values in all: by now, and before the burst that is under way. */
	#bytes = 0;
	#bytesBefore = 0;
	#isClosed = false;

	constructor(over: (bytes: number) => void, pause: Pause = pauseOfThread) {
		this.#over = over;
		this.#pause = pause;
	}

	/** So many bytes of large values were put since the engine was opened. */
	written(largeBytes: number): void {
		const isFirst = this.#bytes === this.#bytesBefore && largeBytes > this.#bytes;
		this.#bytes = largeBytes;
		if (isFirst) {
			this.#awaitQuiet(PAUSES_MAX);
		}
	}

	close(): void {
		this.#isClosed = true;
	}

	#awaitQuiet(pausesLeft: number): void {
		this.#pause((isQuiet) => {
			if (this.#isClosed) {
				return;
			}
			if (!isQuiet && pausesLeft > 1) {
				this.#awaitQuiet(pausesLeft - 1);
				return;
			}
			const bytes = this.#bytes - this.#bytesBefore;
			this.#bytesBefore = this.#bytes;
			if (isQuiet && bytes >= BURST_BYTES_MIN) {
				this.#over(bytes);
			}
		});
	}
}

function pauseOfThread(done: (isQuiet: boolean) => void): void {
	const before = performance.eventLoopUtilization();
	setTimeout(() => done(performance.eventLoopUtilization(before).utilization < QUIET_SHARE_MAX), PAUSE_MILLISECONDS).unref();
}
