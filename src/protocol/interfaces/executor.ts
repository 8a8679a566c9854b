/** Runs a callback, such as an I/O completion, as one step of the actor loop. The actor's endIteration() is called afterwards. */
export interface Executor {
	/** Schedules `work` on the actor's thread. `work` never runs while another step is in progress. */
	run(work: () => void): void;
}

/** Returns a function that schedules the next step of a job, unless one is already waiting. A job therefore cannot take more than its share. */
export function schedulerOf(executor: Executor, step: () => void): () => void {
	let isScheduled = false;
	const run = (): void => {
		isScheduled = false;
		step();
	};
	return () => {
		if (!isScheduled) {
			isScheduled = true;
			executor.run(run);
		}
	};
}
