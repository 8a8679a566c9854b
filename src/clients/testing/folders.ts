/**
 * Creates and removes a test cluster's temporary directory. If the test process dies, a member removes the directory as it exits. Any directory that
 * is still left is removed by the next test cluster, provided that the PID in its name no longer exists.
 */
import { lstatSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const PREFIX = 'quorate-testing-';

export interface Folder {
	readonly path: string;
	/** True if the PID in the folder's name exists. In another container, that PID belongs to another process. */
	readonly isPidAlive: boolean;
}

export function makeFolder(parent: string = tmpdir()): string {
	for (const { path, isPidAlive } of ownFolders({ parent, prefix: PREFIX })) {
		if (!isPidAlive) {
			removeFolder(path);
		}
	}
	return mkdtempSync(join(parent, `${PREFIX}${process.pid}-`));
}

/** Lists this user's folders whose names consist of the prefix, a PID and a suffix. */
export function ownFolders({ parent, prefix }: Readonly<Record<'parent' | 'prefix', string>>): readonly Folder[] {
	return readdirSync(parent).flatMap((name) => {
		const pid = name.startsWith(prefix) ? Number(name.slice(prefix.length).split('-')[0]) : 0;
		const path = join(parent, name);
		return pid > 0 && isOwn(path) ? [{ path, isPidAlive: isAlive(pid) }] : [];
	});
}

export function removeFolder(folder: string): void {
	rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
}

/** The temporary directory is shared, and removing the folder of another user would fail. */
function isOwn(folder: string): boolean {
	return lstatSync(folder, { throwIfNoEntry: false })?.uid === process.geteuid?.();
}

function isAlive(pid: number): boolean {
	try {
		return process.kill(pid, 0);
	} catch (error) {
		// EPERM means that the process exists but belongs to another user.
		return error instanceof Error && 'code' in error && error.code === 'EPERM';
	}
}
