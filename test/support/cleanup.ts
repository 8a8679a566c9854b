/** Kills a test file's child processes and removes its temporary directories, however the test process exits. */
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { removeFolder } from '../../src/clients/testing/folders.ts';
import { dataFolder } from './data-folder.ts';
import { stopProcess } from './processes/stop-process.ts';

const children = new Set<ChildProcess>();
const directories = new Set<string>();

function cleanUp(): void {
	for (const { pid } of children) {
		// A program that could not be started has no process ID.
		if (pid !== undefined) {
			stopProcess(pid, 'SIGKILL');
		}
	}
	for (const directory of directories) {
		removeFolder(directory);
	}
}

process.once('exit', cleanUp);
// The runner ends a file that times out with SIGTERM, which does not run exit handlers by default.
// The handlers stay installed, because npm forwards a Ctrl-C, and that second signal would interrupt the exit handlers.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
	process.on(signal, () => process.exit(1));
}

export function trackChild(child: ChildProcess): void {
	children.add(child);
	child.once('exit', () => children.delete(child));
}

export function makeTempDirectory(what: string): string {
	const directory = mkdtempSync(join(dataFolder(), `quorate-${what}-`));
	directories.add(directory);
	return directory;
}

/**
 * If the command line of a running child names the directory, the removal waits until that child has exited. The order of a file's hooks is not
 * obvious, and a member whose data directory disappears exits with an error.
 */
export function removeTempDirectory(directory: string): void {
	const user = [...children].find(({ pid, spawnargs }) => pid !== undefined && spawnargs.some((arg) => arg.includes(directory)));
	if (user !== undefined) {
		user.once('exit', () => removeTempDirectory(directory));
		return;
	}
	// A child process of a killed member may live a little longer, and still write to the directory.
	removeFolder(directory);
	directories.delete(directory);
}
