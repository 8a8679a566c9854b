/** Sends a signal that stops a process, and waits for it to take effect. On a busy machine, a process can run for some milliseconds more, and respond to a later request. */
import { globSync, readFileSync } from 'node:fs';

const WITHIN_MS = 10_000;
const POLL_MS = 1;
/** The /proc states of a stopped or exited thread. */
const STOPPED_STATES = ['T', 't', 'X', 'Z'];

/** Returns once all threads of the process are stopped or it has exited. Without /proc, it returns immediately. */
export function stopProcess(pid: number, signal: 'SIGSTOP' | 'SIGKILL' = 'SIGSTOP'): void {
	try {
		process.kill(pid, signal);
	} catch {
		return;
	}
	const end = performance.now() + WITHIN_MS;
	while (globSync(`/proc/${pid}/task/*/stat`).some(isRunning) && performance.now() < end) {
		Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
	}
}

function isRunning(file: string): boolean {
	try {
		const text = readFileSync(file, 'utf8');
		return !STOPPED_STATES.includes(text.charAt(text.lastIndexOf(')') + 2));
	} catch {
		return false;
	}
}
