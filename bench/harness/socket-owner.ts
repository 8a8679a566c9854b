/** Finds the local process that owns a TCP socket, from /proc. The link proxy uses this to identify the member that dialed it. */
import { readdirSync, readlinkSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { withDescendants } from '../../test/support/processes/usage.ts';

export interface SocketPorts {
	readonly localPort: number;
	readonly remotePort: number;
}

/** A read of the table can miss a socket while other sockets come and go. */
const READS_MAX = 3;

let reading: Promise<unknown> = Promise.resolve();
let nextTable: Promise<string> | null = null;

/** Returns the process in `roots` that owns the IPv4 socket with these ports, directly or through a descendant. Returns null if none does. */
export async function ownerOf(ports: SocketPorts, roots: readonly number[]): Promise<number | null> {
	const inode = await inodeOf(ports);
	// A socket that its process has closed has inode 0.
	if (inode === null || inode === '0') {
		return null;
	}
	const isOwner = (pid: number): boolean => holds(pid, `socket:[${inode}]`);
	// Try the roots first, because listing the descendants reads all of /proc, and blocks the proxies meanwhile.
	return roots.find(isOwner) ?? roots.find((root) => withDescendants([root]).some(isOwner)) ?? null;
}

/** The columns are: local address, remote address, state, queues, timer, retransmits, uid, timeout, inode. */
async function inodeOf({ localPort, remotePort }: SocketPorts): Promise<string | null> {
	const row = new RegExp(`${hexPort(localPort)} \\w+${hexPort(remotePort)}(?: +\\S+){6} +(\\d+)`);
	for (let read = 0; read < READS_MAX; read++) {
		const inode = row.exec(await socketTable())?.[1];
		if (inode !== undefined) {
			return inode;
		}
	}
	return null;
}

/** A read takes about 10 ms, and a cut-off member dials often. So the reads are asynchronous, and all callers that wait for one share it. */
function socketTable(): Promise<string> {
	nextTable ??= reading.then(() => {
		nextTable = null;
		return readFile('/proc/net/tcp', 'utf8');
	});
	reading = nextTable;
	return nextTable;
}

function holds(pid: number, target: string): boolean {
	try {
		return readdirSync(`/proc/${pid}/fd`).some((name) => targetOf(pid, name) === target);
	} catch {
		// The process has exited.
		return false;
	}
}

function targetOf(pid: number, descriptor: string): string {
	try {
		return readlinkSync(`/proc/${pid}/fd/${descriptor}`);
	} catch {
		return '';
	}
}

function hexPort(port: number): string {
	return `:${port.toString(16).toUpperCase().padStart(4, '0')}`;
}
