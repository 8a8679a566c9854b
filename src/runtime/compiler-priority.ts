/**
 * V8 compiles on threads of its own, for milliseconds at a time and for as long as any code warms up. Where cores are few, such a thread takes the core
 * of the actor that woke it, unless it has a lower priority. Only Linux has priorities by thread.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { constants, getPriority, setPriority } from 'node:os';

const THREADS = '/proc/self/task';
/** A third of another thread's share, and not less: they also collect garbage, and a busy member must warm up too. */
const NICER_BY = 5;

/** False: the system does not allow it, and they stay as they are. */
export function lowerCompilerPriority(): boolean {
	try {
		const priority = Math.min(constants.priority.PRIORITY_LOW, getPriority() + NICER_BY);
		for (const thread of readdirSync(THREADS)) {
			if (readFileSync(`${THREADS}/${thread}/comm`, 'latin1') === 'V8Worker\n') {
				setPriority(Number(thread), priority);
			}
		}
		return true;
	} catch {
		return false;
	}
}
