/**
 * Runs a test script that would have its own machine in production, and so should get only spare CPU time during a measurement. The script starts at
 * normal priority: in the scheduler's idle class, Node can take more than a minute to start on a busy machine.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { trackChild } from '../cleanup.ts';

/** The process has an IPC channel, and is killed when the test process exits. */
export function startScript(program: string, args: readonly string[] = []): ChildProcess {
	const child = spawn(process.execPath, [program, ...args], { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
	trackChild(child);
	return child;
}

export function moveToIdleClass(child: ChildProcess): void {
	execFileSync('chrt', ['--all-tasks', '--idle', '--pid', '0', String(child.pid)]);
}
