/** Caps connections below the file descriptor limit (RLIMIT_NOFILE), so that a connection flood cannot take the descriptors that storage needs. */
import { readFileSync } from 'node:fs';
import { orNull } from '../base/reason.ts';

/** Descriptors reserved for data files, peers, the runtime and temporary use. */
const RESERVED = 256;
/** Under a low limit, connections may use this many of the reserved descriptors. Otherwise a limit of 256 would allow only one client. */
const BORROWED_MAX = 64;

/** Returns `wanted`, reduced to fit the descriptor limit if that is known. `share` is the number of descriptors that each connection uses. */
export function affordableConnections(wanted: number, share: number, text: string | null = readLimits()): number {
	const limit = /^Max open files\s+(\d+)/m.exec(text ?? '')?.[1];
	if (limit === undefined) {
		return wanted;
	}
	const unreserved = Number(limit) - RESERVED;
	const available = Math.max(unreserved, Math.min(unreserved + BORROWED_MAX, BORROWED_MAX));
	return Math.max(1, Math.min(wanted, Math.floor(available / share)));
}

function readLimits(): string | null {
	return orNull(() => readFileSync('/proc/self/limits', 'utf8'));
}
