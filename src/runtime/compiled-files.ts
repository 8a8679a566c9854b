/**
 * A V8 code cache for the large bundles, which speeds up startup. Node's own cache omits lazily compiled functions. Compiling the roughly 2,000 such
 * functions that run at startup took a third of the startup time. This file is bundled separately, because the code that loads the bundles and the
 * code that saves the cache must share this module's state.
 */
import { accessSync, constants, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join } from 'node:path';
import type { PerformanceObserver } from 'node:perf_hooks';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';

interface Loaded {
	readonly script: Script;
	readonly cacheFile: string;
	/** CRC-32 of the source. V8 validates a cache only against the source's length. */
	readonly checksum: number;
}

/**
 * How long after its start a thread saves the cache. Saving blocks the thread for several milliseconds, so it waits until after startup. It cannot
 * wait until shutdown, because V8 discards the compiled code of functions that have not run for a while, which includes all startup code.
 */
export const CODE_CACHE_AT_MILLISECONDS = 4_000;
/** V8 discards unused code after six full garbage collections, which a busy thread reaches within a second. The cache is saved before that. */
const CODE_CACHE_AT_COLLECTIONS = 4;

/** Also matches the bundle of a single role, such as actors.log.js. */
const CACHED_BUNDLES = /^(daemon|actors|undici)(?:\.\w+)?\.js$/;
/** A cache file starts with two CRC-32s: of the source, and of the cached data. */
const CHECKSUMS_BYTES = 8;

/** Scripts that were loaded without a usable cache. */
const uncached: Loaded[] = [];
/** Exists only while `uncached` is not empty. */
let collections: PerformanceObserver | null = null;

/** Enables the cache for all later `require` calls on this thread. `profile` separates the caches of threads that run different code. */
export function useCodeCache(profile: string): void {
	const directory = process.env['NODE_COMPILE_CACHE'] ?? '';
	if (directory === '') {
		return;
	}
	const { extensions } = createRequire(import.meta.url);
	const load = extensions['.js'];
	extensions['.js'] = (module, file) => {
		const name = CACHED_BUNDLES.exec(basename(file))?.[1];
		if (name !== undefined) {
			run(module, file, join(directory, `${name}-${profile}-${process.version}-${process.arch}`));
		} else {
			load(module, file);
		}
	};
}

/** Writes any missing or outdated cache files. Does nothing if the cache directory is not writable. */
export function saveCodeCache(): void {
	collections?.disconnect();
	collections = null;
	for (const { script, cacheFile, checksum } of uncached.splice(0)) {
		if (mayWriteTo(dirname(cacheFile))) {
			const compiled = script.createCachedData();
			const checksums = Buffer.alloc(CHECKSUMS_BYTES);
			checksums.writeUInt32LE(checksum, 0);
			checksums.writeUInt32LE(crc32(compiled), 4);
			replace(cacheFile, Buffer.concat([checksums, compiled]));
		}
	}
}

function saveBeforeCodeIsDiscarded(): PerformanceObserver {
	// Loaded here, because a start with a cache does not need it.
	const hooks = process.getBuiltinModule('node:perf_hooks');
	let count = 0;
	const observer = new hooks.PerformanceObserver((list) => {
		const entries = list.getEntries() as readonly { readonly detail?: { readonly kind: number } }[];
		count += entries.filter(({ detail }) => detail?.kind === hooks.constants.NODE_PERFORMANCE_GC_MAJOR).length;
		if (count >= CODE_CACHE_AT_COLLECTIONS) {
			saveCodeCache();
		}
	});
	observer.observe({ type: 'gc' });
	return observer;
}

function mayWriteTo(folder: string): boolean {
	try {
		mkdirSync(folder, { recursive: true });
		accessSync(folder, constants.W_OK | constants.X_OK);
		return true;
	} catch {
		return false;
	}
}

/** Replaces the file atomically. Errors such as a full disk are ignored, and the next run tries again. */
function replace(file: string, bytes: Uint8Array): void {
	const temporary = `${file}.${process.pid}`;
	try {
		writeFileSync(temporary, bytes, { mode: 0o600 });
		renameSync(temporary, file);
	} catch {
		rmSync(temporary, { force: true });
	}
}

function run(module: NodeJS.Module, file: string, cacheFile: string): void {
	const source = readFileSync(file);
	const checksum = crc32(source);
	const cachedData = readCache(cacheFile, checksum);
	// Decoding as latin1 is safe, because bundle.mjs emits only ASCII.
	const text = `(function (exports, require, module, __filename, __dirname) {${source.toString('latin1')}\n})`;
	const script = new Script(text, { filename: file, ...(cachedData === null ? {} : { cachedData }) });
	if (cachedData === null || script.cachedDataRejected === true) {
		uncached.push({ script, cacheFile, checksum });
		collections ??= saveBeforeCodeIsDiscarded();
	}
	script.runInThisContext()(module.exports, createRequire(file), module, file, dirname(file));
}

/** Returns null if the cache is missing, corrupt, or from another build. */
function readCache(cacheFile: string, checksum: number): Buffer | null {
	try {
		const bytes = readFileSync(cacheFile);
		const compiled = bytes.subarray(CHECKSUMS_BYTES);
		return bytes.readUInt32LE(0) === checksum && bytes.readUInt32LE(4) === crc32(compiled) ? compiled : null;
	} catch {
		return null;
	}
}
