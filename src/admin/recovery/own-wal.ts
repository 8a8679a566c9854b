/** Finds the WAL of a directory that may be a copy. A copy still points to the original's --wal-dir, which also has the later writes. */
import { join, resolve } from 'node:path';
import { contains, isSameDirectory } from '../../storage/data-dir/wal-plan.ts';
import { findWalFolder, readWalOwner, readWalRecord, stampsOf, WAL_FOLDER, walDirectoryOf } from '../../storage/wal/files/location.ts';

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
	const inUse = findWalFolder(original, readWalRecord(original));
	// A recovery renames the old directory's WAL, and the recovered member takes over the recorded path.
	const own = findWalFolder(directory, record) ?? folder;
	if (inUse !== null && isSameDirectory(inUse.path, own.path)) {
		const remedy = `For the member's latest data, run the command on ${original}.`;
		warn(`Warning: ${directory} is a copy without its WAL (--wal-dir), so it can lack the writes of about the last 20 s. ${remedy}`);
		return null;
	}
	const found = walDirectoryOf(directory);
	warn(`Warning: including the WAL in ${found}, which was last used with ${original}. If ${directory} is an older copy, add --skip-wal.`);
	return found;
}
