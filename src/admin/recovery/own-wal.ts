/** Finds the WAL of a directory that may be a copy. A copy still points to the original's --wal-dir, which also has the later writes. */
import { join, resolve } from 'node:path';
import { contains, isSameDirectory } from '../../storage/data-dir/wal-plan.ts';
import { findWalFolder, readWalOwner, readWalRecord, stampSuffixOf, stampsOf, WAL_FOLDER, walDirectoryOf } from '../../storage/wal/files/location.ts';

/** Returns null for a copy without a WAL. Throws FatalError if the WAL is missing. */
export function findOwnWal(directory: string, warn: (message: string) => void): string | null {
	const record = readWalRecord(directory);
	const { folder } = record;
	const original = folder === null ? undefined : readWalOwner(folder.path)?.dataDirectory;
	if (folder === null || original === undefined || isSameDirectory(original, directory) || contains(resolve(directory), folder.path)) {
		return walDirectoryOf(directory);
	}
	const copied = join(directory, WAL_FOLDER);
	if (stampsOf(record).some((stamp) => stamp === readWalOwner(copied)?.stamp)) {
		return copied;
	}
	const wasRenamed = stampsOf(record).some((stamp) => stamp.endsWith(stampSuffixOf(directory)));
	if (wasRenamed) {
		return walDirectoryOf(directory);
	}
	const own = findWalFolder(directory, record);
	const remedy = own === null ? '' : ` To include all writes of the stopped member, copy ${own.path} to ${copied}.`;
	warn(`Warning: ${directory} seems to be a copy without its WAL (--wal-dir), so it can lack the writes of about the last 20 s.${remedy}`);
	return null;
}
