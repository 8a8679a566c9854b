/** Decides whose figures the Load and Threads views show. Those of a member that has stopped reporting would pass for the present. */
import type { ClusterState, MemberRow } from '../../../protocol/interfaces/dashboard-state.ts';
import { currentOf } from '../../../status/client-load.ts';
import { titleOf } from '../../../status/member-title.ts';
import type { MemberScrape } from '../../../status/stream-state.ts';
import type { Live } from '../data/live.ts';

export interface MemberFigures {
	readonly member: MemberRow;
	/** The member's name, with the reason if its figures are missing or late. */
	readonly title: string;
	readonly isCurrent: boolean;
	/** Empty unless the figures are current. */
	readonly scrapes: readonly MemberScrape[];
}

export function figuresOf({ members }: ClusterState, live: Pick<Live, 'scrapes' | 'silentSeconds'>): readonly MemberFigures[] {
	const current = currentOf(members, 1_000 * live.silentSeconds);
	return members.map((member) => {
		const isCurrent = current.includes(member);
		const title = titleOf(member) + reasonOf(member, isCurrent);
		return { member, title, isCurrent, scrapes: isCurrent ? (live.scrapes.get(member.id) ?? []) : [] };
	});
}

function reasonOf({ name, state, isStale }: MemberRow, isCurrent: boolean): string {
	if (state === null && name === '') {
		return ' (not started)';
	}
	if (isStale) {
		return ' (no response)';
	}
	return isCurrent || state === null ? '' : ' (no update)';
}
