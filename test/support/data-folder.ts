/** Chooses where tests store their data. Most of `npm test` uses tmpfs, because fsyncs would otherwise take a sixth of its time. */
import { accessSync, constants, existsSync, mkdirSync, readdirSync, statfsSync, writeFileSync } from 'node:fs';
import { freemem, tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeFolder } from '../../src/clients/testing/folders.ts';

/** The environment variable that passes the folder to the test processes. */
export const DATA_FOLDER = 'TEST_DATA_FOLDER';
const IN_MEMORY = '/dev/shm';
/** Several times the peak usage of a run. */
const FREE_BYTES_MIN = 6 * 2 ** 30;
/** The folder's name is this prefix plus the runner's process ID. It names the user, who could not remove the leftovers of another user. */
const PREFIX = `quorate-test-data-${process.getuid?.()}-`;

export function dataFolder(): string {
	return process.env[DATA_FOLDER] ?? tmpdir();
}

/** The folder is removed when this process exits. Returns undefined if memory is short or /dev/shm is unusable, and tests then use the disk. */
export function makeFolderInMemory(): string | undefined {
	if (!isAllowed(IN_MEMORY, constants.W_OK)) {
		return undefined;
	}
	removeLeftovers();
	const { bavail, bsize } = statfsSync(IN_MEMORY);
	if (Math.min(bavail * bsize, freemem()) < FREE_BYTES_MIN) {
		return undefined;
	}
	const folder = join(IN_MEMORY, `${PREFIX}${process.pid}`);
	mkdirSync(folder);
	process.once('exit', () => removeFolder(folder));
	return allowsExecution(folder) ? folder : undefined;
}

/** Docker mounts /dev/shm with noexec, but tests run scripts and load libraries from their folders. */
function allowsExecution(folder: string): boolean {
	const probe = join(folder, 'probe');
	writeFileSync(probe, '', { mode: 0o700 });
	return isAllowed(probe, constants.X_OK);
}

function isAllowed(path: string, mode: number): boolean {
	try {
		accessSync(path, mode);
		return true;
	} catch {
		return false;
	}
}

/** Removes the folders of runs that were killed, which would otherwise use memory until the next reboot. */
function removeLeftovers(): void {
	for (const name of readdirSync(IN_MEMORY)) {
		if (name.startsWith(PREFIX) && !existsSync(`/proc/${name.slice(PREFIX.length)}`)) {
			removeFolder(join(IN_MEMORY, name));
		}
	}
}
