/** Runs a group of stock clients (the Go program in ./client) as a process. */
import assert from 'node:assert/strict';
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { trackChild } from '../support/cleanup.ts';
import { buildDriver } from '../support/loads/driver.ts';

/** The first `keys` keys under a prefix. Each value follows from the index of its key, and clients verify every value that they receive. */
export interface Dataset {
	readonly prefix: string;
	readonly keys: number;
	readonly valueBytes: number;
}

/** Each connection has its own link. */
export interface Link {
	readonly rttMs?: number;
	readonly bytesPerSecond?: number;
	/** After this many bytes, the client neither reads nor writes: for `pauseSeconds`, or permanently if `isSuspended`. */
	readonly pauseAfterBytes?: number;
	readonly pauseSeconds?: number;
	readonly isSuspended?: boolean;
}

type GrpcOnlyOperation = 'fill' | 'range-stream' | 'delete' | 'revoke' | 'await-empty' | 'bystander';

export interface Load {
	readonly operation: 'ping' | 'probe' | 'put' | 'list' | 'put-and-list' | 'txn' | 'txn-with-put' | 'watch' | GrpcOnlyOperation;
	readonly data?: Dataset;
	readonly protocol?: 'grpc' | 'json';
	readonly endpoints?: readonly string[];
	/** The path of the CA certificate, for TLS. */
	readonly ca?: string;
	/** gRPC clients log in as root, unless this is empty. */
	readonly rootPassword?: string;
	/** Every call must fail with an error that contains this text. */
	readonly expectedError?: string;
	readonly link?: Link;
	/** The clients, the concurrent calls of each, and the source addresses that they share. Each defaults to 1. */
	readonly clients?: number;
	readonly calls?: number;
	readonly addresses?: number;
	/** How often all calls are made. A continuous load repeats them until it is stopped. */
	readonly rounds?: number;
	readonly isContinuous?: boolean;
	/** Default: 90. */
	readonly deadlineSeconds?: number;
	readonly pageKeys?: number;
	readonly prevKv?: boolean;
	/** For fill: the index of the first key to write. */
	readonly from?: number;
	readonly leaseId?: number;
	readonly leaseSeconds?: number;
}

export interface Result {
	readonly completed: number;
	/** The number of failed calls for each message. */
	readonly errors: Readonly<Record<string, number>>;
	readonly reconnections: number;
	/** The median duration of a round. */
	readonly seconds: number;
	/** A checksum of the values, revisions and versions of each complete list. */
	readonly digests: readonly number[];
	/** For the bystander: the calls of each kind, including those that failed. */
	readonly activities: Readonly<Record<string, { readonly calls: number; readonly secondsMax: number }>>;
}

const PROGRAM = buildDriver(join(import.meta.dirname, 'client'));

export class Clients {
	readonly load: Load;
	readonly #child: ChildProcessByStdio<Writable, Readable, null>;
	readonly #lines: AsyncIterator<string>;
	readonly #signal: AbortSignal;

	/** Resolves when all clients are connected, and their watchers are created. The signal ends the process. */
	static async connect(load: Load, signal: AbortSignal): Promise<Clients> {
		const clients = new Clients(load, signal);
		const problems = problemsOf(await clients.#nextResult());
		assert.ok(problems === '', `connecting for ${load.operation}: ${problems}`);
		return clients;
	}

	private constructor(load: Load, signal: AbortSignal) {
		this.load = load;
		this.#signal = signal;
		this.#child = spawn(PROGRAM, [JSON.stringify(load)], { stdio: ['pipe', 'pipe', 'inherit'], signal });
		trackChild(this.#child);
		// After either error, #nextResult reports the end of the output.
		this.#child.on('error', () => {});
		this.#child.stdin.on('error', () => {});
		this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
	}

	run(): Promise<Result> {
		this.#child.stdin.write('run\n');
		return this.#nextResult();
	}

	stop(): void {
		this.#child.stdin.write('stop\n');
	}

	async close(): Promise<void> {
		this.#child.stdin.end();
		await this.#lines.next();
	}

	async #nextResult(): Promise<Result> {
		const line = await this.#lines.next();
		assert.ok(line.done !== true, `${this.load.operation} did not finish: ${this.#signal.reason ?? 'the clients exited'}`);
		return JSON.parse(line.value) as Result;
	}
}

/** Returns an empty string if there was no error and no reconnection. */
export function problemsOf({ completed, errors, reconnections }: Result): string {
	const failed = Object.values(errors).reduce((total, count) => total + count, 0);
	if (failed === 0 && reconnections === 0) {
		return '';
	}
	return [`${failed} of ${failed + completed} calls failed`, `${reconnections} reconnections`, ...Object.keys(errors).slice(0, 5)].join(', ');
}
