/** `AbortSignal.any`, with a fallback for Node before 20.3. */

/** Returns a signal that is aborted as soon as one of `signals` is, with the same reason. */
export function anySignal(signals: readonly AbortSignal[]): AbortSignal {
	if (typeof AbortSignal.any === 'function') {
		return AbortSignal.any([...signals]);
	}
	const controller = new AbortController();
	const abort = (): void => {
		for (const signal of signals) {
			signal.removeEventListener('abort', abort);
		}
		controller.abort(signals.find((signal) => signal.aborted)?.reason);
	};
	for (const signal of signals) {
		signal.addEventListener('abort', abort);
	}
	if (signals.some((signal) => signal.aborted)) {
		abort();
	}
	return controller.signal;
}
