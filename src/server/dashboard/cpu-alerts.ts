/** The alerts about members that are short of CPU. */

import { showAge, showMs } from '../../base/text/quantities.ts';
import type { Alert, LinkState, MemberRow } from '../../protocol/interfaces/dashboard-state.ts';
import { listOf, titleOf } from '../../status/member-title.ts';

/** For this long after its last response, starvation explains why a member is silent. Later, its machine may as well be gone. */
const STARVATION_AGE_MILLISECONDS_MAX = 120_000;
const MORE_CPU = 'move other work off the machine, add CPUs, or raise the CPU limit';

/** `silent` lists the members that count as down. */
export function cpuAlerts(members: readonly MemberRow[], silent: readonly MemberRow[]): readonly Alert[] {
	const running = members.filter((member) => !silent.includes(member));
	return [...silent.flatMap((member) => starvation(member, members)), ...cpuShortage(running, members)];
}

/** Returns the link on which a member without a current report has last responded to a probe, if it was starved then. */
function starvedLinkOf({ id, isStale }: MemberRow, members: readonly MemberRow[]): LinkState | undefined {
	const links = members.flatMap((peer) => (peer.isStale ? [] : (peer.state?.links ?? []))).filter((link) => link.id === id);
	const recent = links.filter(({ silentMs }) => typeof silentMs === 'number' && silentMs < STARVATION_AGE_MILLISECONDS_MAX);
	const [latest] = recent.toSorted((a, b) => (a.silentMs ?? 0) - (b.silentMs ?? 0));
	return isStale && latest?.starvedMs !== undefined ? latest : undefined;
}

/** Explains why a member is down. Its peers cannot always tell whether it has also been stopped since. */
function starvation(member: MemberRow, members: readonly MemberRow[]): readonly Alert[] {
	const link = starvedLinkOf(member, members);
	if (link === undefined) {
		return [];
	}
	return [
		{
			name: 'cpuSaturated',
			severity: 'critical',
			member: member.id,
			what: `${titleOf(member)} is short of CPU`,
			cause: `When it last responded, ${showAge(link.silentMs ?? 0)} ago, it waited ${showMs(link.starvedMs ?? 0)} ms for a CPU each time it had work. A member that is this slow counts as down.`,
			remedy: `${MORE_CPU}; start it if it no longer runs`,
		},
	];
}

/** Includes members with a stale report, because a starved member reports late. */
function cpuShortage(running: readonly MemberRow[], members: readonly MemberRow[]): readonly Alert[] {
	const short = running.filter((member) => member.state?.isShortOfCpu === true || starvedLinkOf(member, members) !== undefined);
	if (short.length === 0) {
		return [];
	}
	const waitOf = (member: MemberRow): number => starvedLinkOf(member, members)?.starvedMs ?? member.state?.cpuWaitMs ?? 0;
	const waits = short.map((member) => `${showMs(waitOf(member))} ms on ${titleOf(member)}`);
	const throttled = short.filter(({ state }) => state?.isCpuThrottled).map(titleOf);
	const limit = throttled.length === 0 ? '' : `The CPU limit is used up on ${listOf(throttled)}. `;
	return [
		{
			name: 'cpuSaturated',
			severity: 'warning',
			member: short.length === 1 ? (short[0]?.id ?? '') : '',
			what: `${listOf(short.map(titleOf))} ${short.length === 1 ? 'is' : 'are'} short of CPU`,
			cause: `${limit}Each time a thread has work, it first waits for a CPU: on average ${listOf(waits)}. The measured disk and network latencies include such waits.`,
			remedy: throttled.length > 0 ? `raise the container's CPU limit, which throttles ${listOf(throttled)}` : MORE_CPU,
		},
	];
}
