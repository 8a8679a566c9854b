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

/** Uses the member's report, not the alert of the same name, which a queried member of an earlier release does not raise. */
export function judgeAddon({ id, name, state }: MemberRow): Checked {
	const where = name || id;
	if (state === null || state.addonRemedy === null) {
		return PASSED;
	}
	if (state.addonRemedy === undefined) {
		return notChecked(where, 'its version does not report whether it runs the patched LMDB addon: upgrade it');
	}
	const remedy = `on its machine, ${state.addonRemedy}, and restart it`;
	return checked([{ name: NAME, severity: 'critical', where, what: `${where} runs without the patched LMDB addon`, why: RISK, remedy }]);
}

/** `judgeAddon` replaces this alert. */
export function isAddonAlert({ name }: { readonly name: string }): boolean {
	return name === NAME;
}
