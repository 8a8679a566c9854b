/** Builds and runs the load generator (bench/client, in Go). */
import { execFile, execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import type { BenchOptions, Mode } from './options.ts';

export const BINARY = resolve('.prove/bench-client');
const run = promisify(execFile);

/** One line of bench/client/result.go. Latencies in microseconds. */
export interface ClientResult {
	readonly mode: string;
	readonly clients: number;
	readonly connections: number;
	readonly seconds: number;
	readonly ops: number;
	/** Requests before and after the measured time too. */
	readonly answered: number;
	readonly errors: number;
	readonly errorTexts: Readonly<Record<string, number>>;
	readonly p50: number;
	readonly p90: number;
	readonly p99: number;
	readonly max: number;
	readonly cpuSeconds: number;
}

export function buildClient(): void {
	mkdirSync('.prove', { recursive: true });
	try {
		execFileSync('go', ['build', '-o', BINARY, '.'], { cwd: 'bench/client', stdio: ['ignore', 'inherit', 'inherit'] });
	} catch (cause) {
		throw new Error('the load generator could not be built; it needs Go 1.23 or newer: https://go.dev/dl', { cause });
	}
}

export interface Load {
	readonly endpoints: readonly string[];
	/** preload, grant, renew: each key or lease once. list: all keys, again and again. */
	readonly mode: Mode | 'preload' | 'grant' | 'renew' | 'list';
	/** What all keys begin with, in six bytes. Default: the generator's own. */
	readonly prefix?: string;
	readonly clients: number;
	/** A watcher of all keys listens meanwhile. */
	readonly isWatched?: boolean;
	/** Of a user, where the server has access control. */
	readonly token?: string;
	readonly options: Pick<BenchOptions, 'connections' | 'keys' | 'valueBytes' | 'seed' | 'warmupSeconds' | 'seconds'>;
}

export async function runClient({ endpoints, mode, clients, isWatched = false, token, prefix, options }: Load): Promise<ClientResult> {
	const flags: Readonly<Record<string, string | number>> = {
		endpoints: endpoints.join(','),
		mode,
		clients,
		conns: Math.min(options.connections, clients),
		keys: options.keys,
		'value-size': options.valueBytes,
		seed: options.seed,
		warmup: `${options.warmupSeconds}s`,
		duration: `${options.seconds}s`,
		watched: String(isWatched),
		...(token === undefined ? {} : { token }),
		...(prefix === undefined ? {} : { prefix }),
	};
	const args = Object.entries(flags).map(([name, value]) => `-${name}=${value}`);
	const { stdout } = await run(BINARY, args, { maxBuffer: 2 ** 20 });
	return JSON.parse(stdout) as ClientResult;
}

/** For figures that mean nothing if a request has failed: throws then. */
export async function runFaultless(load: Load): Promise<ClientResult> {
	const result = await runClient(load);
	if (result.errors > 0) {
		throw new Error(`${load.mode}: ${result.errors} errors: ${JSON.stringify(result.errorTexts)}`);
	}
	return result;
}
