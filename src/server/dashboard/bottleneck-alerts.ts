/** The alert about a saturated actor. Each member diagnoses its own (bottleneck.ts), because the advice depends on its machine and its settings. */
import type { Alert, Bottleneck, MemberRow } from '../../protocol/interfaces/dashboard-state.ts';

/** A saturated member is slow to report, so reports up to this age count. */
const AGE_MILLISECONDS_MAX = 10_000;

/** Skips members that are short of CPU. All their threads seem saturated, and they have an alert of their own. */
export function saturatedActors(members: readonly MemberRow[], nameOf: (id: string) => string): readonly Alert[] {
	return members.flatMap(({ id, ageMs, state }): readonly Alert[] => {
		const bottleneck = state?.load?.bottleneck ?? null;
		if (bottleneck === null || ageMs > AGE_MILLISECONDS_MAX || state?.isShortOfCpu === true) {
			return [];
		}
		const { cause, remedy } = bottleneck;
		return [{ name: 'actorSaturated', severity: 'warning', member: id, what: titleOf(bottleneck, nameOf(id)), cause, remedy }];
	});
}

function titleOf({ threads, role }: Bottleneck, member: string): string {
	const [first = ''] = threads;
	if (threads.length > 1) {
		return `${threads.length} ${role === 'api' ? 'API' : role} workers of ${member} are saturated`;
	}
	if (first === 'actors') {
		return `The only actor thread of ${member} is saturated, mostly by ${role}`;
	}
	const kind = first.startsWith('api/') ? 'API worker' : first.startsWith('watch/') ? 'watch worker' : 'thread';
	return first === role ? `The ${role} actor of ${member} is saturated` : `The ${kind} ${first} of ${member} is saturated`;
}
