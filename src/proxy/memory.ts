/**
 * Gives back what the creation of many watchers has left behind: clients that all come at once, as after a restart, leave several times the memory that their watchers need, and a
 * process that only passes events on would keep it.
 */
import { Session } from 'node:inspector';

const LOOK_MILLISECONDS = 2_000;
const WATCHERS_MIN = 10_000;
/** So many times the watchers of last time: while they grow, it is done a few times in all. */
const GROWTH = 1.5;

/** count: watchers now. Gives what ends it. */
export function giveBackMemory(count: () => number): () => void {
	let collected = WATCHERS_MIN / GROWTH;
	let last = 0;
	const timer = setInterval(() => {
		const now = count();
		// Not while they still come.
		if (now === last && now >= collected * GROWTH) {
			collected = now;
			collect();
		}
		last = now;
	}, LOOK_MILLISECONDS);
	return () => clearInterval(timer);
}

/** An in-process inspector session opens no port, and is the one public way to ask for a full collection without a V8 flag. */
function collect(): void {
	const session = new Session();
	session.connect();
	session.post('HeapProfiler.collectGarbage', () => void setImmediate(() => session.disconnect()));
}
