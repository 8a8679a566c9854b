/**
 * Schedules the socket writes of an API worker's HTTP/2 connections. Responses and stream messages are normally flushed at the end of the event loop
 * iteration that produced them. If many connections have stream messages, the connections are flushed in batches instead, because writing one watch
 * event to a thousand connections would delay the next request. Each batch runs as a separate time slice, interleaved with the thread's other work.
 * The chunks of large range responses ("heavy" output) are sent in the same way.
 */
import { H2_STREAM_WRITES_PER_SLICE } from '../../../base/limits.ts';

export interface Flushable {
	flush(): void;
	/** Called when the connection reaches the front of the queue. */
	flushQueued(): void;
	/** Called when the connection may send the next chunk of a large range response. */
	flushHeavy(): void;
}

export interface FlushTiming {
	/** Runs `work` after the current task, before any further I/O. */
	atEnd(work: () => void): void;
	/** Runs `work` after pending input has been read. */
	soon(work: () => void): void;
	/** Runs `work` as a time slice (scheduling/fair-queue.ts). */
	slice(work: () => void): void;
}

/** Each connection in `#heavy` is served within roughly this many time slices. */
const HEAVY_SLICES_PER_ROUND = 16;

export class FlushScheduler {
	readonly #timing: FlushTiming;
	#urgent: Flushable[] = [];
	/** A FIFO queue that holds each connection at most once. */
	#queue: Flushable[] = [];
	/** The FIFO queue of connections with large responses. */
	readonly #heavy: Flushable[] = [];
	#isEndScheduled = false;
	#isSliceScheduled = false;

	constructor(timing: FlushTiming) {
		this.#timing = timing;
	}

	/** Flushes the connection at the end of this iteration. */
	add(connection: Flushable): void {
		this.#urgent.push(connection);
		this.#scheduleEnd();
	}

	/** Flushes the connection in the next iteration, after other connections have been read. Used when its output does not fit in one write. */
	addLater(connection: Flushable): void {
		this.#timing.soon(() => this.add(connection));
	}

	/** Queues a connection that has a chunk of a large range response to send. */
	addHeavy(connection: Flushable): void {
		if (this.#heavy.push(connection) === 1) {
			this.#timing.slice(this.#heavySlice);
		}
	}

	/** Appends the connection to the queue that is flushed in batches. */
	addQueued(connection: Flushable): void {
		this.#queue.push(connection);
		if (!this.#isSliceScheduled) {
			this.#scheduleEnd();
		}
	}

	#flushUrgent(): void {
		const urgent = this.#urgent;
		this.#urgent = [];
		for (const connection of urgent) {
			connection.flush();
		}
	}

	#flushQueue(): void {
		// Set the flag first, so that `addQueued` schedules nothing during the loop. The code after the loop does the scheduling.
		this.#isSliceScheduled = true;
		for (const connection of this.#queue.splice(0, H2_STREAM_WRITES_PER_SLICE)) {
			connection.flushQueued();
		}
		this.#isSliceScheduled = this.#queue.length > 0;
		if (this.#isSliceScheduled) {
			this.#timing.slice(this.#nextSlice);
		}
	}

	readonly #heavySlice = (): void => {
		const first = this.#heavy.splice(0, Math.ceil(this.#heavy.length / HEAVY_SLICES_PER_ROUND));
		if (this.#heavy.length > 0) {
			this.#timing.slice(this.#heavySlice);
		}
		for (const connection of first) {
			connection.flushHeavy();
		}
	};

	readonly #nextSlice = (): void => {
		this.#flushUrgent();
		this.#flushQueue();
	};

	readonly #atEnd = (): void => {
		this.#isEndScheduled = false;
		this.#flushUrgent();
		if (this.#queue.length > 0 && !this.#isSliceScheduled) {
			this.#flushQueue();
		}
	};

	#scheduleEnd(): void {
		if (!this.#isEndScheduled) {
			this.#isEndScheduled = true;
			this.#timing.atEnd(this.#atEnd);
		}
	}
}
