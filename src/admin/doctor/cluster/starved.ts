/**
 * Finds the running members that have too little CPU to send their status report. Their peer connections time out too, which looks like a fault
 * of the network. Their facts usually still arrive, because one thread collects those.
 */
import { showMs } from '../../../base/text/quantities.ts';
import type { MemberRow } from '../../../protocol/interfaces/dashboard-state.ts';
import { STARVED_MILLISECONDS } from '../../../server/dashboard/slow-causes.ts';
import type { MemberFacts } from '../../../services/member-facts/facts.ts';
import { titleOf } from '../../../status/member-title.ts';
import type { Finding } from '../finding.ts';

const CPU_SATURATED = 'cpuSaturated';
const CONNECTION_FINDINGS: readonly string[] = ['peerUnreachable', 'oneWay'];

/** Puts a finding for each starved member first. The findings about its connections stay, because the network may have a fault too. */
export function withStarvedMembers(findings: readonly Finding[], members: readonly MemberRow[], facts: readonly MemberFacts[]): readonly Finding[] {
	const starved = members.flatMap((member) => {
		const where = titleOf(member);
		const findingOf = (name: string): Finding | undefined => findings.find((each) => each.name === name && each.where === where);
		const alert = findingOf(CPU_SATURATED);
		const waitMs = facts.find(({ id }) => id === member.id)?.cpuWaitMs ?? null;
		if (waitMs !== null) {
			return member.isStale && waitMs >= STARVED_MILLISECONDS ? [alert ?? starvedFinding(where, waitMs)] : [];
		}
		// Without facts, a response on the client port shows that the member runs.
		return alert?.severity === 'critical' && findingOf('peerUnreachable') !== undefined ? [alert] : [];
	});
	const others = findings.flatMap((finding) => {
		const { name, where, remedy } = finding;
		if (!starved.some((each) => each.where === where)) {
			return [finding];
		}
		if (CONNECTION_FINDINGS.includes(name)) {
			return [{ ...finding, remedy: `first give ${where} more CPU. If the problem remains: ${remedy}` }];
		}
		// The RTT to a starved member says nothing about the network.
		return name === CPU_SATURATED || name === 'slowNetwork' ? [] : [finding];
	});
	return [...starved, ...others];
}

function starvedFinding(where: string, waitMs: number): Finding {
	return {
		name: CPU_SATURATED,
		severity: 'warning',
		where,
		what: `${where} is short of CPU`,
		why: `Each time a thread has work, it first waits ${showMs(waitMs)} ms for a CPU on average. Its peer connections can time out as a result.`,
		remedy: 'move other work off the machine, add CPUs, or raise the CPU limit',
	};
}
