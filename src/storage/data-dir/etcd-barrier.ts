/**
 * Keeps etcd from starting on a quorate data directory, where it would serve an empty store. The barrier is a regular file named `member`. etcd needs
 * a directory of that name and exits if it cannot create one.
 *
 * After a takeover, `member` is etcd's own data, which a rollback needs. A file named `proxy` then keeps etcd from serving that stale data, because etcd
 * exits if it finds both names. Unlike a rename of `member`, this takes a single step, and works if a disk is mounted there.
 */
import { existsSync, lstatSync, readdirSync, rmdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fsyncDirectory, isSystemError, withFile } from '../fs/durable-files.ts';
import { TAKEOVER_FILE } from './takeover-record.ts';

/** The folder in which etcd keeps its data. */
export const ETCD_FOLDER = 'member';
export const TAKEOVER_BARRIER = 'proxy';
export const ETCD_WAL_FILE = /^[0-9a-f]{16}-[0-9a-f]{16}\.wal$/;

const TEXT = `This data directory belongs to quorate. etcd cannot read it, and would start on it with an empty store.
This file is here to make etcd fail instead. Do not delete it. To move the data to etcd, restore a snapshot into a new directory.
`;
const TAKEOVER_TEXT = `quorate has taken over this data directory. The folder member has etcd's data from before the takeover, and lacks all later writes.
This file is here to make etcd fail instead of serving that data. To return to etcd, see docs/how-to/from-etcd.md.
`;
const LEVELS_MAX = 4;

/** Any regular file counts, because a crash may have truncated the text. */
export function hasEtcdBarrier(directory: string): boolean {
	return isFile(join(directory, ETCD_FOLDER));
}

function isFile(path: string): boolean {
	return lstatSync(path, { throwIfNoEntry: false })?.isFile() === true;
}

/** True if etcd's folder contains any file. Empty subdirectories, as left by packages or templates, do not count. */
export function hasEtcdData(directory: string): boolean {
	const folder = join(directory, ETCD_FOLDER);
	// Follow symlinks, because the folder may be on another disk.
	return statSync(folder, { throwIfNoEntry: false })?.isDirectory() === true && holdsFiles(folder);
}

/** Returns null on success, or the reason for the failure (such as a full disk). A failure should not stop the member. Durable on return. */
export function createEtcdBarrier(directory: string): string | null {
	try {
		if (hasEtcdBarrier(directory) || hasEtcdData(directory)) {
			return null;
		}
		const path = join(directory, ETCD_FOLDER);
		const found = lstatSync(path, { throwIfNoEntry: false });
		if (found !== undefined && !found.isDirectory()) {
			return `${path} is a link or a special file`;
		}
		if (found !== undefined) {
			removeEmpty(path);
		}
		// The takeover record describes etcd's data, which is gone.
		rmSync(join(directory, TAKEOVER_FILE), { force: true });
		fsyncDirectory(directory);
		withFile(path, 'wx', (descriptor) => writeFileSync(descriptor, TEXT));
		fsyncDirectory(directory);
		if (isFile(join(directory, TAKEOVER_BARRIER))) {
			rmSync(join(directory, TAKEOVER_BARRIER));
		}
		return null;
	} catch (error) {
		if (isSystemError(error)) {
			return String(error);
		}
		throw error;
	}
}

/** Like `createEtcdBarrier`, for a directory that still has etcd's data. */
export function createTakeoverBarrier(directory: string): string | null {
	const path = join(directory, TAKEOVER_BARRIER);
	try {
		if (!existsSync(path)) {
			withFile(path, 'wx', (descriptor) => writeFileSync(descriptor, TAKEOVER_TEXT));
		}
		fsyncDirectory(directory);
		return null;
	} catch (error) {
		if (isSystemError(error)) {
			return String(error);
		}
		throw error;
	}
}

export function holdsFiles(folder: string, levels = LEVELS_MAX): boolean {
	const entries = readdirSync(folder, { withFileTypes: true });
	return levels === 0 || entries.some((entry) => !entry.isDirectory() || holdsFiles(join(folder, entry.name), levels - 1));
}

/** Uses rmdir, which fails if a file has appeared in the meantime. */
function removeEmpty(folder: string): void {
	for (const name of readdirSync(folder)) {
		removeEmpty(join(folder, name));
	}
	rmdirSync(folder);
}
