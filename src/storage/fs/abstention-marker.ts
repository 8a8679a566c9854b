/** The empty file that marks a member which started without data and does not take part in elections yet (src/raft/abstention.ts). */
import { existsSync, rmSync } from 'node:fs';
import { asFatalFault, ensureFile, fsyncDirectory } from './durable-files.ts';
import { heldPath } from './held-directories.ts';

export const ABSTENTION_MARKER = 'abstaining';

export function readAbstention(directory: string): boolean {
	return existsSync(heldPath(directory, ABSTENTION_MARKER));
}

/** Durable on return. */
export function writeAbstention(directory: string, isAbstaining: boolean): void {
	const file = heldPath(directory, ABSTENTION_MARKER);
	try {
		if (isAbstaining) {
			ensureFile(file);
		} else {
			rmSync(file, { force: true });
		}
		fsyncDirectory(heldPath(directory));
	} catch (error) {
		throw asFatalFault(error, (fault) => `--data-dir=${directory}: cannot update the file ${ABSTENTION_MARKER}: ${fault.message}`);
	}
}
