/** The cluster-wide rules that only `doctor` has: differences between the members' facts, their addresses, and their disks since startup. Per-member rules are in member/rules.ts. */

import { ELECTION_MARGIN, FSYNCS_PER_ELECTION } from '../../../base/election-factors.ts';
import { quantileMs, type Scrape, totalOf } from '../../../base/text/metric-lines.ts';
import { showMs } from '../../../base/text/quantities.ts';
import { RAFT_OPTIONS } from '../../../config/options/raft.ts';
import type { Alert, ClusterState, MemberRow } from '../../../protocol/interfaces/dashboard-state.ts';
import { effectOfMismatch } from '../../../services/member-facts/compared-options.ts';
import type { MemberFacts } from '../../../services/member-facts/facts.ts';
import { describeGroups, groupsOf } from '../../../status/groups.ts';
import { titleOf } from '../../../status/member-title.ts';
import { type Checked, checked, combined, type Finding, listOf, notChecked, PASSED, type Unchecked } from '../finding.ts';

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
/** The disk counts as repaired if this many fsyncs were observed during the examination, and all were fast. */
const REPAIRED_FSYNCS_MIN = 20;
const DEFAULT_ELECTION_MS = RAFT_OPTIONS['election-timeout'].default;
const CLOCKS_MILLISECONDS = 2_000;
const LOOPBACK = /^(localhost|127\.|\[?::1\]?$)/;
const NO_HOST = /^(0\.0\.0\.0|\[::\])$/;

export function alertToFinding({ name, severity, member, what, cause, remedy }: Alert, members: readonly MemberRow[]): Finding {
	const about = members.find(({ id }) => id === member);
	return { name, severity, where: about === undefined ? '' : titleOf(about), what, why: cause, remedy };
}

/** Most alerts and rules need the member's status report. A stale report has an alert of its own. */
export function uncheckedStatus(member: MemberRow): Checked {
	const where = titleOf(member);
	if (member.state === null) {
		return notChecked(where, 'its version, health and latencies were not checked, because it sent no status report');
	}
	return member.state.cpuWaitMs === null ? notChecked(where, 'its operating system does not report whether it is short of CPU') : PASSED;
}

/** Checks each member's fsync latency since startup. Skips members that already have a slowDisk alert, or that sent no status report. */
export function judgeFsyncLatency(
	{ members, alerts }: ClusterState,
	samples: ReadonlyMap<string, readonly Scrape[]>,
	facts: readonly MemberFacts[] = [],
): Checked {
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
		// A short tuned timeout does not make a disk slow: the tuner lengthens it as the fsyncs require.
		const isTuned = facts.some((each) => each.id === id && each.options['tuning'] === 'auto');
		const electionMs = Math.max(state.electionMs, isTuned ? DEFAULT_ELECTION_MS : 0);
		const isFast = (latency: number | null): boolean => latency !== null && latency * FSYNCS_PER_ELECTION * ELECTION_MARGIN <= electionMs / 2;
		if (isFast(milliseconds)) {
			return PASSED;
		}
		if (state.isShortOfCpu) {
			return notChecked(where, 'its disk latency cannot be measured while it is short of CPU');
		}
		const finding: Finding = {
			name: 'slowDisk',
			severity: 'warning',
			where,
			what: `The disk of ${where} is ${hasMany ? 'intermittently ' : ''}slow`,
			why: `Its ${hasMany ? 'p99' : 'median'} fsync latency since startup is ${showMs(milliseconds)} ms; aim for 10 ms or less. The election timeout is ${state.electionMs} ms.`,
			remedy: 'move the data directory to a dedicated or faster disk, or raise --election-timeout on all members',
		};
		const first = samples.get(id)?.[0] ?? last;
		const observed = totalOf(last.samples, `${FSYNC_METRIC}_count`) - totalOf(first.samples, `${FSYNC_METRIC}_count`);
		const isRepaired = observed >= REPAIRED_FSYNCS_MIN && isFast(quantileMs([first, last], { name: FSYNC_METRIC }, 1));
		return isRepaired ? { ...PASSED, notices: [{ ...finding, what: `The disk of ${where} was slow earlier` }] } : checked([finding]);
	});
	return combined(...results);
}

/** Loopback URLs are a problem only if the members run on more than one machine. */
export function* judgeAddresses(members: readonly MemberRow[]): Iterable<Finding> {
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
		const groups = groupsOf(reports.map(({ facts }) => ({ name: facts.name, value: facts.options[name] })));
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

/** Lists the options that `judgeDifferences` cannot compare, because only a later version knows them. */
export function uncheckedOptions(members: readonly MemberFacts[]): readonly Unchecked[] {
	const names = members.length < 2 ? [] : [...new Set(members.flatMap(({ options }) => Object.keys(options)))];
	const unknown = names.filter((name) => effectOfMismatch(name) === null);
	const why = `this program is older than the members, and cannot compare these options: ${listOf(unknown.map((name) => `--${name}`))}`;
	return unknown.length === 0 ? [] : [{ where: '', why }];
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
