/**
 * Runs a command so that it can be ended together with its descendants. A process group of its own would cut the command off from the terminal, where
 * it may prompt for a password. The descendants are therefore found by their parents, and on Linux also by a marker, an environment variable that
 * they inherit. The marker finds those whose parent has exited.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { orNull } from '../../../base/reason.ts';

interface RunningProcess {
	readonly pid: number;
	readonly parent: number;
}

const POLL_MILLISECONDS = 25;
/** A process survives SIGKILL if it belongs to another user, or is blocked in the kernel. */
const KILL_MILLISECONDS_MAX = 2_000;
/** Ends the command and the marked processes if standard input closes without a line, which means that this process has died. */
const WATCHDOG = `read -r child || exit; read -r _ && exit
for signal in TERM KILL; do
	kill -s $signal $child $(grep -ls "$0" /proc/[0-9]*/environ | cut -d/ -f3)
	child=$(kill -0 $child && echo $child) || child=
	sleep 0.5
done`;

export class ProcessTree {
	readonly child: ChildProcess;
	readonly #marker = `LOCKED_${randomBytes(16).toString('hex')}`;
	readonly #watchdog: ChildProcess;
	/** The processes found by the last search. They still belong to the tree after their parent has exited. */
	#found: ReadonlySet<number> = new Set();

	constructor([program = '', ...args]: readonly string[], env: Readonly<Record<string, string | undefined>>) {
		// The watchdog has its own process group, so that it survives a signal to this one. The container image has no shell, and runs without it.
		this.#watchdog = spawn('/bin/sh', ['-c', WATCHDOG, this.#marker], { stdio: ['pipe', 'ignore', 'ignore'], detached: true });
		this.#watchdog.on('error', () => {}).unref();
		this.#watchdog.stdin?.on('error', () => {});
		this.child = spawn(program, args, { stdio: ['ignore', 'inherit', 'inherit'], env: { ...env, [this.#marker]: '1' } });
		this.#watchdog.stdin?.write(`${this.child.pid ?? ''}\n`);
	}

	/** Sends SIGTERM to all processes, and SIGKILL to those that remain after `graceMs`. Returns the IDs of those that could not be ended. */
	async end(graceMs: number): Promise<readonly number[]> {
		const killAt = performance.now() + graceMs;
		let left = this.#search();
		signalAll(left, 'SIGTERM');
		while (left.length > 0 && performance.now() < killAt + KILL_MILLISECONDS_MAX) {
			await pause(POLL_MILLISECONDS);
			left = this.#search();
			if (performance.now() >= killAt) {
				signalAll(left, 'SIGKILL');
			}
		}
		return left;
	}

	/** Lets any remaining processes outlive this one. */
	disown(): void {
		this.#watchdog.stdin?.end('\n');
		this.child.unref();
	}

	#search(): readonly number[] {
		const { pid: childPid, exitCode, signalCode } = this.child;
		const running = listProcesses();
		const found = new Set(running.map(({ pid }) => pid).filter((pid) => this.#found.has(pid) || readProc(pid, 'environ').includes(this.#marker)));
		if (childPid !== undefined && exitCode === null && signalCode === null) {
			found.add(childPid);
		}
		// The iteration also visits the IDs that it adds.
		for (const ancestor of found) {
			for (const { pid } of running.filter(({ parent }) => parent === ancestor)) {
				found.add(pid);
			}
		}
		this.#found = found;
		return [...found];
	}
}

function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
	for (const pid of pids) {
		orNull(() => process.kill(pid, signal));
	}
}

/** Omits zombies, which remain forever in a container without an init process. */
function listProcesses(): readonly RunningProcess[] {
	const lines =
		process.platform === 'linux'
			? (orNull(() => readdirSync('/proc')) ?? [])
					.filter((name) => /^\d+$/.test(name))
					.map((pid) => readProc(Number(pid), 'stat').replace(/\(.*\)/s, ''))
			: (orNull(() => execFileSync('ps', ['-A', '-o', 'pid=', '-o', 'state=', '-o', 'ppid='], { encoding: 'utf8' })) ?? '').split('\n');
	return lines.flatMap((line) => {
		const [pid, state = 'Z', parent] = line.trim().split(/\s+/);
		return state.startsWith('Z') ? [] : [{ pid: Number(pid), parent: Number(parent) }];
	});
}

/** Returns an empty string if the process has exited, or if the file is not readable. */
function readProc(pid: number, file: 'stat' | 'environ'): string {
	return orNull(() => readFileSync(`/proc/${pid}/${file}`, 'latin1')) ?? '';
}
