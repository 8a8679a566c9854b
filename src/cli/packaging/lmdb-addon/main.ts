/** `npm run addon`: compiles LMDB's addon for this machine. The build passes --optional, so that it also succeeds without a compiler. */
import { rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { reasonOf } from '../../../base/reason.ts';
import { run } from '../tools.ts';
import { addonPath, compileAddon } from './compile.ts';

/** The package's entry point is dist/index.cjs. */
const lmdb = join(createRequire(import.meta.url).resolve('lmdb'), '../..');

function verify(file: string): void {
	run(process.execPath, ['--eval', 'require(process.argv[1])', file]);
}

function isLoadable(file: string): boolean {
	try {
		verify(file);
		return true;
	} catch {
		return false;
	}
}

if (!isLoadable(addonPath(lmdb))) {
	// A binary from another platform would keep lmdb-js from loading the published one.
	rmSync(addonPath(lmdb), { force: true });
	process.stderr.write('compiling the LMDB addon\n');
	try {
		compileAddon({
			lmdb,
			nodeHeaders: join(process.execPath, '../../include/node'),
			compilers: { c: process.env['CC'] || 'cc', cxx: process.env['CXX'] || 'c++' },
			verify,
		});
	} catch (error) {
		process.stderr.write(`quorate: the LMDB addon was not compiled (see docs/how-to/install.md): ${reasonOf(error)}\n`);
		process.exitCode = process.argv.includes('--optional') ? 0 : 1;
	}
}
