/** Handles stop signals: the first requests a graceful stop, and a later one forces it. */

/** A signal repeated within this time is ignored. One Ctrl-C can arrive twice: from the terminal, and forwarded by npm. */
const SAME_PRESS_MILLISECONDS = 250;

export interface StopListener {
	/** Called for the first signal. */
	requested(signal: NodeJS.Signals): void;
	/** Called for each later signal. */
	forced(signal: NodeJS.Signals): void;
}

export function onStopSignals(signals: readonly NodeJS.Signals[], listener: StopListener): void {
	let requestedAt: number | null = null;
	for (const signal of signals) {
		process.on(signal, () => {
			const now = performance.now();
			if (requestedAt === null) {
				requestedAt = now;
				listener.requested(signal);
			} else if (now - requestedAt > SAME_PRESS_MILLISECONDS) {
				listener.forced(signal);
			}
		});
	}
}
