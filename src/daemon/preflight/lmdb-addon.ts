/** Keeps a member from running on the published LMDB binary. No quota makes that binary safe (docs/internals/lmdb-addon.md). */
import { FatalError } from '../../base/exit-codes.ts';
import type { Config } from '../../config/config.ts';
import { addonProblem, addonRemedy } from '../../storage/lmdb/addon/status.ts';

/** Returns the warnings to log. Throws if the member must not start. */
export function checkLmdbAddon({ unsafeAllowUnpatchedLmdb }: Pick<Config, 'unsafeAllowUnpatchedLmdb'>): readonly string[] {
	const problem = addonProblem();
	if (problem === null) {
		return [];
	}
	const cause = `the patched LMDB addon cannot be loaded (${problem})`;
	if (unsafeAllowUnpatchedLmdb) {
		return [`the published LMDB binary is in use, which can corrupt the store, because ${cause}. To fix this, ${addonRemedy()}`];
	}
	throw new FatalError(
		'bad_config',
		`${cause}, and the published binary can corrupt the store. To fix this, ${addonRemedy()} (to start anyway, set --unsafe-allow-unpatched-lmdb)`,
	);
}
