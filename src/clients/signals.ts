/** Signal handling for commands that must release something before they exit. */

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

/** Returns an AbortSignal that is aborted on the first SIGINT or SIGTERM. A second signal of the same kind ends the process immediately. */
export function untilSignal(): AbortSignal {
	const controller = new AbortController();
	for (const signal of SIGNALS) {
		process.once(signal, () => controller.abort(signal));
	}
	return controller.signal;
}

export function aborted(...signals: readonly AbortSignal[]): Promise<void> {
	const any = AbortSignal.any([...signals]);
	return new Promise((resolve) => {
		if (any.aborted) {
			resolve();
		}
		any.addEventListener('abort', () => resolve(), { once: true });
	});
}

/** Runs `cleanUp` before the process exits or is ended by one of the signals. Returns a function that cancels this, which `cleanUp` must call. */
export function beforeExit(signals: readonly NodeJS.Signals[], cleanUp: () => void): () => void {
	const onSignal = (signal: NodeJS.Signals): void => {
		cleanUp();
		// Remove the listener that ignores SIGHUP without a terminal, because the command cannot continue after its cleanup.
		process.removeAllListeners('SIGHUP');
		// This handler is no longer registered, so raising the signal again terminates the process.
		process.kill(process.pid, signal);
	};
	process.once('exit', cleanUp);
	for (const signal of signals) {
		process.once(signal, onSignal);
	}
	return () => {
		process.off('exit', cleanUp);
		for (const signal of signals) {
			process.off(signal, onSignal);
		}
	};
}
