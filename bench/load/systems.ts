/** Starts and stops the systems under test: quorate or etcd on free ports with new data directories. It also wraps servers that already run. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { get as httpGet } from 'node:http';
import { get as httpsGet } from 'node:https';
import { createServer } from 'node:net';
import { join, resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { trackChild } from '../../test/support/cleanup.ts';
import { type EtcdName, etcdProgram } from './etcd.ts';

const READY_SECONDS = 60;
const STOP_SECONDS = 10;
export const LAUNCHER = 'dist/src/cli/launcher.js';
export const THREAD_NAMES = join(import.meta.dirname, 'thread-names.cjs');
/** The only non-default setting, so that a long benchmark does not hit NOSPACE. */
const QUOTA = ['--quota-backend-bytes', String(8 * 2 ** 30)];

export interface System {
	readonly name: string;
	/** host:port of each member's client URL. */
	readonly endpoints: readonly string[];
	/** The processes whose CPU time is measured. Empty if the benchmark did not start the servers. */
	readonly pids: readonly number[];
	stop(): Promise<void>;
}

export interface StartedSystem extends System {
	/** Stops all members, and restarts them with the same data and ports. */
	restart(): Promise<void>;
	/** Sends SIGKILL to the member with this endpoint. */
	kill(endpoint: string): void;
}

/** File paths. The same certificate is used by clients, servers and peers. */
export interface TlsFiles {
	readonly ca: string;
	readonly cert: string;
	readonly key: string;
}

export interface StartOptions {
	readonly members: number;
	readonly dataRoot: string;
	/** Additional flags for the server. */
	readonly flags?: readonly string[];
	/** Mutual TLS for clients and peers. */
	readonly tls?: TlsFiles | null;
	/** The built checkout of quorate to run. Default: this one. */
	readonly checkout?: string;
}

interface Program {
	readonly name: string;
	readonly command: string;
	readonly args: readonly string[];
}

export function runningSystem(endpoints: readonly string[]): System {
	return { name: 'target', endpoints, pids: [], stop: async () => {} };
}

export function startQuorate(options: StartOptions): Promise<StartedSystem> {
	const args = ['--require', THREAD_NAMES, resolve(options.checkout ?? '.', LAUNCHER)];
	return start({ name: 'quorate', command: process.execPath, args }, options);
}

export async function startEtcd(options: StartOptions, name: EtcdName = 'etcd'): Promise<StartedSystem> {
	return start({ name, command: await etcdProgram(name), args: [] }, options);
}

async function start(program: Program, { members, dataRoot, flags = [], tls = null }: StartOptions): Promise<StartedSystem> {
	mkdirSync(dataRoot, { recursive: true });
	const directory = mkdtempSync(resolve(dataRoot, `${program.name}-`));
	const ports = await freePorts(2 * members);
	const url = (at: number): string => `${tls === null ? 'http' : 'https'}://127.0.0.1:${ports[at]}`;
	const cluster = Array.from({ length: members }, (_, i) => `m${i}=${url(members + i)}`).join(',');
	const logOf = (i: number): string => join(directory, `m${i}.log`);
	const spawnMember = (i: number): ChildProcess => {
		const log = openSync(logOf(i), 'a');
		const urls = ['--listen-client-urls', url(i), '--advertise-client-urls', url(i)];
		const peers = ['--listen-peer-urls', url(members + i), '--initial-advertise-peer-urls', url(members + i)];
		const args = ['--name', `m${i}`, '--data-dir', join(directory, `m${i}`), ...urls, ...peers, '--initial-cluster', cluster];
		const child = spawn(program.command, [...program.args, ...args, ...QUOTA, ...tlsFlags(tls), ...flags], { stdio: ['ignore', log, log] });
		closeSync(log);
		trackChild(child);
		return child;
	};
	let children: readonly ChildProcess[] = [];
	const restart = async (): Promise<void> => {
		// Stop the members one at a time. An etcd leader otherwise waits for seconds to transfer leadership to a member that is also stopping.
		for (const child of children) {
			await terminate(child, 'SIGTERM');
		}
		children = Array.from({ length: members }, (_, i) => spawnMember(i));
		try {
			await Promise.all(children.map((child, i) => untilReady(child, { url: `${url(i)}/health`, tls, log: logOf(i) })));
		} catch (error) {
			await Promise.all(children.map((child) => terminate(child, 'SIGKILL')));
			throw error;
		}
	};
	await restart();
	const endpoints = ports.slice(0, members).map((port) => `127.0.0.1:${port}`);
	return {
		name: program.name,
		endpoints,
		get pids() {
			return children.flatMap(({ pid }) => (pid === undefined ? [] : [pid]));
		},
		restart,
		kill: (endpoint) => void children[endpoints.indexOf(endpoint)]?.kill('SIGKILL'),
		stop: async () => {
			await Promise.all(children.map((child) => terminate(child, 'SIGKILL')));
			rmSync(directory, { recursive: true, force: true });
		},
	};
}

function tlsFlags(tls: TlsFiles | null): readonly string[] {
	return tls === null
		? []
		: ['--', '--peer-'].flatMap((lead) => [
				`${lead}cert-file=${tls.cert}`,
				`${lead}key-file=${tls.key}`,
				`${lead}trusted-ca-file=${tls.ca}`,
				`${lead}client-cert-auth=true`,
			]);
}

export interface Readiness {
	/** A URL that returns 200 once the server is ready. */
	readonly url: string;
	readonly tls: TlsFiles | null;
	readonly log: string;
}

export async function untilReady(child: ChildProcess, { url, tls, log }: Readiness): Promise<void> {
	const options = { agent: false, ...(tls && { ca: readFileSync(tls.ca), cert: readFileSync(tls.cert), key: readFileSync(tls.key) }) };
	for (const deadline = Date.now() + READY_SECONDS * 1_000; Date.now() < deadline; await pause(100)) {
		if (child.exitCode !== null || child.signalCode !== null) {
			throw new Error(`the server exited before it was ready: see ${log}`);
		}
		const request = (tls === null ? httpGet : httpsGet)(url, { ...options, signal: AbortSignal.timeout(2_000) });
		const status = await new Promise((settle) => request.on('response', (response) => settle(response.resume().statusCode)).on('error', settle));
		if (status === 200) {
			return;
		}
	}
	throw new Error(`the server was not ready within ${READY_SECONDS} s: see ${log}`);
}

export async function terminate(child: ChildProcess, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
	if (child.exitCode !== null || child.signalCode !== null) {
		return;
	}
	const timer = setTimeout(() => child.kill('SIGKILL'), STOP_SECONDS * 1_000);
	child.kill(signal);
	await once(child, 'exit');
	clearTimeout(timer);
}

/** Returns ports that were free just now. etcd cannot choose its own ports. */
export async function freePorts(count: number): Promise<readonly number[]> {
	const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
	await Promise.all(servers.map((server) => once(server, 'listening')));
	const ports = servers.flatMap((server) => {
		const address = server.address();
		return typeof address === 'object' && address !== null ? [address.port] : [];
	});
	for (const server of servers) {
		server.close();
	}
	return ports;
}
