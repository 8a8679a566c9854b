/** Alerts about the path between two members. Most cover all affected links, because those usually have one cause. */

import type { Alert, LinkState, MemberRow } from '../../protocol/interfaces/dashboard-state.ts';
import { UPGRADE_REFUSED, UPGRADE_REMEDY } from '../../protocol/upgrade-refusal.ts';
import { updateCommandFor } from '../../state/members/moved.ts';
import { listOf, titleOf } from '../../status/member-title.ts';

/** Formats the names of members as a list. */
type NamesOf = (ids: readonly string[]) => string;

const LINKS_LISTED_MAX = 6;
const RTO_REMEDY =
	'. To recover from losses faster, run "ip route change ROUTE rto_min 50ms" on each member, where ROUTE is the line of "ip route" that leads to its peers';

export function refusedUpgrades(members: readonly MemberRow[], namesOf: NamesOf): readonly Alert[] {
	const refused = linksOf(members).filter(({ lastError, reverse }) => (reverse?.dialError ?? lastError)?.includes(UPGRADE_REFUSED));
	const ids = [...new Set(refused.map(({ id }) => id))];
	if (ids.length === 0) {
		return [];
	}
	return [
		{
			name: 'upgradeRefused',
			severity: refused.every(({ isUp }) => isUp) ? 'warning' : 'critical',
			member: ids.length === 1 ? (ids[0] ?? '') : '',
			what: `A proxy or another server refuses the peer connections to ${namesOf(ids)}`,
			cause: 'Members connect to each other with an HTTP upgrade, which many HTTP proxies refuse or remove.',
			remedy: UPGRADE_REMEDY,
		},
	];
}

export function packetLoss(members: readonly MemberRow[], namesOf: NamesOf): readonly Alert[] {
	const lossy = linksOf(members).flatMap(({ from, id: to, isUp, tcp }) => (isUp && tcp?.isLossy ? [{ from, to, ...tcp }] : []));
	if (lossy.length === 0) {
		return [];
	}
	const ends = [...new Set(lossy.flatMap(({ from, to }) => [from, to]))];
	const shared = ends.filter((id) => lossy.every(({ from, to }) => id === from || id === to));
	const member = shared.length === 1 ? (shared[0] ?? '') : '';
	const shares = lossy
		.toSorted((a, b) => b.lossShare - a.lossShare)
		.slice(0, LINKS_LISTED_MAX)
		.map(({ from, to, lossShare }) => `${(100 * lossShare).toFixed(1)} % from ${namesOf([from])} to ${namesOf([to])}`);
	return [
		{
			name: 'packetLoss',
			severity: 'warning',
			member,
			what: `The network ${member === '' ? `between ${namesOf(ends)}` : `of ${namesOf(shared)}`} loses packets`,
			cause: `The loss in the last minute was ${shares.join(', ')}. Each lost packet delays the messages after it.`,
			remedy: `check for a faulty or saturated link${lossy.every(({ hasLowRto }) => hasLowRto) ? '' : RTO_REMEDY}`,
		},
	];
}

/** Finds broken peer connections. `reached` lacks the members that are down or that the leader cannot reach, which have an alert already. */
export function* brokenLinks(members: readonly MemberRow[], reached: readonly MemberRow[]): Iterable<Alert> {
	const fresh = members.filter(({ isStale, state }) => !isStale && state !== null);
	for (const from of fresh.filter(({ state }) => state?.role !== 'leader')) {
		for (const { id, isUp, lastError } of from.state?.links ?? []) {
			const to = fresh.find((member) => member.id === id);
			if (!isUp && to !== undefined && reached.includes(to)) {
				yield {
					name: 'oneWay',
					severity: 'warning',
					member: from.id,
					what: `${titleOf(from)} cannot reach ${titleOf(to)} at ${listOf(to.peerUrls)}`,
					cause: `Both are running, but if one becomes the leader, the other may be unable to follow it.${lastError ? ` Last error: ${lastError}.` : ''}${refusalAt(to)}`,
					remedy: connectionRemedy(to),
				};
			}
		}
	}
}

/** Finds members that take part only through connections that they open themselves. */
export function* reversedLinks(members: readonly MemberRow[]): Iterable<Alert> {
	for (const to of members) {
		const failed = members.flatMap((from) => {
			const reverse = from.isStale ? undefined : from.state?.links.find(({ id }) => id === to.id)?.reverse;
			return reverse === undefined ? [] : [{ from: titleOf(from), ...reverse }];
		});
		const [first] = failed;
		if (first !== undefined) {
			const name = titleOf(to);
			const update = updateCommandFor({ id: to.id, urls: to.peerUrls }, first.advertised);
			yield {
				name: 'oneWay',
				severity: 'warning',
				member: to.id,
				what: `${listOf(failed.map(({ from }) => from))} cannot reach ${name} at ${listOf(to.peerUrls)}`,
				cause: `${name} takes part through connections that it opens itself, but two such members cannot reach each other. Last error on ${first.from}: ${first.dialError}.${refusalAt(to)}`,
				remedy: update === null ? connectionRemedy(to) : `${name} advertises another peer URL. If it has moved, run: ${update}`,
			};
		}
	}
}

/** Returns a sentence, with a leading space, about the last connection that the member's peer port rejected. Returns '' if there was none. */
export function refusalAt(member: MemberRow): string {
	const refusal = member.state?.lastRefusal;
	return refusal === undefined ? '' : ` The peer port of ${titleOf(member)} last refused ${refusal}.`;
}

/** The remedy for a peer port that other members cannot connect to. */
export function connectionRemedy(member: MemberRow): string {
	const name = titleOf(member);
	return member.state?.lastRefusal === undefined
		? `check the firewall and --listen-peer-urls on ${name}. For a TLS error or a closed connection, check the peer certificates and CAs, and search the log of ${name} for "rejected connection on peer endpoint"`
		: `replace the rejected peer certificate with one that is valid for the source address of the connecting member, or correct --peer-trusted-ca-file and --peer-crl-file on ${name}`;
}

/** Includes stale reports, because a bad link also delays the reports. */
function linksOf(members: readonly MemberRow[]): readonly (LinkState & { readonly from: string })[] {
	return members.flatMap(({ id: from, state }) => state?.links.map((link) => ({ ...link, from })) ?? []);
}
