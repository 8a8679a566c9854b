/** Compares the contents of the members' CA files, revocation lists and token keys. Ordinary options are compared in rules.ts. */

import { type MemberFacts, type PortSecurity, UNREADABLE_KEY } from '../../../services/member-facts/facts.ts';
import { describeGroups, groupsOf } from '../../../status/groups.ts';
import { type Finding, listOf, type Unchecked } from '../finding.ts';

const PORTS = {
	client: { ca: '--trusted-ca-file', crl: '--client-crl-file' },
	peer: { ca: '--peer-trusted-ca-file', crl: '--peer-crl-file' },
} as const;
type Port = keyof typeof PORTS;
type Read = Extract<PortSecurity, { kind: 'read' }> & { readonly name: string };

export function* judgeSecurity(members: readonly MemberFacts[]): Iterable<Finding> {
	for (const port of ['client', 'peer'] as const) {
		// A port without TLS, or with unusable files, is reported separately.
		const read = members.flatMap(({ name, security }) => {
			const facts = security[port];
			return facts?.kind === 'read' ? [{ ...facts, name }] : [];
		});
		yield* revocations(port, read);
		yield* authorities(port, read);
	}
	yield* tokenKeys(members);
}

/** Lists the members whose token key is unreadable. */
export function uncheckedSecurity(members: readonly Pick<MemberFacts, 'name' | 'security'>[]): readonly Unchecked[] {
	return members
		.filter(({ security }) => security.tokenKey?.endsWith(UNREADABLE_KEY))
		.map(({ name }) => ({ where: name, why: 'its --auth-token key was not checked, because it cannot read the file' }));
}

function* revocations(port: Port, members: readonly Read[]): Iterable<Finding> {
	const groups = groupsOf(members.map(({ name, revocations: list }) => ({ name, value: describeList(list) })));
	if (groups.length > 1) {
		const { crl } = PORTS[port];
		const files = members.flatMap(({ name, revocations: list }) => (list === null ? [] : [`${list.file} on ${name}`]));
		const without = members.filter(({ revocations: list }) => list === null).map(({ name }) => name);
		const isRevoking = members.some(({ revocations: list }) => (list?.count ?? 0) > 0);
		const effect = isRevoking ? 'a revoked certificate is still accepted by some members' : 'future revocations will not reach every member';
		yield {
			name: 'revocationsDiffer',
			severity: isRevoking ? 'critical' : 'warning',
			where: '',
			what: `The members have different revocation lists for the ${port} port`,
			why: `${describeGroups(groups)}: ${effect}.`,
			remedy: `copy the current list to ${listOf(files)}${without.length === 0 ? '' : `, and restart ${listOf(without)} with ${crl}`}`,
		};
	}
}

function describeList(list: Read['revocations']): string {
	if (list === null) {
		return 'no list';
	}
	return list.count === 0 ? 'an empty list' : `${list.count} revoked ${list.count === 1 ? 'certificate' : 'certificates'} (digest ${list.digest})`;
}

function* authorities(port: Port, members: readonly Read[]): Iterable<Finding> {
	const groups = groupsOf(members.map(({ name, authorities: all }) => ({ name, value: all === null ? 'no CA file' : listOf(all) })));
	if (groups.length > 1) {
		yield {
			name: 'authoritiesDiffer',
			severity: 'warning',
			where: '',
			what: `The members trust different CAs on the ${port} port`,
			why: `${describeGroups(groups)}: a certificate that one member rejects is accepted by another.`,
			remedy: `put the same CAs in ${PORTS[port].ca} on all members; if you are rotating the CA, finish the current step on all of them`,
		};
	}
}

function* tokenKeys(members: readonly MemberFacts[]): Iterable<Finding> {
	const groups = groupsOf(members.flatMap(({ name, security }) => (security.tokenKey ? [{ name, value: security.tokenKey }] : [])));
	if (groups.length > 1) {
		yield {
			name: 'optionsDiffer',
			severity: 'warning',
			where: '',
			what: 'The --auth-token key differs between members',
			why: `${describeGroups(groups)}: a token issued by one member is rejected by another.`,
			remedy: 'set the same signing method and key in --auth-token on all members, and restart them one at a time',
		};
	}
}
