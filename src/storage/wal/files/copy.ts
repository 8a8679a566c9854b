/** Copies and compares the segments of a WAL that is not open. */
import fs from 'node:fs';
import path from 'node:path';
import { FatalError } from '../../../base/exit-codes.ts';
import { fsyncDirectory, withFile } from '../../fs/durable-files.ts';
import { fsyncNow } from '../../fs/fsync.ts';
import { segmentsIn } from './location.ts';

export interface WalCopy {
	readonly from: string;
	readonly to: string;
}

/** `to` must exist and have no segments. The copy is fsynced and has been read back when this returns. */
export function copySegments({ from, to }: WalCopy): void {
	for (const name of segmentsIn(from)) {
		// A reflink or a sparse copy would leave blocks unallocated, and each later WAL fsync would have to update the file's metadata.
		withFile(path.join(to, name), 'wx', (descriptor) => {
			fs.writeFileSync(descriptor, fs.readFileSync(path.join(from, name)));
			fsyncNow(descriptor);
		});
	}
	fsyncDirectory(to);
	if (!hasSameSegments({ from, to })) {
		throw new FatalError('disk_failed', `the copy of the WAL in ${to} differs from the original in ${from}, which is unchanged`);
	}
}

export function hasSameSegments({ from, to }: WalCopy): boolean {
	const names = segmentsIn(from);
	const isSame = (name: string): boolean => fs.readFileSync(path.join(from, name)).equals(fs.readFileSync(path.join(to, name)));
	return names.join() === segmentsIn(to).join() && names.every(isSame);
}

export function segmentBytesIn(directory: string): number {
	return segmentsIn(directory).reduce((sum, name) => sum + fs.statSync(path.join(directory, name)).size, 0);
}
