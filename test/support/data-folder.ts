/** Chooses where tests store their data. Most of `npm test` uses tmpfs, because fsyncs would otherwise take a sixth of its time. */
import { existsSync, mkdirSync, readdirSync, readFileSync, statfsSync } from 'node:fs';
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
	if (!existsSync(IN_MEMORY) || isNoExec()) {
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
	return folder;
}

/** Docker mounts /dev/shm with noexec, but tests run scripts and load libraries from their folders. The last mount hides the earlier ones. */
function isNoExec(): boolean {
	const mounts = readFileSync('/proc/mounts', 'utf8')
		.split('\n')
		.map((line) => line.split(' '));
	return (
		mounts
			.findLast(([, path]) => path === IN_MEMORY)?.[3]
			?.split(',')
			.includes('noexec') === true
	);
}

/** Removes the folders of runs that were killed, which would otherwise use memory until the next reboot. */
function removeLeftovers(): void {
	for (const name of readdirSync(IN_MEMORY)) {
		if (name.startsWith(PREFIX) && !existsSync(`/proc/${name.slice(PREFIX.length)}`)) {
			removeFolder(join(IN_MEMORY, name));
		}
	}
}
