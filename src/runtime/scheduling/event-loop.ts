/** Everything that the gRPC transport needs of its thread's time and scheduling. The simulator implements it in virtual time. */
import { fairQueue } from './fair-queue.ts';
import { LOOP_CLOCK, type LoopClock } from './loop-clock.ts';

export interface EventLoop extends LoopClock {
	/** Runs `work` after the current task, before any further I/O. */
	atEnd(work: () => void): void;
	/** Runs `work` as a time slice (fair-queue.ts). */
	slice(work: () => void): void;
	/** Runs `work` repeatedly, until the returned function is called. */
	every(milliseconds: number, work: () => void): () => void;
}

export const EVENT_LOOP: EventLoop = {
	...LOOP_CLOCK,
	atEnd: queueMicrotask,
	slice: fairQueue.add,
	every: (milliseconds, work) => {
		const timer = setInterval(work, milliseconds);
		return () => clearInterval(timer);
	},
};
