/** Checks this process's access to a file or directory. */
import { accessSync, constants } from 'node:fs';

export function isWritable(path: string): boolean {
	try {
		accessSync(path, constants.W_OK);
		return true;
	} catch {
		return false;
	}
}
