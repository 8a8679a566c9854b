/** Locates the installed manual, so that the report names files that exist. */
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { MAIN_SCRIPT } from '../child.ts';

/** The folder that contains docs/: for the source, for a checkout or npm package, for the archive, and for the Debian package. */
const ROOTS = ['../..', '../../..', '../../../..', '/usr/share/doc/quorate'];

/** `page` starts with docs/. It is returned unchanged if no manual is installed, as in a container image. */
export function manualPath(page: string): string {
	return ROOTS.map((root) => resolve(dirname(MAIN_SCRIPT), root, page)).find((path) => existsSync(path)) ?? page;
}
