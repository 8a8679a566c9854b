/** Alerts about the path between two members. Each alert covers all affected links, because they usually have one cause. */
import type { Alert, LinkState, MemberRow } from '../../protocol/interfaces/dashboard-state.ts';
import { UPGRADE_REFUSED, UPGRADE_REMEDY } from '../../protocol/upgrade-refusal.ts';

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

/** Includes stale reports, because a bad link also delays the reports. */
function linksOf(members: readonly MemberRow[]): readonly (LinkState & { readonly from: string })[] {
	return members.flatMap(({ id: from, state }) => state?.links.map((link) => ({ ...link, from })) ?? []);
}
