/**
 * Hedges a lease renewal: while the member in use is silent, the renewal also goes to the following ones. The earlier attempts stay open, because a
 * client cannot tell a hung member from a slow link, and a new connection on such a link would take longer than the lease lasts.
 */

/** The fraction of the remaining time after which the next attempt starts. */
const PATIENCE_SHARE = 1 / 3;
const PATIENCE_MILLISECONDS_MIN = 1_000;

/**
 * Returns the first response, or the error of `first`. Errors of the later attempts are ignored. `sendElsewhere` is given the number of endpoints to
 * skip, starting with 1, and the remaining time.
 */
export async function hedged<Response>(
	first: Promise<Response>,
	timeoutMs: number,
	sendElsewhere: (skipped: number, timeoutMs: number) => Promise<Response>,
): Promise<Response> {
	let timer: ReturnType<typeof setTimeout> | undefined;
	const later = new Promise<Response>((resolve) => {
		const schedule = (skipped: number, remainingMs: number): void => {
			const patienceMs = Math.max(PATIENCE_MILLISECONDS_MIN, remainingMs * PATIENCE_SHARE);
			if (patienceMs < remainingMs) {
				timer = setTimeout(() => {
					sendElsewhere(skipped, remainingMs - patienceMs).then(resolve, () => {});
					schedule(skipped + 1, remainingMs - patienceMs);
				}, patienceMs);
			}
		};
		schedule(1, timeoutMs);
	});
	try {
		return await Promise.race([first, later]);
	} finally {
		clearTimeout(timer);
	}
}
