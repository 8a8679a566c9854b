/**
 * Enables Node's compile cache, which halves the work of the next startup. The cache is stored next to the built program, if that directory is
 * writable. Node checks that the cache matches the sources. The large bundles use a separate code cache (runtime/compiled-files.ts).
 */
import module from 'node:module';
import { fileURLToPath } from 'node:url';

export const COMPILE_CACHE = 'NODE_COMPILE_CACHE';

/** Returns the cache directory for `kind`. Does nothing and returns null when quorate runs from source or NODE_COMPILE_CACHE is set. */
export function enableCompileCache(kind: 'daemon' | 'ctl'): string | null {
	if (!import.meta.url.endsWith('.js') || process.env[COMPILE_CACHE] !== undefined) {
		return null;
	}
	const directory = fileURLToPath(new URL(`../../compile-cache/${kind}`, import.meta.url));
	module.enableCompileCache(directory);
	return directory;
}
