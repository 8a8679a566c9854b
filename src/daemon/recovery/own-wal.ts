/** Finds the WAL of a directory that may be a copy. A copy still points to the original's --wal-dir, which also has the later writes. */
import { join, resolve } from 'node:path';
import { FatalError } from '../../base/exit-codes.ts';
import { contains, isSameDirectory } from '../../storage/data-dir/wal-plan.ts';
import { findWalFolder, readWalOwner, readWalRecord, stampSuffixOf, stampsOf, WAL_FOLDER, walDirectoryOf } from '../../storage/wal/files/location.ts';

/** Throws FatalError if the WAL is missing. */
export function findOwnWal(directory: string): string {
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
	const remedy = own === null ? '' : `. To include all writes of the stopped member, copy ${own.path} to ${copied}`;
	throw new FatalError('data_dir_unusable', `${directory} seems to be a copy without its WAL (--wal-dir)${remedy}`);
}
