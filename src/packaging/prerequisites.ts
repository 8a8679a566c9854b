/** Checks the build machine before a build starts, so that a missing tool is not discovered minutes later. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { compilersFor } from './addon.ts';
import type { Architecture } from './program.ts';

interface Tool {
	readonly program: string;
	/** Prints the version. The default is --version. */
	readonly flag?: string;
	/** What the printed version must match. */
	readonly version: RegExp;
	readonly description: string;
	/** The kind of package that needs the tool, or null for all kinds. */
	readonly kind: string | null;
}

interface LockFile {
	readonly packages: Readonly<Record<string, { readonly version?: string; readonly optional?: boolean }>>;
}

const TOOLS: readonly Tool[] = [
	{ program: 'git', version: /^git/, description: 'git', kind: null },
	{ program: 'tar', version: /GNU tar/, description: 'GNU tar', kind: null },
	{ program: 'cp', version: /coreutils/, description: 'GNU coreutils', kind: null },
	{ program: 'gzip', version: /gzip/, description: 'gzip', kind: null },
	{ program: 'libdeflate-gzip', flag: '-V', version: /gzip/, description: 'libdeflate-tools', kind: 'archive' },
	{ program: 'npm', version: /^\d\d+\./, description: 'npm 10 or later', kind: null },
	{ program: 'dpkg-deb', version: /dpkg-deb/, description: 'dpkg-deb', kind: 'deb' },
	{ program: 'dpkg-deb', version: /dpkg-deb/, description: 'dpkg-deb', kind: 'image' },
	{ program: 'apt-get', version: /^apt/, description: 'apt-get', kind: 'image' },
];

/** `architectures` are those for which native code is built. */
export function checkPrerequisites(root: string, kinds: readonly string[], architectures: readonly Architecture[]): void {
	const compilers = architectures.map(compilersFor).map(({ cxx }): Tool => ({ program: cxx, version: /g\+\+/, description: cxx, kind: null }));
	const missing = [...TOOLS, ...compilers]
		.filter(({ kind }) => kind === null || kinds.includes(kind))
		.filter(({ program, flag = '--version', version }) => !version.test(spawnSync(program, [flag], { encoding: 'utf8' }).stdout ?? ''))
		.map(({ description }) => description);
	if (missing.length > 0) {
		throw new Error(`the build needs ${[...new Set(missing)].join(', ')}`);
	}
	const outdated = outdatedPackage(root);
	if (outdated !== null) {
		throw new Error(`${outdated} does not match package-lock.json: run npm ci`);
	}
}

/** The build bundles the installed packages into the program, so they must be the versions that the commit names. */
function outdatedPackage(root: string): string | null {
	const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as LockFile;
	const found = Object.entries(packages).find(([path, { version, optional = false }]) => {
		const manifest = join(root, path, 'package.json');
		if (!existsSync(manifest)) {
			return !optional;
		}
		return path !== '' && (JSON.parse(readFileSync(manifest, 'utf8')) as { readonly version?: string }).version?.replace(/^v/, '') !== version;
	});
	return found?.[0] ?? null;
}
