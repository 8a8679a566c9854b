/** Gives the files that root creates to the owner of their directory, so that one run as root does not lock out a member's usual user. */
import fs from 'node:fs';
import path from 'node:path';
import { orNull } from '../../base/reason.ts';

/** `descriptor` is that of the new `file`. A failure is ignored, because root may lack CAP_CHOWN, and can use the file either way. */
export function inheritOwner(file: string, descriptor: number): void {
	const parent = process.geteuid?.() === 0 ? orNull(() => fs.statSync(path.dirname(file))) : null;
	if (parent !== null && parent.uid !== 0) {
		orNull(() => fs.fchownSync(descriptor, parent.uid, parent.gid));
	}
}

/** The same for a new directory. It does not follow a symlink, which the parent's owner could have put in its place. */
export function inheritDirectoryOwner(directory: string): void {
	const descriptor = process.geteuid?.() === 0 ? orNull(() => fs.openSync(directory, fs.constants.O_DIRECTORY | fs.constants.O_NOFOLLOW)) : null;
	if (descriptor !== null) {
		inheritOwner(directory, descriptor);
		fs.closeSync(descriptor);
	}
}
