/** The names of the systems that a case can measure, and the cluster that each name stands for. bench/README.md explains them. */
import { LAST_RELEASE, releaseFolder } from '../../test/support/members/releases.ts';
import type { SessionOptions } from '../harness/session.ts';

export const SYSTEM_SYNTAX = 'etcd, etcd-3.4, [old-|mixed-]PLACEMENT[/API_WORKERS] or PLACEMENT@CHECKOUT, where PLACEMENT is own or single';
const OTHER_PROGRAM = /^(etcd|etcd-3\.4|(own|single)@.+)$/;
const BUILD = /^(?:(old|mixed)-)?(own|single)(?:\/([1-9]\d*))?$/;

export const COMPARED = ['etcd', 'own', 'single'] as const;
/** Each placement is followed by the same placement of the last release, so that noise on the machine affects both alike. */
export const RELEASES = ['own', 'old-own', 'single', 'old-single'] as const;

export function parseSystem(name: string, flag: string): string {
	if (!OTHER_PROGRAM.test(name) && !BUILD.test(name)) {
		throw new Error(`${flag} must list ${SYSTEM_SYNTAX}, got ${name}`);
	}
	return name;
}

/** Builds the last release on its first use, unless the user has given a checkout. */
export async function baselineFolder(given: string | null): Promise<string> {
	return given ?? (await releaseFolder(LAST_RELEASE));
}

/** `flags` are for quorate only. In a mixed cluster, the first member is this build. */
export async function serversOf(
	name: string,
	options: { readonly flags: readonly string[]; readonly baseline: string | null },
): Promise<Pick<SessionOptions, 'system' | 'member'>> {
	const [, release, program = name, workers] = BUILD.exec(name) ?? [];
	const flags = name.startsWith('etcd') ? [] : [...options.flags, ...(workers === undefined ? [] : [`--api-workers=${workers}`])];
	const system = release === undefined ? program : `${program}@${await baselineFolder(options.baseline)}`;
	return { system, member: (index) => ({ flags, system: release === 'mixed' && index === 0 ? program : system }) };
}
