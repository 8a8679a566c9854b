/**
 * Tracks what a test is currently waiting for. Shortly before the file's timeout, all pending waits fail with their descriptions, so that a hanging
 * test shows where it was stuck and cleans up normally. Every wait for a process, a response or a condition goes through here.
 */

/** The environment variable in which the runner passes the file's deadline, in milliseconds since the epoch. If it is unset, waits never fail. */
export const ENDS_AT = 'TEST_ENDS_AT';
/** How long before the deadline the waits fail: first those of the test, and later those that hang during its cleanup. */
const RESERVES_MS = [15_000, 5_000];

interface Wait {
	readonly what: string;
	readonly since: number;
	readonly fail: (error: Error) => void;
}

const pending = new Set<Wait>();

const endsAt = process.env[ENDS_AT];
if (endsAt !== undefined) {
	for (const reserve of RESERVES_MS) {
		setTimeout(onDeadline, Math.max(0, Number(endsAt) - reserve - Date.now())).unref();
	}
}

/** Settles like `promise`, or rejects shortly before the file's deadline. */
export function waitingFor<T>(what: string, promise: Promise<T>): Promise<T> {
	return new Promise((resolve, reject) => {
		const wait = { what, since: performance.now(), fail: reject };
		pending.add(wait);
		promise.then(resolve, reject).finally(() => pending.delete(wait));
	});
}

/** A file that times out without this output had a blocked event loop. */
function onDeadline(): void {
	console.log(`about to time out, with ${pending.size} tracked waits and these resources: ${process.getActiveResourcesInfo().join(', ')}`);
	failWaits();
}

/** Rejects all pending waits. Each error lists all of them, oldest first. */
export function failWaits(): void {
	const lines = [...pending].map(({ what, since }) => `waits for ${what}, since ${Math.round(performance.now() - since)} ms`);
	for (const { fail } of pending) {
		fail(new Error(`this test file is about to time out, and it still\n${lines.join('\n')}`));
	}
}
