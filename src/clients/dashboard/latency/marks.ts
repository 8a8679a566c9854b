/** Finds the elections and restarts that the history charts mark, and dates them on the clock of the member that serves the page. */
import type { ClusterWriteHistory, MemberRow } from '../../../protocol/interfaces/dashboard-state.ts';
import { titleIn, titleOf } from '../../../status/member-title.ts';
import type { Mark } from '../parts/mark-labels.ts';

/** `since` is in Unix milliseconds. The marks are sorted oldest first. */
export function marksOf(members: readonly MemberRow[], clocks: ClusterWriteHistory['clocks'], since: number): readonly Mark[] {
	const aheadOf = (member: MemberRow): number | undefined => clocks.find(({ id }) => id === member.id)?.aheadMs;
	// A member that was cut off learns of an election late, so the earliest report counts. A member with an unknown clock is the last resort.
	const reports = members
		.flatMap((member) => (member.state?.elections ?? []).map((election) => ({ ...election, aheadMs: aheadOf(member) })))
		.filter(({ cause }) => cause !== 'boot')
		.map(({ term, leader, at, aheadMs }) => ({ term, leader, at: at - (aheadMs ?? 0), isClockKnown: aheadMs !== undefined }))
		.sort((a, b) => Number(b.isClockKnown) - Number(a.isClockKnown) || a.at - b.at);
	const won = reports
		.filter((report) => report === reports.find(({ term }) => term === report.term))
		.map(({ at, leader }) => ({ at, text: `${titleIn(members, leader)} elected` }));
	const begun = members.flatMap((member) =>
		member.state === null ? [] : [{ at: member.state.startedAt - (aheadOf(member) ?? 0), text: `${titleOf(member)} started` }],
	);
	return [...won, ...begun]
		.filter(({ at }) => at >= since)
		.sort((a, b) => a.at - b.at)
		.map(({ at, text }) => ({ at: at / 1_000, text }));
}
