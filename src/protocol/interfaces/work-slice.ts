/**
 * The time slice that limits how long background work may occupy an actor's thread. Deterministic code polls isSpent() instead of reading a clock. No
 * replicated state may depend on the work done per slice, which varies between runs. Implemented by scheduling/background-budget.ts.
 */
export interface WorkSlice {
	/** A short slice does not grow with the load of the thread. */
	begin(isShort?: boolean): void;
	/** True if the slice is used up. `records` is the number of items processed since the last call. */
	isSpent(records: number): boolean;
}
