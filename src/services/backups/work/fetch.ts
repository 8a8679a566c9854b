/** Downloads a backup to a local file, which gets its final name only when it is complete. */
import { createWriteStream } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { isDiskFull } from '../../../storage/fs/full-disk.ts';
import { reasonWithCause, TargetError } from '../targets/error.ts';

const PRIVATE_FILE = 0o600;

export interface FetchOptions {
	/** False if the file is temporary. Temporary files are not fsynced, because a large fsync would stall WAL fsyncs on the same disk. */
	readonly isKept: boolean;
}

export async function fetchBackup(content: AsyncIterable<Uint8Array>, file: string, { isKept }: FetchOptions): Promise<void> {
	const part = `${file}.part`;
	try {
		await pipeline(content, createWriteStream(part, { mode: PRIVATE_FILE, flush: isKept }));
		await rename(part, file);
	} catch (error) {
		await rm(part, { force: true });
		if (error instanceof TargetError) {
			throw error;
		}
		const isFull = isDiskFull(error);
		throw new TargetError('settings', `cannot write ${file}${isFull ? ': the disk is full' : ''}: ${reasonWithCause(error)}`, { cause: error });
	}
}
