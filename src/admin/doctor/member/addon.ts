/** Checks that this installation has the patched LMDB addon (docs/internals/lmdb-addon.md). */
import { addonProblem, addonRemedy } from '../../../storage/lmdb/addon/status.ts';
import { type Checked, checked, PASSED } from '../finding.ts';

const NAME = 'unpatchedLmdb';
const RISK = 'The published LMDB binary can corrupt a store of any size.';

export function judgeInstallation(): Checked {
	const problem = addonProblem();
	if (problem === null) {
		return PASSED;
	}
	const what = `This installation cannot load the patched LMDB addon: ${problem}`;
	const why = `${RISK} A member therefore refuses to start, unless --unsafe-allow-unpatched-lmdb is set.`;
	return checked([{ name: NAME, severity: 'critical', where: '', what, why, remedy: addonRemedy() }]);
}

export function isAddonAlert({ name }: { readonly name: string }): boolean {
	return name === NAME;
}
