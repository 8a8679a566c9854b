/** Throttles the backup process with short pauses, in which the member has the CPU caches and the disk to itself. */
import { pauseAfter } from '../../../base/pacing.ts';
import { collectIfDue } from '../../../runtime/garbage.ts';

/** Called after each small unit of work. Blocks until the work may continue. */
export type Pause = () => void;

/** How long to work between pauses. It is short, so that a waiting client request is barely delayed. */
const WORK_MILLISECONDS = 4;
/** Caps the pause after a long step that cannot be split. */
const PAUSE_MILLISECONDS_MAX = 100;

export const NO_PAUSE: Pause = () => {};

export function createThrottle(): Pause {
	const never = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
	let began = performance.now();
	let before = process.cpuUsage();
	return () => {
		if (performance.now() - began >= WORK_MILLISECONDS) {
			collectIfDue();
			// Only CPU time counts as work, so that a busy machine or a slow target does not lengthen the pauses too.
			const { user, system } = process.cpuUsage(before);
			const worked = (user + system) / 1_000;
			Atomics.wait(never, 0, 0, Math.min(PAUSE_MILLISECONDS_MAX, pauseAfter('backup', worked)));
			began = performance.now();
			before = process.cpuUsage();
		}
	};
}

export async function* withPauses(content: AsyncIterable<Uint8Array>, pause: Pause): AsyncGenerator<Uint8Array, void, undefined> {
	for await (const bytes of content) {
		yield bytes;
		pause();
	}
}
