/** Caps connections below the file descriptor limit (RLIMIT_NOFILE), so that a connection flood cannot take the descriptors that storage needs. */
import { readFileSync } from 'node:fs';
import { orNull } from '../base/reason.ts';

/** Descriptors reserved for data files, peers, the runtime and temporary use. */
const RESERVED = 256;

/** Returns `wanted`, reduced to fit the descriptor limit if that is known. `share` is the number of descriptors that each connection uses. */
export function affordableConnections(wanted: number, share: number, text: string | null = readLimits()): number {
	const limit = /^Max open files\s+(\d+)/m.exec(text ?? '')?.[1];
	if (limit === undefined) {
		return wanted;
	}
	return Math.max(1, Math.min(wanted, Math.floor((Number(limit) - RESERVED) / share)));
}

function readLimits(): string | null {
	return orNull(() => readFileSync('/proc/self/limits', 'utf8'));
}
