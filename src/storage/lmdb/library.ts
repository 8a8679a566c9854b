/** Re-exports lmdb-js. Other modules import only types from that package. */
import './addon/select.ts';
import * as lmdb from 'lmdb';

export { open } from 'lmdb';

// A child process could be another installation, or another program that uses lmdb-js.
delete process.env['LMDB_PREBUILD'];

/** False if lmdb-js has loaded its published binary, which lacks quorate's fixes (docs/internals/lmdb-addon.md). */
export function hasFixedAddon(): boolean {
	// The typings omit `version`.
	return (lmdb as unknown as { readonly version: { readonly versionString: string } }).version.versionString.endsWith(' for quorate');
}
