/** A server process that writes its output to a file, so that the benchmark spends no CPU time on reading it. */
import { closeSync, fstatSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { get as httpGet } from 'node:http';
import { get as httpsGet } from 'node:https';
import { dirname } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { TlsFiles } from '../../test/support/loads/driver.ts';
import { ServerProcess } from '../../test/support/processes/server-process.ts';

export class Server {
	readonly log: string;
	/** The timeout of `until`. A large store needs a longer one. */
	waitSeconds = 60;
	#process: ServerProcess | null = null;
	/** Where the output of the current process begins. */
	#logOffset = 0;

	constructor(log: string) {
		this.log = log;
	}

	get isRunning(): boolean {
		return this.#process?.isRunning === true;
	}

	/** Empty if the server is not running. */
	get pids(): readonly number[] {
		return this.#process?.isRunning === true ? [this.#process.pid] : [];
	}

	spawn([command = '', ...args]: readonly string[], env: Readonly<Record<string, string>> = {}): void {
		mkdirSync(dirname(this.log), { recursive: true });
		const output = openSync(this.log, 'a');
		this.#logOffset = fstatSync(output).size;
		const inherited = process.env as Record<string, string>;
		this.#process = new ServerProcess({ name: this.log, command, args, env: { ...inherited, ...env }, isReady: () => false });
		this.#process.launch(output);
		closeSync(output);
	}

	/** Polls while the server runs. An attempt that throws is repeated. */
	async until(what: string, isDone: () => Promise<boolean>, pollMs = 25): Promise<void> {
		const deadline = Date.now() + this.waitSeconds * 1_000;
		while (!(await isDone().catch(() => false))) {
			if (!this.isRunning || Date.now() > deadline) {
				throw new Error(`the server exited or timed out before it was ${what}: see ${this.log}`);
			}
			await pause(pollMs);
		}
	}

	/** Waits until the URL returns 200. */
	untilHealthy(url: string, tls: TlsFiles | null): Promise<void> {
		const options = { agent: false, ...(tls && { ca: readFileSync(tls.ca), cert: readFileSync(tls.cert), key: readFileSync(tls.key) }) };
		const isHealthy = (): Promise<boolean> => {
			const request = (tls === null ? httpGet : httpsGet)(url, { ...options, signal: AbortSignal.timeout(2_000) });
			return new Promise((settle, fail) => request.on('response', (response) => settle(response.resume().statusCode === 200)).on('error', fail));
		};
		return this.until('ready', isHealthy, 100);
	}

	/** Ignores the output of earlier processes. */
	untilLogged(message: string, pollMs: number): Promise<void> {
		return this.until(`logging "${message}"`, async () => readFileSync(this.log).includes(message, this.#logOffset), pollMs);
	}

	pause(): void {
		this.#process?.pause();
	}

	resume(): void {
		this.#process?.resume();
	}

	async stop(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
		await (signal === 'SIGTERM' ? this.#process?.stop() : this.#process?.kill());
	}
}

export function toArguments(flags: Readonly<Record<string, unknown>>): readonly string[] {
	return Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
}
