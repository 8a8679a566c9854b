/** Finds the patched LMDB addon of this installation (docs/internals/lmdb-addon.md). It does not load lmdb-js, which can fail without that addon. */
import { closeSync, existsSync, openSync, readdirSync, readSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { reasonOf } from '../../../base/reason.ts';

/** In the built program, every module has the URL of a file in dist/src/cli. */
const DIST = fileURLToPath(new URL(import.meta.url.endsWith('.ts') ? '../../../../dist' : '../../', import.meta.url));
/** The subfolder in which lmdb-js looks for a binary. */
export const BINARY_FOLDER = join('build', 'Release');
/** The start of an executable, which names its dynamic loader. */
const ELF_HEAD_BYTES = 4_096;

/** `system` names the operating system, the architecture and, for musl, the C library. */
export function addonFolder(dist: string = DIST, system: string = thisSystem()): string {
	return join(dist, 'lmdb', system);
}

/** Returns why the patched addon cannot be loaded, or null if it can. */
export function addonProblem(): string | null {
	// lmdb-js ignores compiled binaries if this variable is set.
	if (process.env['PREBUILDS_ONLY']) {
		return 'PREBUILDS_ONLY is set in the environment';
	}
	const folder = join(addonFolder(), BINARY_FOLDER);
	try {
		const name = existsSync(folder) ? readdirSync(folder).find((each) => each.endsWith('.node')) : undefined;
		if (name === undefined) {
			return `this installation has none for ${thisSystem()}`;
		}
		createRequire(import.meta.url)(join(folder, name));
		return null;
	} catch (error) {
		return reasonOf(error);
	}
}

/** Returns what the operator must do if addonProblem() is not null. */
export function addonRemedy(): string {
	if (process.env['PREBUILDS_ONLY']) {
		return 'unset PREBUILDS_ONLY';
	}
	const root = resolve(DIST, '..');
	// The archive, the images and the Debian package have their own Node, and no sources to compile.
	return existsSync(join(root, 'LICENSE.node'))
		? 'use Linux with glibc 2.34 or later, or install quorate with npm'
		: `install a C++ compiler and run: npm run addon --prefix '${root.replaceAll("'", "'\\''")}'`;
}

function thisSystem(): string {
	return `${process.platform}-${process.arch}${process.platform === 'linux' && usesMusl() ? '-musl' : ''}`;
}

function usesMusl(): boolean {
	const head = Buffer.alloc(ELF_HEAD_BYTES);
	try {
		const descriptor = openSync(process.execPath, 'r');
		readSync(descriptor, head);
		closeSync(descriptor);
	} catch {
		// The executable need not be readable, and an upgrade can remove it.
		return existsSync('/etc/alpine-release');
	}
	return head.includes('/ld-musl-');
}
