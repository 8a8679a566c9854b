/**
 * Creates and removes a test cluster's temporary directory. If the test process dies, a member removes the directory as it exits. Any directory that
 * is still left is removed by the next test cluster, provided that the PID in its name no longer exists.
 */
import { lstatSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const PREFIX = 'quorate-testing-';

export function makeFolder(parent: string = tmpdir(), prefix: string = PREFIX): string {
	for (const name of readdirSync(parent)) {
		const owner = name.startsWith(prefix) ? Number(name.slice(prefix.length).split('-')[0]) : 0;
		if (owner > 0 && !isAlive(owner) && isOwn(join(parent, name))) {
			removeFolder(join(parent, name));
		}
	}
	return mkdtempSync(join(parent, `${prefix}${process.pid}-`));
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
