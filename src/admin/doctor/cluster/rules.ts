/** The `doctor` rules for the whole cluster: differences between members, and connectivity. Per-member rules are in member/rules.ts. */

import { ELECTION_MARGIN, FSYNCS_PER_ELECTION } from '../../../base/election-factors.ts';
import { showMs } from '../../../clients/status/format.ts';
import { titleOf } from '../../../clients/status/member-title.ts';
import { quantileMs, type Scrape, totalOf } from '../../../clients/status/metric-lines.ts';
import { placementOf } from '../../../clients/status/placement.ts';
import type { Alert, ClusterState, MemberRow } from '../../../protocol/interfaces/dashboard-state.ts';
import { updateCommandFor } from '../../../state/members/moved.ts';
import { type Checked, checked, combined, type Finding, listOf, notChecked, PASSED, type Unchecked } from '../finding.ts';
import { effectOfMismatch, UNREPORTED } from '../member/compared-options.ts';
import type { MemberFacts } from '../member/facts.ts';
import { describeGroups, groupsOf } from './groups.ts';

/** A member's facts (member/facts.ts), with the local times at which the request was sent and the response was received. */
export interface FactsReport {
	readonly facts: MemberFacts;
	/** The client URL at which the member responded. */
	readonly url: string;
	readonly sentAt: number;
	readonly receivedAt: number;
}

const FSYNC_METRIC = 'etcd_disk_wal_fsync_duration_seconds';
const NO_SCRAPE: Scrape = { at: 0, samples: new Map() };
/** With fewer samples, the 99th percentile is meaningless, and the median is checked instead. */
const FSYNC_SAMPLES_MIN = 500;
const CLOCKS_MILLISECONDS = 2_000;
const ENTRIES_BEHIND_MAX = 10_000;
const LOOPBACK = /^(localhost|127\.|\[?::1\]?$)/;
const NO_HOST = /^(0\.0\.0\.0|\[::\])$/;

export function alertToFinding({ name, severity, member, what, cause, remedy }: Alert, members: readonly MemberRow[]): Finding {
	const about = members.find(({ id }) => id === member);
	return { name, severity, where: about === undefined ? '' : titleOf(about), what, why: cause, remedy };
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

export function judgeCluster(state: ClusterState): readonly Finding[] {
	const { members, alerts } = state;
	const reached = members.filter(({ id }) => !alerts.some(({ name, member }) => name === 'etcdMembersDown' && member === id));
	return [
		...twoVoters(members),
		...versions(members),
		...brokenLinks(members, reached),
		...reversedLinks(members),
		...clones(members),
		...laggingMembers(members),
		...addresses(members),
		...zeroPriorities(state),
	];
}

function* zeroPriorities(state: ClusterState): Iterable<Finding> {
	const voters = placementOf(state)?.members.filter(({ isLearner }) => !isLearner) ?? [];
	if (voters.length > 1 && voters.every(({ priority }) => priority === 0)) {
		yield {
			name: 'prioritiesZero',
			severity: 'warning',
			where: '',
			what: 'Every voter has --leader-priority 0',
			why: 'Priority 0 keeps leadership away from a member only if another voter has a higher priority, so any of these members can lead.',
			remedy: 'raise --leader-priority on the members that should lead, and restart them one at a time',
		};
	}
}

function* twoVoters(members: readonly MemberRow[]): Iterable<Finding> {
	if (members.filter(({ learner }) => !learner).length === 2) {
		yield {
			name: 'noReserve',
			severity: 'warning',
			where: '',
			what: 'The cluster has two voting members',
			why: 'If either fails, the cluster cannot accept writes. Two voters are less available than one.',
			remedy: 'add a third member: quorate ctl member add NAME --peer-urls URL',
		};
	}
}

function* versions(members: readonly MemberRow[]): Iterable<Finding> {
	const groups = groupsOf(members.map((member) => ({ name: titleOf(member), value: member.state?.version })));
	if (groups.length > 1) {
		yield {
			name: 'versionsDiffer',
			severity: 'warning',
			where: '',
			what: 'The members run different versions',
			why: `${describeGroups(groups)}. They are compatible, but features of the newer version may be unavailable.`,
			remedy: 'finish the upgrade, one member at a time',
		};
	}
}

/** Finds broken peer connections. Skips members that are down or that the leader cannot reach, because they already have an alert. */
function* brokenLinks(members: readonly MemberRow[], reached: readonly MemberRow[]): Iterable<Finding> {
	const fresh = members.filter(({ isStale, state }) => !isStale && state !== null);
	for (const from of fresh.filter(({ state }) => state?.role !== 'leader')) {
		for (const { id, isUp, lastError } of from.state?.links ?? []) {
			const to = fresh.find((member) => member.id === id);
			if (!isUp && to !== undefined && reached.includes(to)) {
				yield {
					name: 'oneWay',
					severity: 'warning',
					where: titleOf(from),
					what: `${titleOf(from)} cannot reach ${titleOf(to)} at ${listOf(to.peerUrls)}`,
					why: `Both are running, but if one becomes the leader, the other may be unable to follow it.${lastError ? ` Last error: ${lastError}.` : ''}${refusalAt(to)}`,
					remedy: connectionRemedy(to),
				};
			}
		}
	}
}

/** Finds members that take part only through connections that they open themselves. */
function* reversedLinks(members: readonly MemberRow[]): Iterable<Finding> {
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
				where: name,
				what: `${listOf(failed.map(({ from }) => from))} cannot reach ${name} at ${listOf(to.peerUrls)}`,
				why: `${name} takes part through connections that it opens itself, but two such members cannot reach each other. Last error on ${first.from}: ${first.dialError}.${refusalAt(to)}`,
				remedy: update === null ? connectionRemedy(to) : `${name} advertises another peer URL. If it has moved, run: ${update}`,
			};
		}
	}
}

function* clones(members: readonly MemberRow[]): Iterable<Finding> {
	const links = members.flatMap(({ isStale, state }) => (isStale ? [] : (state?.links ?? [])));
	for (const member of members) {
		const reports = links.flatMap(({ id, clone }) => (id === member.id && clone !== undefined ? [clone] : []));
		const [latest] = reports.sort((a, b) => a.ageMilliseconds - b.ageMilliseconds);
		if (latest !== undefined) {
			const name = titleOf(member);
			yield {
				name: 'cloneRejected',
				severity: 'warning',
				where: name,
				what: `A clone of ${name} at ${latest.remote || 'a Unix socket'} was rejected ${Math.round(latest.ageMilliseconds / 1_000)} s ago`,
				why: `A second process ran on a copy of its data directory. A new copy that starts while ${name} is unreachable could split the cluster. This warning lasts an hour.`,
				remedy: "stop and disable the clone's service, and remove the data directory from any machine image that contains it",
			};
		}
	}
}

function* laggingMembers(members: readonly MemberRow[]): Iterable<Finding> {
	const leader = members.find(({ state, isStale }) => !isStale && state?.role === 'leader')?.state;
	for (const { id, match, isActive } of leader?.progress ?? []) {
		const member = members.find((each) => each.id === id);
		const entries = (leader?.lastIndex ?? 0) - match;
		if (member !== undefined && isActive && entries > ENTRIES_BEHIND_MAX) {
			yield {
				name: 'behind',
				severity: 'warning',
				where: titleOf(member),
				what: `${titleOf(member)} is ${entries} entries behind the leader`,
				why: 'Until it catches up, it does not count toward the quorum for new writes, and its serializable reads are stale.',
				remedy: 'wait and run doctor again; if the lag does not shrink, check the disk and network of that member',
			};
		}
	}
}

/** Most alerts and rules need the member's status report. A stale report has an alert of its own. */
export function uncheckedStatus(member: MemberRow): Checked {
	const where = titleOf(member);
	if (member.state === null) {
		return notChecked(where, 'its version, health and latencies were not checked, because it sent no status report');
	}
	return member.state.cpuWaitMs == null ? notChecked(where, 'its version or operating system does not report whether it is short of CPU') : PASSED;
}

/** Checks each member's fsync latency since startup. Skips members that already have a slowDisk alert, or that sent no status report. */
export function judgeFsyncLatency({ members, alerts }: ClusterState, samples: ReadonlyMap<string, readonly Scrape[]>): Checked {
	const results = members.map((member): Checked => {
		const { id, state } = member;
		const where = titleOf(member);
		if (state === null || alerts.some((alert) => alert.name === 'slowDisk' && alert.member === id)) {
			return PASSED;
		}
		const last = samples.get(id)?.at(-1) ?? NO_SCRAPE;
		const hasMany = totalOf(last.samples, `${FSYNC_METRIC}_count`) >= FSYNC_SAMPLES_MIN;
		const milliseconds = quantileMs([NO_SCRAPE, last], { name: FSYNC_METRIC }, hasMany ? 0.99 : 0.5);
		if (milliseconds === null) {
			return notChecked(where, 'its disk latency was not checked, because it has reported no fsync since it started');
		}
		if (milliseconds * FSYNCS_PER_ELECTION * ELECTION_MARGIN <= state.electionMs / 2) {
			return PASSED;
		}
		if (state.isShortOfCpu) {
			return notChecked(where, 'its disk latency cannot be measured while it is short of CPU');
		}
		return checked([
			{
				name: 'slowDisk',
				severity: 'warning',
				where,
				what: `The disk of ${where} is ${hasMany ? 'intermittently ' : ''}slow`,
				why: `Its ${hasMany ? 'p99' : 'median'} fsync latency since startup is ${showMs(milliseconds)} ms; aim for 10 ms or less. The election timeout is ${state.electionMs} ms.`,
				remedy: 'move the data directory to a dedicated or faster disk, or raise --election-timeout on all members',
			},
		]);
	});
	return combined(...results);
}

/** Loopback URLs are a problem only if the members run on more than one machine. */
function* addresses(members: readonly MemberRow[]): Iterable<Finding> {
	const isSpread = members.some(({ peerUrls }) => peerUrls.some((url) => !LOOPBACK.test(hostOf(url))));
	for (const member of members) {
		const wrong = member.clientUrls.filter((url) => NO_HOST.test(hostOf(url)) || (isSpread && LOOPBACK.test(hostOf(url))));
		if (wrong.length > 0 && wrong.length === member.clientUrls.length) {
			yield {
				name: 'advertisedAddress',
				severity: 'warning',
				where: titleOf(member),
				what: `${titleOf(member)} advertises ${listOf(wrong)} to clients`,
				why: 'Clients on other machines cannot reach the member at that address when they discover endpoints from the member list.',
				remedy: 'set --advertise-client-urls on that member to an address that clients can reach, and restart it',
			};
		}
	}
}

/** Returns an empty string for a Unix socket. */
function hostOf(url: string): string {
	return URL.canParse(url) ? new URL(url).hostname : '';
}

export function* judgeDifferences(reports: readonly FactsReport[]): Iterable<Finding> {
	for (const name of new Set(reports.flatMap(({ facts }) => Object.keys(facts.options)))) {
		const groups = groupsOf(reports.map(({ facts }) => ({ name: facts.name, value: facts.options[name] ?? UNREPORTED[name] })));
		const meaning = effectOfMismatch(name);
		if (groups.length > 1 && meaning !== null) {
			const { option, effect } = meaning;
			yield {
				name: 'optionsDiffer',
				severity: 'warning',
				where: '',
				what: `--${option} differs between members`,
				why: `${describeGroups(groups)}: ${effect}.`,
				remedy: `set the same --${option} on all members, and restart them one at a time`,
			};
		}
	}
	yield* judgeClocks(reports);
}

/** Lists the options that `judgeDifferences` cannot compare: those that version 0.1.0 does not report, and those that only a later version knows. */
export function uncheckedOptions(members: readonly MemberFacts[]): readonly Unchecked[] {
	const names = members.length < 2 ? [] : [...new Set(members.flatMap(({ options }) => Object.keys(options)))];
	const flagsOf = (options: readonly string[]): string => listOf([...new Set(options.map((name) => `--${effectOfMismatch(name)?.option ?? name}`))]);
	const unknown = names.filter((name) => effectOfMismatch(name) === null);
	const unreported = members.flatMap(({ name: where, options, security }) => {
		const missing = security === undefined ? names.filter((name) => (options[name] ?? UNREPORTED[name]) === undefined) : [];
		return missing.length === 0 ? [] : [{ where, why: `its version does not report these options, so they were not compared: ${flagsOf(missing)}` }];
	});
	const why = `this program is older than the members, and cannot compare these options: ${flagsOf(unknown)}`;
	return [...unreported, ...(unknown.length === 0 ? [] : [{ where: '', why }])];
}

/** Each member read its clock between `sentAt` and `receivedAt`. These two times bound the member's offset from the local clock. */
function* judgeClocks(reports: readonly FactsReport[]): Iterable<Finding> {
	const clocks = reports.map(({ facts, sentAt, receivedAt }) => ({ name: facts.name, least: facts.now - receivedAt, most: facts.now - sentAt }));
	const [slowest] = clocks.toSorted((a, b) => a.most - b.most);
	const [fastest] = clocks.toSorted((a, b) => b.least - a.least);
	if (slowest !== undefined && fastest !== undefined && fastest.least - slowest.most > CLOCKS_MILLISECONDS) {
		yield {
			name: 'clocksDiffer',
			severity: 'warning',
			where: '',
			what: `The clocks of ${slowest.name} and ${fastest.name} differ by ${((fastest.least - slowest.most) / 1_000).toFixed(0)} s`,
			why: 'The expiry of certificates, tokens and v2 keys depends on the clock, and log timestamps cannot be compared.',
			remedy: 'enable NTP on both machines: timedatectl set-ntp true',
		};
	}
}
