/** Virtual time for the global timers, `node:timers/promises` and `performance.now`. */
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers/promises';

interface Timer {
	readonly at: number;
	readonly run: () => void;
}

export class VirtualClock {
	now = 0;
	#queue: Timer[] = [];

	after(milliseconds: number, run: () => void): Timer {
		const timer = { at: this.now + milliseconds, run };
		this.#queue.splice(this.#queue.findLastIndex(({ at }) => at <= timer.at) + 1, 0, timer);
		return timer;
	}

	/** Runs the next timer, and the promise callbacks that follow from it. */
	advance(): Promise<void> {
		const timer = this.#queue.shift();
		this.now = timer?.at ?? Number.POSITIVE_INFINITY;
		timer?.run();
		return new Promise((resolve) => setImmediate(resolve));
	}

	/** Returns a function that restores real time. */
	install(): () => void {
		const [globals, promises, { now }] = [{ setTimeout, clearTimeout }, { setTimeout: timers.setTimeout }, performance];
		Object.assign(globalThis, {
			setTimeout: (run: () => void, milliseconds: number) => this.after(milliseconds, run),
			clearTimeout: (timer: Timer) => {
				this.#queue = this.#queue.filter((each) => each !== timer);
			},
		});
		const delay = (milliseconds: number, _: unknown, options?: { signal?: AbortSignal }): Promise<void> =>
			new Promise((resolve, reject) => this.after(milliseconds, () => (options?.signal?.aborted ? reject(options.signal.reason) : resolve())));
		Object.assign(timers, { setTimeout: delay });
		performance.now = () => this.now;
		syncBuiltinESMExports();
		return () => {
			Object.assign(globalThis, globals);
			Object.assign(timers, promises);
			performance.now = now;
			syncBuiltinESMExports();
		};
	}
}
