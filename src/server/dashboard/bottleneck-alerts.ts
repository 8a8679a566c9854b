/** The alert about a saturated actor. Each member diagnoses its own (bottleneck.ts), because the advice depends on its machine and its settings. */
import type { Alert, Bottleneck, MemberRow, SlowCause } from '../../protocol/interfaces/dashboard-state.ts';
import type { Flood } from './floods.ts';

/** A saturated member is slow to report, so reports up to this age count. */
const AGE_MILLISECONDS_MAX = 10_000;
const CLIENT_ROLES: ReadonlySet<string> = new Set(['api', 'watch']);

/** Skips a member whose threads seem saturated because it is short of CPU or has a slow disk. Those causes have their own alerts. */
export function saturatedActors(members: readonly MemberRow[], causes: readonly SlowCause[], nameOf: (id: string) => string): readonly Alert[] {
	return members.flatMap(({ id, ageMs, state }): readonly Alert[] => {
		const bottleneck = state?.load?.bottleneck ?? null;
		if (bottleneck === null || ageMs > AGE_MILLISECONDS_MAX || state?.isShortOfCpu === true) {
			return [];
		}
		const { cause, role, settings } = bottleneck;
		if (settings.length === 0 && causes.some((each) => each.member === id && each.cause === 'disk')) {
			return [];
		}
		// A member diagnoses only its own machine, and other members can take over only the work for clients.
		const canMove = settings.length === 0 && CLIENT_ROLES.has(role) && members.some((other) => other.id !== id && !other.learner);
		const remedy = `${bottleneck.remedy}${canMove ? '; or move clients to other members' : ''}`;
		return [{ name: 'actorSaturated', severity: 'warning', member: id, what: titleOf(bottleneck, nameOf(id)), cause, remedy }];
	});
}

/** Throttling a client is the first remedy only if other clients suffer, and no setting would give the member enough capacity for all. */
export function outranksSaturation({ member, perSecond, allPerSecond }: Flood, members: readonly MemberRow[]): boolean {
	const settings = members.find(({ id }) => id === member)?.state?.load?.bottleneck?.settings ?? [];
	return allPerSecond > perSecond && settings.length === 0;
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
