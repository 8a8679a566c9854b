/**
 * Deletes a large file without stalling the disk. Freeing all of its blocks at once delays the WAL's fsyncs, by seconds per 10 GB on a file system
 * with discard (TRIM). The file is therefore unlinked while it is open, and then truncated in steps.
 */

import { type FileHandle, open, rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { pauseAfter } from '../../base/pacing.ts';
import { fdatasyncAsync } from './fsync.ts';

const STEP_BYTES = 4 * 2 ** 20;

/** Resolves once the name is gone. The space is freed in the background. The file may be missing, but must not be open or mapped elsewhere. */
export async function removeGradually(file: string): Promise<void> {
	const handle = await open(file, 'r+').catch(() => null);
	try {
		await rm(file, { force: true });
	} finally {
		// After an error, closing the file frees the rest.
		void (handle === null ? null : shrinkAndClose(handle).catch(() => {}));
	}
}

async function shrinkAndClose(handle: FileHandle): Promise<void> {
	try {
		const { size, nlink } = await handle.stat();
		// A file that still has a name, such as a hard link in a copy of the data directory, must stay intact.
		for (let left = size - STEP_BYTES; left > 0 && nlink === 0; left -= STEP_BYTES) {
			const began = performance.now();
			await handle.truncate(left);
			await fdatasyncAsync(handle.fd);
			await sleep(pauseAfter('deletion', performance.now() - began));
		}
	} finally {
		await handle.close();
	}
}
