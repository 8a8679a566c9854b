/** The findings of `doctor` (what is wrong, where, why it matters, and the remedy) and its exit codes. */

export { listOf } from '../../status/member-title.ts';

export type Severity = 'critical' | 'warning';

export interface Finding {
	/** A stable identifier for scripts. The dashboard's alerts use the same names. */
	readonly name: string;
	readonly severity: Severity;
	/** The affected member, machine or file. Empty if the finding concerns the whole cluster. */
	readonly where: string;
	readonly what: string;
	/** The consequences, with the measured values. */
	readonly why: string;
	readonly remedy: string;
}

/** Something that could not be checked, so its state is unknown. */
export interface Unchecked {
	readonly where: string;
	readonly why: string;
}

/** The result of some checks. They have passed only if `findings` and `unseen` are empty. */
export interface Checked {
	readonly findings: readonly Finding[];
	readonly unseen: readonly Unchecked[];
	/** Observations that also occur in a healthy cluster. They do not affect the exit code. */
	readonly notices?: readonly Finding[];
}

export interface Diagnosis extends Checked {
	/** What was checked, such as "3 members". */
	readonly seen: string;
	/** The next steps in order, if any. */
	readonly plan?: readonly string[];
}

/** The conventional exit codes of monitoring plugins. */
export const DOCTOR_EXIT = { fine: 0, warning: 1, critical: 2, unseen: 3 } as const;

const WEIGHT: Readonly<Record<Severity, number>> = { critical: 0, warning: 1 };

export function exitCodeOf({ findings, unseen }: Diagnosis): number {
	if (findings.some(({ severity }) => severity === 'critical')) {
		return DOCTOR_EXIT.critical;
	}
	return findings.length > 0 ? DOCTOR_EXIT.warning : unseen.length > 0 ? DOCTOR_EXIT.unseen : DOCTOR_EXIT.fine;
}

export const PASSED: Checked = { findings: [], unseen: [] };

export function checked(findings: Iterable<Finding>): Checked {
	return { findings: [...findings], unseen: [] };
}

export function notChecked(where: string, why: string): Checked {
	return { findings: [], unseen: [{ where, why }] };
}

/** Lists the most severe findings first, otherwise in the original order. */
export function combined(...results: readonly Checked[]): Checked {
	const notices = results.flatMap((result) => result.notices ?? []);
	return {
		...(notices.length === 0 ? {} : { notices }),
		findings: results.flatMap(({ findings }) => findings).sort((a, b) => WEIGHT[a.severity] - WEIGHT[b.severity]),
		unseen: results.flatMap(({ unseen }) => unseen),
	};
}
