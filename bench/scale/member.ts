/** One server with a data directory that outlives the benchmark, and requests to its JSON gateway. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readdirSync, statSync } from 'node:fs';
import { request } from 'node:http';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { trackChild } from '../../test/support/cleanup.ts';
import { etcdProgram } from '../load/etcd.ts';
import { withDescendants } from '../load/processes.ts';
import { LAUNCHER, type StartedSystem, THREAD_NAMES, terminate } from '../load/systems.ts';

/** The values are in the notation of `load --system`. */
export const SYSTEMS = { etcd: 'etcd', own: 'own', off: 'own --value-compression=off', single: 'single' } as const;
export type SystemName = keyof typeof SYSTEMS;

export const WAIT_SECONDS_MAX = 7_200;
const POLL_MS = 25;
const QUOTA_BYTES = 100e9;

export interface MemberOptions {
	readonly system: SystemName;
	readonly name: string;
	readonly directory: string;
	readonly clientPort: number;
	readonly peerPort: number;
	/** The peer URL that other members use. */
	readonly peerUrl: string;
	/** NAME=URL of the member to join, or null for the first member. */
	readonly joins: string | null;
	/** The directory of the cgroup to run in. */
	readonly cgroup: string | null;
}

/** The gateway sends 64-bit numbers as strings. */
export interface Status {
	readonly header: { readonly revision: string; readonly member_id: string };
	readonly dbSize: string;
	readonly dbSizeInUse: string;
	readonly raftTerm: string;
	readonly raftAppliedIndex: string;
}

/** Allocated bytes. */
export interface DiskSpace {
	readonly directory: number;
	readonly storeFile: number;
}

export class Member implements StartedSystem {
	readonly options: MemberOptions;
	readonly name: string;
	readonly endpoints: readonly string[];
	#child: ChildProcess | null = null;

	constructor(options: MemberOptions) {
		this.options = options;
		this.name = options.name;
		this.endpoints = [`127.0.0.1:${options.clientPort}`];
	}

	get pids(): readonly number[] {
		return this.#child?.pid === undefined ? [] : [this.#child.pid];
	}

	async launch(extraFlags: readonly string[] = []): Promise<void> {
		const { system, name, directory, peerPort, peerUrl, joins, cgroup } = this.options;
		const program =
			system === 'etcd'
				? [await etcdProgram('etcd')]
				: [process.execPath, '--require', THREAD_NAMES, resolve(LAUNCHER), '--placement', ...SYSTEMS[system].split(' ')];
		const flags = {
			name,
			'data-dir': join(directory, 'data'),
			'listen-client-urls': `http://${this.endpoints[0]}`,
			'advertise-client-urls': `http://${this.endpoints[0]}`,
			'listen-peer-urls': `http://127.0.0.1:${peerPort}`,
			'initial-advertise-peer-urls': peerUrl,
			'initial-cluster': `${joins === null ? '' : `${joins},`}${name}=${peerUrl}`,
			'initial-cluster-state': joins === null ? 'new' : 'existing',
			'quota-backend-bytes': QUOTA_BYTES,
		};
		// The shell enters the cgroup before it becomes the server, so that all of the server's memory counts.
		const wrapper = cgroup === null ? [] : ['sh', '-c', 'echo $$ > "$0" && exec "$@"', join(cgroup, 'cgroup.procs')];
		const [command = '', ...args] = [...wrapper, ...program, ...Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`), ...extraFlags];
		mkdirSync(directory, { recursive: true });
		const log = openSync(join(directory, 'log'), 'a');
		this.#child = spawn(command, args, { stdio: ['ignore', log, log] });
		closeSync(log);
		trackChild(this.#child);
	}

	/** Returns the seconds from the launch until a linearizable get and a put have succeeded. */
	async start(extraFlags: readonly string[] = []): Promise<number> {
		const began = performance.now();
		await this.launch(extraFlags);
		await this.until('ready', async () => {
			await this.call('kv/range', { key: btoa('/probe') });
			await this.put();
			return true;
		});
		return (performance.now() - began) / 1_000;
	}

	/** Polls while the server runs. An attempt that throws is repeated. */
	async until(what: string, isDone: () => Promise<boolean>, pollMs: number = POLL_MS): Promise<void> {
		const deadline = Date.now() + WAIT_SECONDS_MAX * 1_000;
		while (!(await isDone().catch(() => false))) {
			if (this.#child?.exitCode !== null || this.#child.signalCode !== null || Date.now() > deadline) {
				throw new Error(`${this.options.system} exited or timed out before it was ${what}: see ${join(this.options.directory, 'log')}`);
			}
			await pause(pollMs);
		}
	}

	async restart(): Promise<void> {
		await this.stop();
		await this.start();
	}

	kill(): void {
		for (const pid of withDescendants(this.pids)) {
			process.kill(pid, 'SIGKILL');
		}
	}

	/** Keeps the data directory. */
	async stop(): Promise<void> {
		if (this.#child !== null) {
			await terminate(this.#child, 'SIGTERM');
		}
	}

	/** Does not use `fetch`, whose timeout is shorter than a large compaction. */
	async call<Response>(path: string, body: object = {}): Promise<Response> {
		const options = { method: 'POST', agent: false, signal: AbortSignal.timeout(WAIT_SECONDS_MAX * 1_000) };
		const [response] = await once(request(`http://${this.endpoints[0]}/v3/${path}`, options).end(JSON.stringify(body)), 'response');
		const message = await text(response);
		if (response.statusCode !== 200) {
			throw new Error(`${path} on ${this.options.system}: ${message}`);
		}
		return JSON.parse(message);
	}

	async put(): Promise<void> {
		await this.call('kv/put', { key: btoa('/probe'), value: btoa('probe') });
	}

	/** Compacts at the given revision, or else after a put at the current one. */
	async compact({ revision, physical }: { readonly revision?: number; readonly physical: boolean }): Promise<void> {
		if (revision === undefined) {
			await this.put();
		}
		await this.call('kv/compaction', { revision: revision ?? (await this.revision()), physical });
	}

	status(): Promise<Status> {
		return this.call('maintenance/status');
	}

	async revision(): Promise<number> {
		return Number((await this.status()).header.revision);
	}

	files(): readonly string[] {
		const entries = readdirSync(join(this.options.directory, 'data'), { recursive: true, withFileTypes: true });
		return entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
	}

	/** etcd's bbolt file, or quorate's LMDB files. */
	storeFiles(): readonly string[] {
		return this.files().filter((path) => /\/(snap\/db|store\/[^/]+\/data\.mdb)$/.test(path));
	}

	diskSpace(): DiskSpace {
		const bytesOf = (paths: readonly string[]): number =>
			paths.reduce((sum, path) => sum + 512 * (statSync(path, { throwIfNoEntry: false })?.blocks ?? 0), 0);
		return { directory: bytesOf(this.files()), storeFile: bytesOf(this.storeFiles()) };
	}
}
