/** The table of leader elections that the members have observed since they started. */

import { showAge } from '../../../base/text/quantities.ts';
import type { ElectionState, MemberRow } from '../../../protocol/interfaces/dashboard-state.ts';
import { titleIn } from '../../../status/member-title.ts';
import { showTime } from '../parts/local-time.ts';
import { Table } from '../parts/table.tsx';

const SHOWN_MAX = 20;
const COLUMNS = [
	{ title: 'time' },
	{ title: 'term', isNumber: true },
	{ title: 'leader' },
	{ title: 'time without a leader', isNumber: true },
	{ title: 'cause' },
];

/** Returns one election per term, oldest first. If several members report a term, the report with the most specific cause is used. */
export function electionsOf(members: readonly MemberRow[]): readonly ElectionState[] {
	const byTerm = new Map<number, ElectionState>();
	const rank = ({ cause, transfer }: ElectionState): number => (transfer === undefined ? ['silence', 'other', 'boot'].indexOf(cause) : -1);
	for (const election of members.flatMap(({ state }) => state?.elections ?? [])) {
		const known = byTerm.get(election.term);
		if (known === undefined || rank(election) < rank(known)) {
			byTerm.set(election.term, election);
		}
	}
	return [...byTerm.values()].sort((a, b) => a.term - b.term);
}

export function Elections({ members }: { readonly members: readonly MemberRow[] }) {
	const nameOf = (id: string): string => (id === '' ? 'removed member' : titleIn(members, id));
	return (
		<>
			<Table
				columns={COLUMNS}
				rows={[...electionsOf(members)]
					.reverse()
					.slice(0, SHOWN_MAX)
					.map((election) => ({
						key: `${election.term}`,
						data: { term: election.term },
						cells: [
							<>
								{showTime(election.at)} <span class="faint">({showAge(Date.now() - election.at)} ago)</span>
							</>,
							election.term,
							nameOf(election.leader),
							election.leaderlessMs === null ? '–' : `${election.leaderlessMs} ms`,
							reasonOf(members, election),
						],
					}))}
			/>
			<p class="faint">Elections observed by the members since they started. Times are accurate to one heartbeat interval.</p>
		</>
	);
}

/** Returns the text for the cause column. Only the winner knows whether its election timeout expired, so `other` needs its report to confirm it. */
function reasonOf(members: readonly MemberRow[], { term, leader, cause, transfer, leaderlessMs }: ElectionState): string {
	if (transfer !== undefined) {
		return `leadership transfer: ${TRANSFERS[transfer] ?? transfer}`;
	}
	if (leaderlessMs === null) {
		return REASONS.boot;
	}
	const reportedTerm = members.find(({ id }) => id === leader)?.state?.elections.at(-1)?.term;
	return cause === 'other' && reportedTerm !== undefined && reportedTerm < term ? 'not reported yet' : REASONS[cause];
}

const TRANSFERS: Readonly<Record<NonNullable<ElectionState['transfer']>, string>> = {
	manual: 'requested with move-leader',
	priority: 'the new leader has a higher priority',
	latency: 'the new leader has a lower predicted write latency',
	slow_disk: "the previous leader's disk was slow",
	stalled_disk: "the previous leader's disk stalled",
	full_disk: "the previous leader's disk was nearly full",
	shutdown: 'the previous leader shut down',
	removal: 'the previous leader was removed as a voter',
};

const REASONS: Readonly<Record<ElectionState['cause'], string>> = {
	boot: 'first leader observed after startup',
	silence: 'a member lost contact with the leader: election timeout or closed connection',
	other: 'leadership transfer, or an election started by a member that has since restarted',
};
