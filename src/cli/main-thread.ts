/**
 * In the place of a thread's pool: the actors run on the process's own thread (--placement=main). The process has then one copy of the program to load and one heap,
 * and what main does beside, such as a page of metrics, takes the actors' time.
 */
import type { ThreadTask } from '../runtime/control.ts';
import type { ThreadPool } from '../runtime/thread-pool.ts';

export function openMainThread(): ThreadPool {
	return {
		isMainThread: true,
		run: async (task) => {
			const { run } = await import('../../workers/actors.ts');
			return run(task as ThreadTask);
		},
		// What goes wrong here is the process's own mistake, and ends it (daemon.ts).
		on: () => {},
		close: async () => {},
		destroy: async () => {},
	};
}
