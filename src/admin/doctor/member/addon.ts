/** Checks that members and this installation have the patched LMDB addon (docs/internals/lmdb-addon.md). */
import type { MemberRow } from '../../../protocol/interfaces/dashboard-state.ts';
import { addonProblem, addonRemedy } from '../../../storage/lmdb/addon/status.ts';
import { type Checked, checked, notChecked, PASSED } from '../finding.ts';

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

/** A member that runs without the addon raises an alert. */
export function uncheckedAddon({ id, name, state }: MemberRow): Checked {
	return state !== null && state.addonRemedy === undefined
		? notChecked(name || id, 'its version does not report whether it runs the patched LMDB addon: upgrade it')
		: PASSED;
}

export function isAddonAlert({ name }: { readonly name: string }): boolean {
	return name === NAME;
}
