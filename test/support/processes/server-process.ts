/** Controls a quorate or etcd server process: starts it and waits until it is ready, and kills, pauses, resumes, stops or restarts it. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, fstatSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { trackChild } from '../cleanup.ts';
import { delay, eventually } from '../eventually.ts';
import { waitingFor } from '../waits.ts';
import { cleanEnvironment } from './run.ts';
import { stopProcess } from './stop-process.ts';

export interface ServerSpec {
	readonly name: string;
	readonly command: string;
	readonly args: readonly string[];
	readonly env: Readonly<Record<string, string>>;
	/** Returns true if this output line means that the server accepts clients. */
	isReady(line: string): boolean;
	/** Defaults to a minute. */
	readonly readyWithinMs?: number;
	/** Receives the output instead of `lines`, so that a benchmark spends no CPU time on reading it. */
	readonly logFile?: string;
}

export interface Ended {
	readonly code: number | null;
	readonly signal: NodeJS.Signals | null;
}

/** The process exited before it was ready. */
export class NotReadyError extends Error {
	override readonly name = 'NotReadyError';
	readonly ended: Ended;

	constructor(message: string, ended: Ended) {
		super(message);
		this.ended = ended;
	}
}

const READY_WITHIN_MS = 60_000;
const READY_POLL_MS = 10;
const STOP_WITHIN_MS = 20_000;
const LINES_MAX = 20_000;
const TAIL_LINES = 30;
/** No signal from a test explains these: a failed thread, assertion or handler, and a native crash. */
const CRASHES = [20, 21, 22, 'SIGSEGV', 'SIGBUS', 'SIGILL'];

/** The runs that have ended without a signal from the test, or have crashed after one. A test that expects such an exit reads `ended`. */
const unexpectedExits = new Map<Promise<Ended>, string>();
const expectedRuns = new WeakSet<Promise<Ended>>();

process.once('exit', () => {
	for (const [run, description] of unexpectedExits) {
		if (!expectedRuns.has(run)) {
			console.error(description);
			process.exitCode = 1;
		}
	}
});

export class ServerProcess {
	readonly spec: ServerSpec;
	/** The output lines of all runs of the server, in order. The oldest are dropped when there are too many. */
	readonly lines: string[] = [];
	/** The timeout of `until`. A large store needs a longer one. */
	waitSeconds = 60;
	/** Where the output of the current process begins in the log file. */
	#logOffset = 0;
	#child: ChildProcess | null = null;
	#ended: Promise<Ended> | null = null;
	#unfinished = '';
	#isPaused = false;
	#wasSignaled = false;
	/** Called with each output line during startup. */
	#onLine: ((line: string) => void) | null = null;

	constructor(spec: ServerSpec) {
		this.spec = spec;
	}

	get name(): string {
		return this.spec.name;
	}

	get pid(): number {
		const pid = this.#child?.pid;
		if (pid === undefined) {
			throw new Error(`${this.name} is not running`);
		}
		return pid;
	}

	/** Empty if the server is not running. */
	get pids(): readonly number[] {
		return this.isRunning ? [this.pid] : [];
	}

	get isRunning(): boolean {
		return this.#child !== null;
	}

	/** True while the process is running and not paused. */
	get isAwake(): boolean {
		return this.#child !== null && !this.#isPaused;
	}

	/** Resolves with the exit status of the most recently started process. Without this call, an exit that the test has not caused fails its file. */
	get ended(): Promise<Ended> {
		const run = this.#run;
		expectedRuns.add(run);
		return run;
	}

	get #run(): Promise<Ended> {
		return this.#ended ?? Promise.reject(new Error(`${this.name} was never started`));
	}

	/** Resolves when the server logs that it is ready. Rejects if it exits first, with NotReadyError unless it has a log file. */
	async start(): Promise<void> {
		this.launch();
		if (this.spec.logFile === undefined) {
			await waitingFor(`${this.name} to be ready`, this.#untilReady(this.#run));
		} else {
			await this.until('ready', async () => this.readLog().split('\n').some(this.spec.isReady), READY_POLL_MS);
		}
	}

	/** Does not wait for readiness. `extraArgs` apply only to this process. */
	launch(extraArgs: readonly string[] = []): void {
		if (this.#child !== null) {
			throw new Error(`${this.name} is already running`);
		}
		const { name, command, env, logFile } = this.spec;
		const args = [...this.spec.args, ...extraArgs];
		const output = logFile === undefined ? 'pipe' : this.#openLog(logFile);
		this.#record(`--- ${name}: ${command} ${args.join(' ')}`);
		const child = spawn(command, args, { env: cleanEnvironment(env), stdio: ['ignore', output, output] });
		if (output !== 'pipe') {
			closeSync(output);
		}
		trackChild(child);
		this.#child = child;
		this.#wasSignaled = false;
		this.#isPaused = false;
		this.#ended = new Promise((resolve) => {
			child.once('error', (error) => {
				this.#record(`--- ${name} cannot be run: ${error.message}`);
				this.#child = null;
				resolve({ code: null, signal: null });
			});
			// Use 'close' instead of 'exit', so that the last output has been read.
			child.once('close', (code, signal) => {
				this.#record(`--- ${name} exited: code ${code}, signal ${signal}`);
				// While `start` waits, it reports the exit itself.
				if (this.#onLine === null && (!this.#wasSignaled || CRASHES.includes(code ?? signal ?? ''))) {
					unexpectedExits.set(this.#run, `${name} exited unexpectedly with code ${code} and signal ${signal}. Its log:\n${logFile ?? this.tail()}`);
				}
				this.#child = null;
				resolve({ code, signal });
			});
		});
		for (const stream of [child.stdout, child.stderr]) {
			stream?.setEncoding('utf8').on('data', (text: string) => this.#onOutput(text));
		}
	}

	/** Kills the process as a crash would, and resolves once it has exited. */
	async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<Ended> {
		this.#wasSignaled = true;
		this.#child?.kill(signal);
		return waitingFor(`${this.name} to exit after ${signal}`, this.#run);
	}

	/** Sends SIGTERM as an operator would, and SIGKILL if the process does not exit in time. */
	async stop(): Promise<Ended> {
		const child = this.#child;
		if (child === null) {
			return this.#ended ?? { code: null, signal: null };
		}
		this.#wasSignaled = true;
		child.kill('SIGTERM');
		const timer = setTimeout(() => {
			this.#record(`--- ${this.name} did not stop within ${STOP_WITHIN_MS} ms`);
			child.kill('SIGKILL');
		}, STOP_WITHIN_MS);
		const ended = await waitingFor(`${this.name} to stop`, this.#run);
		clearTimeout(timer);
		return ended;
	}

	async restart(): Promise<void> {
		await this.stop();
		await this.start();
	}

	pause(): void {
		this.#isPaused = true;
		if (this.isRunning) {
			stopProcess(this.pid);
		}
	}

	resume(): void {
		this.#isPaused = false;
		this.#child?.kill('SIGCONT');
	}

	/** Resolves once any output line, from this or an earlier run, contains the text. */
	async waitForLog(text: string): Promise<void> {
		await eventually(() => this.lines.some((line) => line.includes(text)), { what: `${this.name} to log ${JSON.stringify(text)}`, everyMs: 20 });
	}

	/** Polls while the server runs. An attempt that throws is repeated. */
	async until(what: string, isDone: () => Promise<boolean>, pollMs = 25): Promise<void> {
		const deadline = performance.now() + this.waitSeconds * 1_000;
		while (!(await isDone().catch(() => false))) {
			if (!this.isRunning || performance.now() > deadline) {
				throw new Error(`${this.name} exited or timed out before it was ${what}. Its log: ${this.spec.logFile ?? this.tail()}`);
			}
			await delay(pollMs);
		}
	}

	/** Returns what the most recently started process has written to the log file. */
	readLog(): string {
		assert.ok(this.spec.logFile !== undefined, `${this.name} has no log file`);
		return readFileSync(this.spec.logFile).toString('utf8', this.#logOffset);
	}

	tail(lines = TAIL_LINES): string {
		return this.lines.slice(-lines).join('\n');
	}

	#openLog(path: string): number {
		mkdirSync(dirname(path), { recursive: true });
		const descriptor = openSync(path, 'a');
		this.#logOffset = fstatSync(descriptor).size;
		return descriptor;
	}

	#untilReady(ended: Promise<Ended>): Promise<void> {
		return new Promise((resolve, reject) => {
			const finish = (error: Error | null): void => {
				clearTimeout(timer);
				this.#onLine = null;
				if (error === null) {
					resolve();
				} else {
					reject(error);
				}
			};
			const { readyWithinMs = READY_WITHIN_MS } = this.spec;
			const timer = setTimeout(() => finish(new Error(`${this.name} was not ready within ${readyWithinMs} ms:\n${this.tail()}`)), readyWithinMs);
			this.#onLine = (line) => {
				if (this.spec.isReady(line)) {
					finish(null);
				}
			};
			ended.then((how) => finish(new NotReadyError(`${this.name} exited before it was ready:\n${this.tail()}`, how)));
		});
	}

	#onOutput(text: string): void {
		const parts = (this.#unfinished + text).split('\n');
		this.#unfinished = parts.pop() ?? '';
		for (const line of parts) {
			this.#record(line);
		}
	}

	#record(line: string): void {
		this.lines.push(line);
		if (this.lines.length > LINES_MAX) {
			this.lines.splice(0, LINES_MAX / 2);
		}
		this.#onLine?.(line);
	}
}

/** Kills all servers at the same time, as a power cut would. */
export async function killAll(servers: readonly ServerProcess[]): Promise<void> {
	await Promise.all(servers.map((server) => server.kill('SIGKILL')));
}
