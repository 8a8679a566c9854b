/**
 * Derives the cluster's alerts from the members' status reports. The list has outages first, then root causes, then their possible effects. Alerts
 * that also exist in etcd's monitoring mixin use its names and conditions, but fire without a pending period. Alerts that compare two scrapes of the
 * metrics are evaluated in the browser (src/clients/dashboard/alerts/measured-alerts.ts).
 */

import { MEBIBYTE } from '../../base/bytes.ts';
import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import type { Alert, ElectionState, LinkState, MemberRow, MemberState, SlowCause } from '../../protocol/interfaces/dashboard-state.ts';
import { backupAlerts } from './backup-alerts.ts';
import { saturatedActors } from './bottleneck-alerts.ts';
import type { Flood } from './floods.ts';
import { packetLoss, refusedUpgrades } from './link-alerts.ts';

export interface AlertInputs {
	readonly members: readonly MemberRow[];
	readonly causes: readonly SlowCause[];
	readonly floods: readonly Flood[];
	/** Unix milliseconds. */
	readonly now: number;
}

type NameOf = (id: string) => string;

/** This alert contains a client address, so it is redacted for users other than root. */
export const CLIENT_FLOOD = 'clientFlood';
const SLOW_MILLISECONDS = 150;
const RTT_SAMPLES_MIN = 200;
const SPACE_SHARE = 0.95;
const CHANGES_MAX = 4;
const CHANGES_MINUTES = 15;
const MILLISECONDS_PER_MINUTE = 60_000;
const PLANNED_TRANSFERS: ReadonlySet<ElectionState['transfer']> = new Set(['manual', 'priority', 'latency', 'shutdown', 'removal']);
const RENEWAL_FAILURES = 'quorate_certificate_renewal_failures';
const RENEWALS_FAILED_MIN = 3;
const UNUSABLE_TLS_FILE = /^quorate_certificate_file_unusable\{option="(.+)"\} 1$/;

export function findAlerts({ members, causes, floods, now }: AlertInputs): readonly Alert[] {
	const fresh = members.filter(({ isStale }) => !isStale);
	const states = fresh.flatMap(({ state }) => (state === null ? [] : [state]));
	const nameOf: NameOf = (id) => titleOf(members.find((member) => member.id === id)) ?? id;
	const namesOf = (ids: readonly string[]): string => listOf(ids.map(nameOf).sort());
	const isReachable = (id: string): boolean => states.some(({ links }) => links.some((link) => link.id === id && link.isUp && !link.isLate));
	// If this member is too busy to produce its own report, it cannot have processed the others' reports either.
	const isSelfStale = members.some(({ isSelf, isStale }) => isSelf && isStale);
	const silent = isSelfStale ? [] : members.filter(({ id, isStale }) => isStale && !isReachable(id));
	const running = members.filter((member) => !silent.includes(member));
	return [
		// A refused upgrade makes running members appear to be down, so it precedes the outages.
		...refusedUpgrades(running, namesOf),
		...membership(members, silent),
		...leadership(states, nameOf),
		...alarms(states, members, nameOf),
		...down(members, silent),
		...unreachableFromLeader(states, members, nameOf),
		...unpatchedAddons(states, nameOf),
		...unusableTlsFiles(states, nameOf),
		...saturatedActors(running, nameOf),
		...floods.map((flood) => floodAlert(flood, nameOf)),
		...overloads(states, nameOf),
		...packetLoss(running, namesOf),
		...cpuShortage(running),
		...causes.map((cause) => slowAlert(cause, nameOf, states)),
		...space(states, nameOf),
		...backupAlerts(
			states.flatMap(({ backups }) => backups ?? []),
			now,
		),
		...highRtt(states, causes, nameOf),
		...slowToReport(members, silent).filter((alert) => !causes.some(({ member, cause }) => member === alert.member && cause === 'load')),
		...frequentElections(states, now),
		...renewalFailures(states, nameOf),
		...exposure(fresh),
	];
}

/** Counts the voters. `silent` lists the members whose reports are stale and that no other member can reach. */
function count(members: readonly MemberRow[], silent: readonly MemberRow[]) {
	const voters = members.filter(({ learner }) => !learner);
	const up = voters.filter((member) => !silent.includes(member)).length;
	return { voters: voters.length, up, needed: Math.floor(voters.length / 2) + 1 };
}

function membership(members: readonly MemberRow[], all: readonly MemberRow[]): readonly Alert[] {
	const { voters, up, needed } = count(members, all);
	if (up >= needed) {
		return [];
	}
	const silent = all.filter(({ learner }) => !learner);
	return [
		{
			name: 'etcdInsufficientMembers',
			severity: 'critical',
			member: silent.length === 1 ? (silent[0]?.id ?? '') : '',
			what: `Quorum is lost because ${listOf(silent.map((member) => titleOf(member) ?? ''))} ${silent.length === 1 ? 'is' : 'are'} not responding`,
			cause: `${up} of ${voters} voting members are responding, and a quorum needs ${needed}. Writes are unavailable.`,
			remedy: 'restart the failed members, or check their machines and the network',
		},
	];
}

/** Returns an alert that names the leaderless members, or reports a cluster-wide outage if no member has a leader. */
function leadership(states: readonly MemberState[], nameOf: NameOf): readonly Alert[] {
	const lost = states.filter(({ leader }) => leader === '');
	if (lost.length === 0) {
		return [];
	}
	const isClusterWide = lost.length === states.length;
	const names = listOf(lost.map(({ id }) => nameOf(id)));
	return [
		{
			name: 'etcdNoLeader',
			severity: 'critical',
			member: lost.length === 1 ? (lost[0]?.id ?? '') : '',
			what: isClusterWide ? 'The cluster has no leader' : `${names} ${lost.length === 1 ? 'has' : 'have'} no leader`,
			cause: `${names} cannot serve writes or linearizable reads.`,
			remedy: isClusterWide
				? 'wait a few seconds for an election; if no leader is elected, check that the members can reach each other'
				: 'check the network connections to the other members',
		},
	];
}

/** Alarms are cluster-wide, so one member's report is enough. */
function alarms(states: readonly MemberState[], members: readonly MemberRow[], nameOf: NameOf): readonly Alert[] {
	return (states[0]?.alarms ?? []).map(({ kind, member }): Alert => {
		const about = { name: kind, severity: 'critical', member } as const;
		if (kind === 'CORRUPT') {
			const cause = 'The cluster rejects reads and writes of keys until the alarm is disarmed.';
			const remedy = `stop that member, move its data directory away and run quorate member replace ${nameOf(member)}; then disarm the alarm`;
			return { ...about, what: `The store of ${nameOf(member)} differs from the other members`, cause, remedy };
		}
		const state = members.find(({ id }) => id === member)?.state ?? null;
		const usage = state === null || state.quotaBytes <= 0 ? '' : ` It uses ${sizes(state)}.`;
		return {
			...about,
			what: `The store of ${nameOf(member)} is full`,
			cause: `The cluster rejects puts, but still serves reads and deletes.${usage} The alarm clears automatically once space is freed.`,
			remedy: 'delete keys, compact the history, or raise --quota-backend-bytes',
		};
	});
}

function down(members: readonly MemberRow[], silent: readonly MemberRow[]): readonly Alert[] {
	const { voters, up, needed } = count(members, silent);
	const spare = up - needed;
	const effect =
		spare < 0
			? ''
			: ` Writes continue: ${up} of ${voters} voting members are responding. ${spare === 0 ? 'If one more fails, writes stop.' : `${spare} more can fail without losing the quorum.`}`;
	return silent.map((member) => ({
		name: 'etcdMembersDown',
		severity: 'critical',
		member: member.id,
		what: `${titleOf(member)} is down`,
		cause: `${member.state === null ? 'It is not responding.' : `No response for ${Math.round(member.ageMs / MILLISECONDS_PER_SECOND)} s.`}${effect}`,
		remedy: `restart it; if it does not start, run quorate doctor on its machine; if its disk is lost, run quorate member replace ${titleOf(member)}`,
	}));
}

/** Warns about overloaded members: those whose reports are stale even though their peers can reach them. */
function slowToReport(members: readonly MemberRow[], silent: readonly MemberRow[]): readonly Alert[] {
	return members
		.filter((member) => member.isStale && !silent.includes(member))
		.map((member) => ({
			name: 'memberBusy',
			severity: 'warning',
			member: member.id,
			what: `${titleOf(member)} is slow to respond`,
			cause: `Its last status report is ${Math.round(member.ageMs / MILLISECONDS_PER_SECOND)} s old, so the data shown for it is stale.`,
			remedy: 'check the CPU load of its machine',
		}));
}

/** Checks only the leader's connections, because only those carry replication traffic. Members that are down get a separate alert. */
function unreachableFromLeader(states: readonly MemberState[], members: readonly MemberRow[], nameOf: NameOf): readonly Alert[] {
	const isFresh = (id: string): boolean => members.some((member) => member.id === id && !member.isStale);
	const lateLinks = leaderOf(states)?.links.filter(({ id, isLate }) => isLate && isFresh(id)) ?? [];
	return lateLinks.map(({ id, unanswered }) => ({
		name: 'etcdMembersDown',
		severity: 'critical',
		member: id,
		what: `The leader gets no response from ${nameOf(id)}`,
		cause: unanswered === null ? 'The leader has no connection to it.' : `A probe has been waiting for a response for ${Math.round(unanswered)} ms.`,
		remedy: 'check whether its process is suspended, swapping or short of CPU, then check the network between the two members',
	}));
}

function unpatchedAddons(states: readonly MemberState[], nameOf: NameOf): readonly Alert[] {
	return states
		.filter(({ addonRemedy }) => typeof addonRemedy === 'string')
		.map(({ id, addonRemedy }) => ({
			name: 'unpatchedLmdb',
			severity: 'critical',
			member: id,
			what: `${nameOf(id)} runs without the patched LMDB addon`,
			cause: 'The published LMDB binary can corrupt a store of any size.',
			remedy: `on its machine, ${addonRemedy}, and restart it`,
		}));
}

function floodAlert({ member, address, perSecond, allPerSecond, busy, pending }: Flood, nameOf: NameOf): Alert {
	const share = `${perSecond} of ${Math.max(perSecond, allPerSecond)} requests per second`;
	const effect =
		busy >= 0.8 ? `${nameOf(member)} is busy ${Math.round(100 * busy)} % of the time` : `${pending} writes are pending on ${nameOf(member)}`;
	return {
		name: CLIENT_FLOOD,
		severity: 'warning',
		member,
		what: `Client ${address} is flooding ${nameOf(member)}`,
		cause: `It sends ${share}, and ${effect}, which delays other clients.`,
		remedy: 'throttle or stop that client',
	};
}

const RESOURCES = { memory: 'memory', heap: 'memory for requests', queue: 'request queue capacity', turn: 'CPU time' } as const;
const REFUSED = ['', 'large reads', 'all reads', 'all reads and puts'] as const;

function overloads(states: readonly MemberState[], nameOf: NameOf): readonly Alert[] {
	return states.flatMap(({ id, overload }) => {
		if (!overload) {
			return [];
		}
		const { resource, share, refuses } = overload;
		const cause = `Usage is at ${Math.round(100 * share)} %. Until it drops, the member rejects ${REFUSED[refuses] ?? 'requests'}; deletes and lease renewals are still served.`;
		const remedy = 'find the busiest client and limit it as a tenant, or give the member more resources';
		return [
			{ name: 'memberOverloaded', severity: 'critical', member: id, what: `${nameOf(id)} is running out of ${RESOURCES[resource]}`, cause, remedy },
		];
	});
}

/** Includes members with a stale report, because a starved member reports late. */
function cpuShortage(members: readonly MemberRow[]): readonly Alert[] {
	const short = members.filter(({ state }) => state?.isShortOfCpu);
	if (short.length === 0) {
		return [];
	}
	const waits = short.map((member) => `${showMs(member.state?.cpuWaitMs ?? 0)} ms on ${titleOf(member)}`);
	const throttled = short.filter(({ state }) => state?.isCpuThrottled).map((member) => titleOf(member) ?? '');
	return [
		{
			name: 'cpuSaturated',
			severity: 'warning',
			member: short.length === 1 ? (short[0]?.id ?? '') : '',
			what: `${listOf(short.map((member) => titleOf(member) ?? ''))} ${short.length === 1 ? 'is' : 'are'} short of CPU`,
			cause: `Each time a thread has work, it first waits for a CPU: on average ${listOf(waits)}. The measured disk and network latencies include such waits.`,
			remedy:
				throttled.length > 0
					? `raise the container's CPU limit, which throttles ${listOf(throttled)}`
					: 'move other work off the machine, add CPUs, or raise the CPU limit',
		},
	];
}

function slowAlert({ member, cause, milliseconds, isBypassed }: SlowCause, nameOf: NameOf, states: readonly MemberState[]): Alert {
	const about = { severity: 'warning', member } as const;
	const name = nameOf(member);
	const effect = isBypassed === true ? ' Commits do not wait for this member, because a quorum is faster.' : '';
	if (cause === 'disk') {
		const what = `The disk of ${name} is slow`;
		const remedy = 'check what else writes to that disk, or use a faster disk';
		return {
			name: 'slowDisk',
			...about,
			what,
			cause: `A WAL fsync takes ${showMs(milliseconds)} ms on average; 10 ms or less is healthy.${effect}`,
			remedy,
		};
	}
	const leader = leaderOf(states);
	const kernelMs = leader?.links.find(({ id }) => id === member)?.tcp?.rttMs ?? null;
	const kernel = kernelMs === null ? '' : ` The kernel measures ${showMs(kernelMs)} ms to that machine, or to a proxy in between.`;
	if (cause === 'load') {
		return {
			name: 'memberBusy',
			...about,
			what: `${name} is too busy to respond quickly`,
			cause: `It responds to the leader after ${showMs(milliseconds)} ms.${kernel}${effect}`,
			remedy: 'find its work in the Load and Threads views, and move clients to other members or add CPUs',
		};
	}
	const best = Math.min(...(leader?.links ?? []).filter(({ id, isUp }) => id !== member && isUp).map(({ latest }) => latest));
	const others = Number.isFinite(best) ? `, compared with ${showMs(best)} ms to the nearest member` : '';
	return {
		name: 'slowNetwork',
		...about,
		what: `The network to ${name} is slow`,
		cause: `The RTT from the leader is ${showMs(milliseconds)} ms${others}.${kernel}${effect}`,
		remedy: `check the connection between ${name} and ${leader === undefined ? 'the leader' : `the leader, ${nameOf(leader.id)}`}`,
	};
}

function space(states: readonly MemberState[], nameOf: NameOf): readonly Alert[] {
	// All members hold the same keys, so a NOSPACE alarm on any member suppresses this alert for every member.
	const isFull = states[0]?.alarms.some(({ kind }) => kind === 'NOSPACE') === true;
	return states
		.filter(({ usedBytes, quotaBytes }) => quotaBytes > 0 && usedBytes >= quotaBytes * SPACE_SHARE && !isFull)
		.map((state) => ({
			name: 'etcdDatabaseQuotaLowSpace',
			severity: 'critical',
			member: state.id,
			what: `The store of ${nameOf(state.id)} is nearly full`,
			cause: `It uses ${sizes(state)}. At 100 % the cluster rejects puts.`,
			remedy: 'delete keys, compact the history, or raise --quota-backend-bytes',
		}));
}

/** Requires enough samples that one slow round trip, for example to a member that has just started, does not raise an alert. */
function isPersistentlySlow({ count, p99 }: LinkState['hour']): boolean {
	return count >= RTT_SAMPLES_MIN && p99 > SLOW_MILLISECONDS;
}

/** Skips members whose RTT already has an alert, and connections with an end that is short of CPU. */
function highRtt(states: readonly MemberState[], causes: readonly SlowCause[], nameOf: NameOf): readonly Alert[] {
	const leader = leaderOf(states);
	const isReported = (id: string): boolean =>
		causes.some(({ member, cause }) => member === id && cause !== 'disk') ||
		[leader, states.find((each) => each.id === id)].some((end) => end?.isShortOfCpu);
	return (leader?.links ?? [])
		.filter(({ id, p99, hour, isLate }) => p99 > SLOW_MILLISECONDS && isPersistentlySlow(hour) && !isLate && !isReported(id))
		.map(({ id, p99 }) => ({
			name: 'etcdMemberCommunicationSlow',
			severity: 'warning',
			member: id,
			what: `High RTT spikes to ${nameOf(id)}`,
			cause: `The p99 RTT from the leader was ${Math.round(p99)} ms in the last minute. If this latency is expected, raise the heartbeat interval and the election timeout (now ${leader?.electionMs} ms).`,
			remedy: 'check its network and the load on its machine',
		}));
}

/** Planned transfers do not count. A member that missed the announcement of a transfer lists its election without the reason. */
function frequentElections(states: readonly MemberState[], now: number): readonly Alert[] {
	const planned = new Set(
		states.flatMap(({ elections }) => elections.filter(({ transfer }) => PLANNED_TRANSFERS.has(transfer)).map(({ term }) => term)),
	);
	const recent = states.map(({ elections }) =>
		elections.filter(({ term, at, cause }) => cause !== 'boot' && !planned.has(term) && now - at < CHANGES_MINUTES * MILLISECONDS_PER_MINUTE),
	);
	const changes = Math.max(0, ...recent.map(({ length }) => length));
	if (changes < CHANGES_MAX) {
		return [];
	}
	return [
		{
			name: 'etcdHighNumberOfLeaderChanges',
			severity: 'warning',
			member: '',
			what: `Frequent leader changes (${changes} elections in ${CHANGES_MINUTES} minutes)`,
			cause: 'A brief network or disk stall can be mistaken for a failed leader.',
			remedy: 'compare the maximum RTT with the election timeout, and raise the timeout if they are close',
		},
	];
}

function unusableTlsFiles(states: readonly MemberState[], nameOf: NameOf): readonly Alert[] {
	return states
		.map(({ id, metrics }) => ({ id, options: metrics.flatMap((line) => UNUSABLE_TLS_FILE.exec(line)?.[1] ?? []) }))
		.filter(({ options }) => options.length > 0)
		.map(({ id, options }) => ({
			name: 'tlsFilesUnusable',
			severity: 'critical',
			member: id,
			what: `${nameOf(id)} cannot use its changed ${options.join(' and ')}`,
			cause: 'The member still uses the previous content, and would fail to restart.',
			remedy: 'repair the file that its log names; no restart is needed',
		}));
}

/** Tolerates a few failures, because the first attempts can happen before the other members are running. */
function renewalFailures(states: readonly MemberState[], nameOf: NameOf): readonly Alert[] {
	const failures = ({ metrics }: MemberState): number =>
		Math.max(0, ...metrics.filter((line) => line.startsWith(RENEWAL_FAILURES)).map((line) => Number(line.slice(line.lastIndexOf(' ')))));
	return states
		.filter((state) => failures(state) >= RENEWALS_FAILED_MIN)
		.map((state) => ({
			name: 'certificateRenewalFails',
			severity: 'warning',
			member: state.id,
			what: `${nameOf(state.id)} cannot renew its certificate`,
			cause: `${failures(state)} attempts have failed. Once the certificate expires, clients and peers will reject this member.`,
			remedy: 'check its log for certificate renewal errors',
		}));
}

/** Warns if the v2 API allows anonymous access while v3 auth is enabled. etcd allows this too, but operators may not expect it. */
function exposure(fresh: readonly MemberRow[]): readonly Alert[] {
	const open = fresh.filter(({ state }) => state?.isV2Exposed === true).map((member) => titleOf(member) ?? '');
	if (open.length === 0) {
		return [];
	}
	return [
		{
			name: 'v2AnonymousAccess',
			severity: 'warning',
			member: '',
			what: 'Authentication is enabled only for the v3 API',
			cause: `On ${open.join(', ')}, unauthenticated clients can read and write v2 keys, take locks and list the members.`,
			remedy: 'start every member with --v2-anonymous-access=false, or enable v2 authentication as well',
		},
	];
}

function leaderOf(states: readonly MemberState[]): MemberState | undefined {
	return states.filter(({ role }) => role === 'leader').toSorted((a, b) => b.term - a.term)[0];
}

function titleOf(member: MemberRow | undefined): string | null {
	return member === undefined ? null : member.name === '' ? member.id : member.name;
}

function listOf(names: readonly string[]): string {
	return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

function sizes({ usedBytes, quotaBytes }: MemberState): string {
	const show = (bytes: number): string => (bytes / MEBIBYTE).toFixed(1);
	return `${show(usedBytes)} of ${show(quotaBytes)} MiB (${Math.round((100 * usedBytes) / quotaBytes)} %)`;
}

function showMs(milliseconds: number): string {
	return milliseconds.toFixed(milliseconds >= 10 ? 0 : 1);
}
