/**
 * The socket part of the data directory lock. The holder listens on a socket and sends its identity to any process that connects. Linux uses an
 * abstract socket named after the directory's device and inode. An abstract socket vanishes with its process, but is invisible to containers in other
 * network namespaces. Windows uses a named pipe. Other systems use a socket file in the directory, which is removed when found stale.
 */
import { linkSync, renameSync, statSync, unlinkSync } from 'node:fs';
import { createConnection, createServer, type Server, type Socket } from 'node:net';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { FatalError } from '../../base/exit-codes.ts';
import { parseObject } from '../../base/json.ts';
import { unlessMissing } from '../fs/durable-files.ts';

/** Identifies the process that holds a data directory. It is sent to other processes as one line of JSON. */
export interface LockHolder {
	/** The PID in the holder's own namespace, so it is meaningful only on `host`. */
	readonly pid: number;
	readonly name: string;
	/** Null if the holder does not report its host name. */
	readonly host: string | null;
}

export type LockKind = 'abstract' | 'pipe' | 'file';

/** Either the acquired lock or its current holder. `holder` is null if the holder could not be identified. */
export type SocketLock = { readonly release: () => Promise<void> } | { readonly release: null; readonly holder: LockHolder | null };

const LOCK_SOCKET = 'lock.sock';

const ATTEMPTS_MAX = 3;
const PROBE_MILLISECONDS_MAX = 1_000;
const RESPONSE_BYTES_MAX = 1_024;
/** The lowest socket path limit of any platform (macOS: 104 bytes including the terminating zero). */
const SOCKET_PATH_BYTES_MAX = 103;

const PLATFORM_LOCKS: Partial<Record<NodeJS.Platform, LockKind>> = { linux: 'abstract', win32: 'pipe' };

/** The directory must exist. */
export async function lockBySocket(directory: string, self: LockHolder, kind = PLATFORM_LOCKS[process.platform] ?? 'file'): Promise<SocketLock> {
	const address = addressOf(directory, kind);
	if (kind === 'file' && Buffer.byteLength(address) > SOCKET_PATH_BYTES_MAX) {
		// No socket can be bound at this path. The file lock (lock.ts) protects the directory by itself, as it does between containers.
		return { release: async () => {} };
	}
	for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
		const server = await bind(address, self);
		if (server !== null) {
			return { release: () => new Promise((resolve) => server.close(() => resolve())) };
		}
		const result = await probe(address);
		if (result.isAlive) {
			return { release: null, holder: result.holder };
		}
		if (kind === 'file') {
			await moveAside(address, attempt);
		}
		// For the other kinds, the holder exited between bind and probe, so the address is already free.
	}
	return { release: null, holder: null };
}

function addressOf(directory: string, kind: LockKind): string {
	const { dev, ino } = statSync(directory, { bigint: true });
	switch (kind) {
		case 'abstract':
			return `\0quorate:${dev}:${ino}`;
		case 'pipe':
			return `\\\\.\\pipe\\quorate-${dev}-${ino}`;
		case 'file':
			return join(directory, LOCK_SOCKET);
	}
}

/** Returns null if the address is in use. */
function bind(address: string, self: LockHolder): Promise<Server | null> {
	return new Promise((resolve, reject) => {
		const server = createServer((socket) => {
			socket.on('error', () => socket.destroy());
			// Destroy the socket after writing, so that a client cannot delay the release of the lock.
			socket.end(`${JSON.stringify(self)}\n`, () => socket.destroy());
		});
		server.once('error', (error) => {
			if ('code' in error && error.code === 'EADDRINUSE') {
				resolve(null);
			} else {
				reject(new FatalError('data_dir_unusable', `cannot bind the lock socket of the data directory: ${error.message}`, { cause: error }));
			}
		});
		server.listen(address, () => {
			// The lock's socket must not keep the process from exiting.
			server.unref();
			resolve(server);
		});
	});
}

interface ProbeResult {
	/** False if nothing listens on the address. A stopped or slow holder accepts the connection without responding, and counts as alive. */
	readonly isAlive: boolean;
	readonly holder: LockHolder | null;
}

function probe(address: string): Promise<ProbeResult> {
	return new Promise((resolve) => {
		let text = '';
		let isAlive = true;
		const socket: Socket = createConnection(address);
		const finish = (): void => {
			socket.destroy();
			resolve({ isAlive, holder: parseHolder(text) });
		};
		socket.setTimeout(PROBE_MILLISECONDS_MAX, finish);
		socket.setEncoding('utf8');
		socket.on('data', (part: string) => {
			text += part;
			if (text.length > RESPONSE_BYTES_MAX) {
				finish();
			}
		});
		socket.on('end', finish);
		socket.on('error', (error) => {
			// Only these errors prove that there is no listener. A full backlog, for example, does not.
			isAlive = !('code' in error && (error.code === 'ECONNREFUSED' || error.code === 'ENOENT'));
			finish();
		});
	});
}

/**
 * Removes a stale socket file. Between the probe and the rename, another process may have replaced the stale file with its own socket. The renamed
 * socket is therefore probed again. If a process is listening on it, the socket is moved back and the next attempt finds that process.
 */
async function moveAside(address: string, attempt: number): Promise<void> {
	const aside = `${address}.${process.pid}-${attempt}`;
	if (unlessMissing(() => renameSync(address, aside)) === null) {
		return;
	}
	if ((await probe(aside)).isAlive) {
		// link fails if a third process has bound the address, whereas rename would replace its socket.
		linkSync(aside, address);
	}
	unlinkSync(aside);
}

export function parseHolder(text: string): LockHolder | null {
	const { pid, name, host } = parseObject(text) ?? {};
	return typeof pid === 'number' && typeof name === 'string' ? { pid, name, host: typeof host === 'string' ? host : null } : null;
}

/** Includes the host only if it differs from the local host name, for example if the holder runs in another container. */
export function describeHolder(holder: LockHolder | null): string {
	if (holder === null) {
		return 'an unidentified process';
	}
	const { pid, name, host } = holder;
	const where = host === null || host === hostname() ? '' : ` on host ${JSON.stringify(host)}`;
	return `process ${pid}${where}, member ${JSON.stringify(name)}`;
}
