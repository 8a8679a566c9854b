/** The alert about members that are short of CPU. */

import { showMs } from '../../base/text/quantities.ts';
import type { Alert, MemberRow } from '../../protocol/interfaces/dashboard-state.ts';
import { listOf, titleOf } from '../../status/member-title.ts';

/** For this long after its last response, starvation explains why a member is silent. Later, its machine may as well be gone. */
const STARVATION_AGE_MILLISECONDS_MAX = 120_000;

/** Returns the wait for a CPU that a member without a current report has last told a peer, or null unless it was starved. */
export function starvedMsOf({ id, isStale }: MemberRow, members: readonly MemberRow[]): number | null {
	const links = members.flatMap((peer) => (peer.isStale ? [] : (peer.state?.links ?? []))).filter((link) => link.id === id);
	const recent = links.filter(({ silentMs }) => typeof silentMs === 'number' && silentMs < STARVATION_AGE_MILLISECONDS_MAX);
	const [latest] = recent.toSorted((a, b) => (a.silentMs ?? 0) - (b.silentMs ?? 0));
	return isStale ? (latest?.starvedMs ?? null) : null;
}

/**
 * Includes members with a stale report, because a starved member reports late or not at all. The alert is critical if it explains why one of the
 * `silent` members is down.
 */
export function cpuShortage(members: readonly MemberRow[], silent: readonly MemberRow[]): readonly Alert[] {
	const isReportedShort = (member: MemberRow): boolean => member.state?.isShortOfCpu === true && !silent.includes(member);
	const short = members.filter((member) => isReportedShort(member) || starvedMsOf(member, members) !== null);
	if (short.length === 0) {
		return [];
	}
	const waits = short.map((member) => `${showMs(starvedMsOf(member, members) ?? member.state?.cpuWaitMs ?? 0)} ms on ${titleOf(member)}`);
	const throttled = short.filter(({ state }) => state?.isCpuThrottled).map(titleOf);
	const limit = throttled.length === 0 ? '' : `The CPU limit is used up on ${listOf(throttled)}. `;
	return [
		{
			name: 'cpuSaturated',
			severity: short.some((member) => silent.includes(member)) ? 'critical' : 'warning',
			member: short.length === 1 ? (short[0]?.id ?? '') : '',
			what: `${listOf(short.map(titleOf))} ${short.length === 1 ? 'is' : 'are'} short of CPU`,
			cause: `${limit}Each time a thread has work, it first waits for a CPU: on average ${listOf(waits)}. The measured disk and network latencies include such waits.`,
			remedy:
				throttled.length > 0
					? `raise the container's CPU limit, which throttles ${listOf(throttled)}`
					: 'move other work off the machine, add CPUs, or raise the CPU limit',
		},
	];
}
