/** Measures the fsync latency of a local disk. */
import { closeSync, fdatasyncSync, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { reasonOf } from '../../base/reason.ts';

export interface Measured {
	readonly what: string;
	/** Latencies in milliseconds. Empty if the measurement failed, with the reason in `trouble`. */
	readonly values: readonly number[];
	readonly trouble: string | null;
}

/** The size of a WAL record with a small put. */
const RECORD = Buffer.alloc(512, 'q');

/** Mimics the WAL: writes sequential records into a preallocated file, with an fdatasync after each. */
export function measureFsync(directory: string, rounds: number): Measured {
	const what = `fsync in ${directory}`;
	try {
		const scratch = mkdtempSync(join(directory, '.quorate-check-'));
		try {
			const file = openSync(join(scratch, 'flush'), 'w');
			try {
				writeSync(file, Buffer.alloc(RECORD.length * rounds));
				fdatasyncSync(file);
				return { what, values: Array.from({ length: rounds }, (_, i) => fsyncOnce(file, i)), trouble: null };
			} finally {
				closeSync(file);
			}
		} finally {
			rmSync(scratch, { recursive: true, force: true });
		}
	} catch (error) {
		return { what, values: [], trouble: reasonOf(error) };
	}
}

function fsyncOnce(file: number, i: number): number {
	const began = performance.now();
	writeSync(file, RECORD, 0, RECORD.length, i * RECORD.length);
	fdatasyncSync(file);
	return performance.now() - began;
}
