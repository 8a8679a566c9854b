/** Builds quorate-client-VERSION.tgz, an npm package with only the client library. It has no dependencies and no scripts. */
import { copyFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { PackageOptions } from './program.ts';
import { run } from './tools.ts';

export type ClientPackageOptions = Pick<PackageOptions, 'release' | 'checkout' | 'work' | 'output'>;

const TYPES = './types/web.d.ts';

export function buildClientPackage({ release, checkout, work, output }: ClientPackageOptions): void {
	const directory = resolve(work, 'package');
	cpSync(join(checkout, 'dist', 'client'), directory, { recursive: true });
	copyFileSync(join(checkout, 'src', 'clients', 'library', 'README.md'), join(directory, 'README.md'));
	copyFileSync(join(checkout, 'LICENSE'), join(directory, 'LICENSE'));
	const { license, engines } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as Readonly<Record<string, unknown>>;
	const manifest = {
		name: 'quorate-client',
		version: release.version,
		description: 'A client for quorate and etcd, for Node and browsers.',
		license,
		type: 'module',
		exports: { '.': { types: TYPES, browser: './web.js', default: './node.js' }, './package.json': './package.json' },
		// These three fields serve tools that do not read `exports`.
		main: './node.js',
		browser: './web.js',
		types: TYPES,
		engines,
	};
	writeFileSync(join(directory, 'package.json'), `${JSON.stringify(manifest, null, '\t')}\n`);
	// npm fixes the order, owner and time of the entries, but their modes would depend on the umask.
	run('chmod', ['-R', 'u=rwX,go=rX', directory]);
	run('npm', ['pack', '--pack-destination', resolve(output)], { cwd: directory });
}
