/** Lowers the priority of a background thread, so that the actors get the CPU first. */
import os from 'node:os';

/** Not the lowest priority, because the work must still finish on a saturated machine. */
const NICENESS = 10;

/** Only Linux has a nice value for each thread. Elsewhere, and if the call fails, the thread keeps its priority. */
export function lowerThreadPriority(): boolean {
	if (process.platform !== 'linux') {
		return false;
	}
	try {
		os.setPriority(0, NICENESS);
		return true;
	} catch {
		return false;
	}
}
