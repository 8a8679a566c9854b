/** Schedules an iteration of the api actor to send its queued messages. Needed because client requests arrive between iterations. */
import type { Executor } from '../../protocol/interfaces/executor.ts';

const NOOP = (): void => {};

export class Wakeup {
	/** True if an iteration is running or scheduled. */
	isAwake = false;
	readonly #executor: Executor;

	constructor(executor: Executor) {
		this.#executor = executor;
	}

	wake(): void {
		if (!this.isAwake) {
			this.isAwake = true;
			this.#executor.run(NOOP);
		}
	}
}
