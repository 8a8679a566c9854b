/**
 * Creates and removes the directory of a trial. A running trial holds a file lock on it, by which the next trial recognizes the leftovers of a killed
 * one. A process ID would not do: in containers, every trial has the same one.
 */
import { mkdtempSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { orNull } from '../../base/reason.ts';
import { ownFolders, removeFolder } from '../../clients/testing/folders.ts';
import { findLockHolder, hasLockFile, lockDirectory } from '../../storage/data-dir/lock.ts';
import { removeLockTable } from '../../storage/lmdb/lock-table.ts';

/** Leftovers with this prefix are deleted, so it must not resemble a name that a user would choose. */
const PREFIX = 'quorate-trial-tmp-pid';
const SELF = { pid: process.pid, name: 'trial', host: null };

/** The lock is held until the process exits. */
export async function makeTrialFolder(parent: string): Promise<string> {
	for (const { path, isPidAlive } of ownFolders({ parent, prefix: PREFIX })) {
		// A trial that is just starting has no lock yet.
		if (!(hasLockFile(path) ? await isLocked(path) : isPidAlive)) {
			removeTrialFolder(path);
		}
	}
	const folder = mkdtempSync(join(parent, `${PREFIX}${process.pid}-`));
	if ((await lockDirectory(folder, SELF)).lock === null) {
		throw new Error(`another process has locked ${folder}`);
	}
	return folder;
}

/** The trial's member is killed, so it cannot remove its lock tables from shared memory. A failure to do so here must not leave the copy behind. */
export function removeTrialFolder(folder: string): void {
	for (const entry of orNull(() => readdirSync(folder, { recursive: true, withFileTypes: true })) ?? []) {
		if (entry.isSymbolicLink()) {
			orNull(() => removeLockTable(entry.parentPath));
		}
	}
	removeFolder(folder);
}

/** The check fails if another trial is removing the folder. */
async function isLocked(folder: string): Promise<boolean> {
	return (await findLockHolder(folder, SELF).catch(() => null))?.isHeld ?? true;
}
