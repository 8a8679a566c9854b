/**
 * A large record that another thread writes and flushes by one call, on a descriptor that was opened with O_DSYNC. Two calls would wait for this thread
 * between them. Until it is done the record is read from memory.
 */
import fs from 'node:fs';
import type { PlacedRecord } from '../../log/journal/segment-files.ts';
import { freeBytesAt, isOutOfQuota } from '../full-disk.ts';

/** Elsewhere O_DSYNC is missing, or promises less than a flush. */
export const CAN_WRITE_THROUGH = process.platform === 'linux';

export function openToWriteThrough(file: string): number {
	return fs.openSync(file, fs.constants.O_WRONLY | fs.constants.O_DSYNC);
}

/** Of bytes that were read from its segment at that place: those of the record are as they will be. */
export function overlay(record: PlacedRecord, at: number, into: Uint8Array): void {
	let lo = record.at - at;
	for (const part of record.parts) {
		if (lo < into.length && lo + part.length > 0) {
			into.set(part.subarray(Math.max(0, -lo), into.length - lo), Math.max(0, lo));
		}
		lo += part.length;
	}
}

/** Node goes on behind a short write, and keeps to itself the error that ends that. It may have been one of the flush, so the rest is not tried. */
export function shortWrite(directory: string, { written, bytes }: { readonly written: number; readonly bytes: number }): NodeJS.ErrnoException {
	const isFull = isOutOfQuota(directory) || (freeBytesAt(directory) ?? bytes) < bytes;
	return Object.assign(new Error(`only ${written} of ${bytes} bytes were written`), { code: isFull ? 'ENOSPC' : 'EIO' });
}
