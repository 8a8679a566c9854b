/** Names threads, so that `top -H`, `ps -L` and `perf` show what each one runs. Only Linux lets a program do this without native code. */
import { writeFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import { orNull } from '../../base/reason.ts';

/** Leaves the main thread alone, because its name is the name of the process, which `pkill` and service managers match. */
export function nameThread(name: string): void {
	if (!isMainThread && process.platform === 'linux') {
		// The kernel truncates the name to 15 characters. Without a writable /proc, the thread keeps Node's name.
		orNull(() => writeFileSync('/proc/thread-self/comm', name));
	}
}
