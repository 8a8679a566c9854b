/** Points lmdb-js to the patched addon. lmdb-js loads its binary when it is imported, so this module must be imported before it. */
import { addonFolder, addonProblem } from './status.ts';

if (addonProblem() === null) {
	process.env['LMDB_PREBUILD'] = addonFolder();
}
