/** The latency breakdown of linearizable reads, with one bar for each member that has served some. */

import { meanOf } from '../../../base/text/metric-lines.ts';
import { showRoughly } from '../../../base/text/quantities.ts';
import type { MemberRow } from '../../../protocol/interfaces/dashboard-state.ts';
import { titleOf } from '../../../status/member-title.ts';
import type { Live } from '../data/live.ts';
import { describeDominant, type Stage, sumOf } from '../parts/stage.ts';
import { StageBar } from '../parts/stage-bar.tsx';
import { recentOf } from './replication.ts';

const STAGES = [
	{ kind: 'quorum', title: 'quorum wait' },
	{ kind: 'apply', title: 'apply' },
] as const;

export function ReadStages({ members, live }: { readonly members: readonly MemberRow[]; readonly live: Live }) {
	const rows = members.flatMap((member) => {
		const scrapes = recentOf(live.scrapes.get(member.id));
		const means = STAGES.map(({ kind }) => meanOf(scrapes, 'quorate_read_stage_seconds', { stage: kind }));
		const stages: readonly Stage[] = STAGES.map((stage, i) => ({ ...stage, milliseconds: means[i] ?? 0 }));
		return member.isStale || means[0] === null ? [] : [{ title: titleOf(member), stages }];
	});
	const longest = Math.max(...rows.map(({ stages }) => sumOf(stages)));
	return (
		<section aria-label="Read latency breakdown">
			{rows.map(({ title, stages }) => (
				<div class="write" key={title} data-read={title}>
					<p>
						<strong>{title}</strong>
						<span class="end">
							{showRoughly(sumOf(stages))} <span class="faint">{describeDominant(stages)}</span>
						</span>
					</p>
					<StageBar stages={stages} longest={longest} />
				</div>
			))}
			<p class="faint note">
				{rows.length === 0
					? 'No linearizable reads in the last few seconds.'
					: 'Means of the last few seconds. A linearizable read waits until a quorum confirms the leader, and then until its member has applied the earlier writes.'}
			</p>
		</section>
	);
}
