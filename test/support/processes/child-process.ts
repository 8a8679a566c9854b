/** Starts a test script or another program as a child process, collects its output, and reports how it exited. */
import { type ChildProcess, spawn } from 'node:child_process';
import { trackChild } from '../cleanup.ts';
import { cleanEnvironment } from './run.ts';

export interface Ended {
	readonly code: number | null;
	readonly signal: string | null;
	/** Stdout and stderr, interleaved in the order of arrival. */
	readonly output: string;
}

export interface Child {
	readonly process: ChildProcess;
	/** Resolves once the output so far matches. Rejects if the process exits first. */
	waitForOutput(pattern: RegExp): Promise<void>;
	readonly ended: Promise<Ended>;
	/** Writes to stdin. Only a process from `startProgram` has one. */
	writeInput(text: string): void;
}

export function startScript(script: string, args: readonly string[], environment: Readonly<Record<string, string>> = {}): Child {
	return attach(spawn(process.execPath, [script, ...args], { stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, ...environment } }));
}

/** The process is killed when the test process exits. */
export function startProgram(command: string, args: readonly string[], environment: Readonly<Record<string, string>> = {}): Child {
	const child = spawn(command, args, { stdio: 'pipe', env: cleanEnvironment(environment) });
	trackChild(child);
	return attach(child);
}

function attach(child: ChildProcess): Child {
	let collected = '';
	const listeners = new Set<() => void>();
	for (const output of [child.stdout, child.stderr]) {
		output?.setEncoding('utf8').on('data', (text: string) => {
			collected += text;
			for (const listener of [...listeners]) {
				listener();
			}
		});
	}
	const ended = new Promise<Ended>((resolve) => child.on('close', (code, signal) => resolve({ code, signal, output: collected })));
	const waitForOutput = (pattern: RegExp): Promise<void> =>
		new Promise((resolve, reject) => {
			const check = (): void => {
				if (pattern.test(collected)) {
					listeners.delete(check);
					resolve();
				}
			};
			listeners.add(check);
			check();
			void ended.then(({ code, signal }) => reject(new Error(`the process exited (${code ?? signal}) before it printed ${pattern}: ${collected}`)));
		});
	return { process: child, waitForOutput, ended, writeInput: (text) => void child.stdin?.write(text) };
}
