/**
 * Throttles the store's background work: compaction, hashing and key counting. Jobs run round-robin in time slices, with a pause before each. A slice
 * may run for a third of the time that the thread worked during the pause, which gives background work a quarter of a saturated thread. Without that
 * share, compaction would fall behind under load and the store would keep growing.
 */
import { performance } from 'node:perf_hooks';
import type { Executor } from '../../protocol/interfaces/executor.ts';
import type { WorkSlice } from '../../protocol/interfaces/work-slice.ts';
import { LOOP_CLOCK, type LoopClock } from './loop-clock.ts';

export interface ThreadClock extends Pick<LoopClock, 'now' | 'after'> {
	/** Total milliseconds for which the thread has been busy. */
	worked(): number;
}

interface Slice {
	readonly work: () => void;
	readonly isWriteHeavy: boolean;
}

const PAUSE_MILLISECONDS = 1;
const PAUSE_MILLISECONDS_LOADED = 6;
/** The longest pause applies once other work takes this fraction of the thread's time. */
const LOADED = 0.25;
/** The load is a moving average over about this many pauses. */
const LOAD_PAUSES = 32;
/** The length of a slice, as a fraction of the other work since the previous one. */
const SHARE = 1 / 3;
/** Slices are short, because an incoming request must wait for the running slice to finish. */
const SLICE_MILLISECONDS_MIN = 0.5;
const SLICE_MILLISECONDS_IDLE = 1;
const SLICE_MILLISECONDS_MAX = 10;
const SLICE_MILLISECONDS_MAX_SHORT = 1;
/** The thread counts as idle if it was busy for less than this between slices. The scheduler's own overhead is below this value. */
const IDLE_MILLISECONDS = 0.25;

const THREAD_CLOCK: ThreadClock = { ...LOOP_CLOCK, worked: () => performance.eventLoopUtilization().active };

export class BackgroundBudget implements Executor, WorkSlice {
	/** For a job whose scattered writes delay the WAL's fsyncs. Its pauses grow with the load of the thread. */
	readonly writeHeavy: Executor = { run: (work) => this.#enqueue({ work, isWriteHeavy: true }) };
	readonly #executor: Executor;
	readonly #clock: ThreadClock;
	/** The next slice of each job. Invariant: a slice is scheduled or running if and only if this queue is not empty. */
	readonly #slices: Slice[] = [];
	#pausedAt = 0;
	#workedBefore = 0;
	#endsAt = 0;
	/** The fraction of the pauses that the thread spent on other work. */
	#load = 0;

	constructor(executor: Executor, clock: ThreadClock = THREAD_CLOCK) {
		this.#executor = executor;
		this.#clock = clock;
	}

	run(work: () => void): void {
		this.#enqueue({ work, isWriteHeavy: false });
	}

	begin(isShort = false): void {
		const now = this.#clock.now();
		const worked = this.#clock.worked() - this.#workedBefore;
		const isIdle = worked < IDLE_MILLISECONDS;
		this.#load += ((isIdle ? 0 : worked / Math.max(worked, now - this.#pausedAt)) - this.#load) / LOAD_PAUSES;
		const longest = isShort ? SLICE_MILLISECONDS_MAX_SHORT : SLICE_MILLISECONDS_MAX;
		this.#endsAt = now + Math.min(Math.max(isIdle ? SLICE_MILLISECONDS_IDLE : SLICE_MILLISECONDS_MIN, SHARE * worked), longest);
	}

	isSpent(): boolean {
		return this.#clock.now() >= this.#endsAt;
	}

	#enqueue(slice: Slice): void {
		if (this.#slices.push(slice) === 1) {
			this.#pause();
		}
	}

	#pause(): void {
		this.#pausedAt = this.#clock.now();
		this.#workedBefore = this.#clock.worked();
		const load = this.#slices[0]?.isWriteHeavy === true ? Math.min(1, this.#load / LOADED) : 0;
		const milliseconds = Math.round(PAUSE_MILLISECONDS + load * (PAUSE_MILLISECONDS_LOADED - PAUSE_MILLISECONDS));
		this.#clock.after(milliseconds, () => this.#executor.run(() => this.#runFirst()));
	}

	#runFirst(): void {
		// The slice stays in the queue while it runs. Otherwise, queuing the job's next slice would start a second timer.
		this.#slices[0]?.work();
		this.#slices.shift();
		if (this.#slices.length > 0) {
			this.#pause();
		}
	}
}
