/**
 * Tracks the timeouts of one API worker's gRPC calls: requests that are still being read, and calls with a deadline. It also counts the bytes of
 * input that has no reservation in the pool. The engine (http2/rpc-engine.ts) calls `expire` periodically.
 */
import { Arrivals, type Arriving } from '../../../base/arrivals.ts';

export interface TimedCall extends Arriving {
	/** The gRPC deadline, in milliseconds on the engine's clock. Infinity if there is none. */
	readonly deadline: number;
	/** The time by which the whole request must have arrived. */
	readonly readDeadline: number;
	readonly isReading: boolean;
	readonly isOver: boolean;
	expire(): void;
}

export interface LedgerOptions {
	readonly bufferedBytesMax: number;
	/** Called with each new deadline, and by `expire` with each deadline that has not passed, so that the engine can schedule its next check. */
	readonly timed: (deadline: number) => void;
}

const NEARLY_FULL_FRACTION = 7 / 8;

export class CallLedger {
	readonly #options: LedgerOptions;
	/** Ordered by read deadline, because all calls have the same read timeout. */
	readonly #reading = new Set<TimedCall>();
	readonly #timed = new Arrivals<TimedCall>();
	#buffered = 0;

	constructor(options: LedgerOptions) {
		this.#options = options;
	}

	get reading(): number {
		return this.#reading.size;
	}

	get timed(): number {
		return this.#timed.size;
	}

	get bufferedBytes(): number {
		return this.#buffered;
	}

	get isNearlyFull(): boolean {
		return this.#buffered > NEARLY_FULL_FRACTION * this.#options.bufferedBytesMax;
	}

	/** Starts tracking the call's deadline and, if the request is incomplete, its read timeout. Ignores a call that has already ended. */
	opened(call: TimedCall): void {
		if (call.isOver) {
			return;
		}
		if (call.isReading && call.readDeadline !== Number.POSITIVE_INFINITY) {
			this.#reading.add(call);
		}
		if (call.deadline !== Number.POSITIVE_INFINITY) {
			this.#timed.add(call);
			this.#options.timed(call.deadline);
		}
	}

	readDeadlineChanged(call: TimedCall): void {
		this.#reading.delete(call);
		if (call.readDeadline !== Number.POSITIVE_INFINITY) {
			this.#reading.add(call);
		}
	}

	requestRead(call: TimedCall): void {
		this.#reading.delete(call);
	}

	/** Adds `bytes`, which may be negative, to the buffered total. Returns false if the limit is exceeded, in which case the call must be ended. */
	bufferedChanged(bytes: number): boolean {
		this.#buffered += bytes;
		return this.#buffered <= this.#options.bufferedBytesMax;
	}

	closed(call: TimedCall): void {
		this.#timed.delete(call);
	}

	expire(now: number): void {
		for (const call of this.#timed.unsorted()) {
			if (call.deadline <= now) {
				this.#timed.delete(call);
				call.expire();
			} else {
				this.#options.timed(call.deadline);
			}
		}
		for (const call of this.#reading) {
			if (call.readDeadline > now) {
				break;
			}
			call.expire();
		}
	}
}
