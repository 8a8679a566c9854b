/**
 * Compiles the native addon of lmdb-js from the sources in its npm package. The published binaries are unoptimized debug builds, and their
 * free list has defects (docs/internals/lmdb-addon.md). lmdb-js loads a binary from its build/Release folder in preference to them.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from '../tools.ts';
import { CHANGES, LMDB_VERSION, withChanges } from './changes.ts';

/** Programs that take GCC's options. */
export interface Compilers {
	readonly c: string;
	readonly cxx: string;
}

export interface AddonOptions {
	/** The directory of the lmdb package. */
	readonly lmdb: string;
	/** The directory that contains node_api.h. */
	readonly nodeHeaders: string;
	readonly compilers: Compilers;
	/** Must throw if the new binary is unusable. */
	readonly verify: (file: string) => void;
}

const LIBRARY = 'dependencies/lmdb/libraries/liblmdb';
const LZ4 = 'dependencies/lz4/lib';
const BINDINGS = ['lmdb-js', 'writer', 'env', 'compression', 'ordered-binary', 'misc', 'txn', 'dbi', 'cursor', 'v8-functions'];
const MERGE = fileURLToPath(new URL('./merge-free-list.c', import.meta.url));
const RUNS = fileURLToPath(new URL('./allocate-in-runs.h', import.meta.url));
/** The definitions are those of the published Node-API build. Assertions stay enabled. */
const DEFINITIONS = ['MDB_MAXKEYSIZE=0', 'MDB_USE_ROBUST', 'NAPI_DISABLE_CPP_EXCEPTIONS', 'BUILDING_NODE_EXTENSION', 'NODE_GYP_MODULE_NAME=lmdb'];
const FLAGS = ['-O2', '-w', '-fPIC', '-pthread', '-fvisibility=hidden', '-fno-strict-aliasing', '-fwrapv', ...DEFINITIONS.map((each) => `-D${each}`)];
const LINK_FLAGS = process.platform === 'darwin' ? ['-bundle', '-undefined', 'dynamic_lookup'] : ['-shared'];

/** The name depends on the build's inputs, so an existing file is current. */
export function addonPath(lmdb: string): string {
	const inputs = JSON.stringify([LMDB_VERSION, FLAGS, CHANGES, readFileSync(MERGE, 'utf8'), readFileSync(RUNS, 'utf8')]);
	return join(lmdb, 'build', 'Release', `quorate-${createHash('sha256').update(inputs).digest('hex').slice(0, 12)}.node`);
}

/** Replaces any earlier build. After a failure, the package is unchanged. */
export function compileAddon({ lmdb, nodeHeaders, compilers, verify }: AddonOptions): void {
	const manifest = join(lmdb, 'package.json');
	const { version } = JSON.parse(readFileSync(manifest, 'utf8')) as { readonly version: string };
	if (version !== LMDB_VERSION) {
		throw new Error(`the changes to the addon are for lmdb ${LMDB_VERSION}, but ${version} is installed`);
	}
	if (!existsSync(join(nodeHeaders, 'node_api.h'))) {
		throw new Error(`Node's headers are not in ${nodeHeaders}`);
	}
	const includes = [`../${LIBRARY}`, `../${LZ4}`, dirname(createRequire(manifest).resolve('node-addon-api')), nodeHeaders];
	// Sources have relative paths, because assertions put their path into the binary, which must be reproducible.
	const work = mkdtempSync(join(lmdb, '.build-'));
	const compile = (compiler: string, ...args: readonly string[]): string =>
		run(compiler, [...FLAGS, ...includes.map((each) => `-I${each}`), ...args], { cwd: work });
	try {
		writeFileSync(join(work, 'mdb.c'), withChanges(readFileSync(join(lmdb, LIBRARY, 'mdb.c'), 'utf8')));
		writeFileSync(join(work, 'allocate-in-runs.h'), readFileSync(RUNS));
		// One translation unit parses Node's large headers only once.
		writeFileSync(join(work, 'bindings.cpp'), BINDINGS.map((name) => `#include "../src/${name}.cpp"\n`).join(''));
		compile(compilers.c, '-c', '-std=gnu17', 'mdb.c', MERGE, `../${LIBRARY}/midl.c`, `../${LIBRARY}/chacha8.c`);
		// quorate does not use LZ4, which is slow to optimize.
		compile(compilers.c, '-c', '-O0', `../${LZ4}/lz4.c`);
		const objects = ['mdb.o', 'merge-free-list.o', 'midl.o', 'chacha8.o', 'lz4.o'];
		compile(compilers.cxx, ...LINK_FLAGS, '-std=gnu++17', '-fno-exceptions', '-fno-rtti', '-o', 'lmdb.node', 'bindings.cpp', ...objects);
		verify(join(work, 'lmdb.node'));
		const target = addonPath(lmdb);
		rmSync(dirname(target), { recursive: true, force: true });
		mkdirSync(dirname(target), { recursive: true });
		renameSync(join(work, 'lmdb.node'), target);
	} finally {
		rmSync(work, { recursive: true, force: true });
	}
}
