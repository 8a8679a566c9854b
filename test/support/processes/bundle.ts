/** Bundles a test program into one file. A short-lived process otherwise spends most of its time resolving and compiling hundreds of modules. */
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'esbuild';
import { makeTempDirectory } from '../cleanup.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));

let directory: string | null = null;
let count = 0;

/** Returns the path of the bundle, which exists until this process exits. `entry` is relative to the repository root. */
export async function bundle(entry: string, plugins: readonly Plugin[] = []): Promise<string> {
	directory ??= makeDirectory();
	count++;
	const outfile = join(directory, `program-${count}.mjs`);
	await build({
		absWorkingDir: ROOT,
		entryPoints: [entry],
		outfile,
		bundle: true,
		format: 'esm',
		platform: 'node',
		packages: 'external',
		sourcemap: 'linked',
		sourcesContent: false,
		plugins: [...plugins],
		logLevel: 'silent',
	});
	return outfile;
}

/** Creates a directory with a link to node_modules, so that the bundles can resolve packages. */
function makeDirectory(): string {
	const made = makeTempDirectory('bundle');
	symlinkSync(join(ROOT, 'node_modules'), join(made, 'node_modules'));
	return made;
}
