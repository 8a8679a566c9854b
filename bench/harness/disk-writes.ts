/** Reads the bytes written to a disk from /proc/diskstats. The counter covers the whole disk, so no other process may write during a run. */
import { execFileSync } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';

const SECTOR_BYTES = 512;

/** Syncs, then returns the bytes written since boot to the disk that holds `path`. Returns null if the kernel does not report them. */
export function writtenBytes(path: string): number | null {
	const { dev } = statSync(path);
	execFileSync('sync');
	// Split the device ID of statSync into its major and minor numbers.
	const major = ((dev >>> 8) & 0xfff) | 0;
	const minor = (dev & 0xff) | ((dev >>> 12) & 0xfff00);
	let lines: readonly string[];
	try {
		lines = readFileSync('/proc/diskstats', 'utf8').split('\n');
	} catch {
		return null;
	}
	const fields = lines.map((line) => line.trim().split(/\s+/)).find(([a, b]) => Number(a) === major && Number(b) === minor);
	return fields === undefined ? null : Number(fields[9]) * SECTOR_BYTES;
}
