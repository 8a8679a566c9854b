/** The Leader latency view: each follower's replication latency, which follower a commit waits for, and the margin to the election timeout. */
import type { Alert, ClusterState } from '../../../protocol/interfaces/dashboard-state.ts';
import { showRoughly } from '../../status/format.ts';
import { titleOf } from '../../status/member-title.ts';
import { SPANS } from '../../status/rtt-history.ts';
import { leaderOf } from '../../status/stream-state.ts';
import type { Live } from '../data/live.ts';
import type { RouteParams } from '../data/route.ts';
import { Elections } from './elections.tsx';
import { Followers } from './followers.tsx';
import { PlacementView } from './placement-view.tsx';
import { ReadStages } from './read-stages.tsx';
import { partsOf, type Replication } from './replication.ts';
import { RttHistoryView } from './rtt-history-view.tsx';
import { StarView } from './star-view.tsx';
import { WriteStages } from './write-stages.tsx';

interface LatencyProps {
	readonly state: ClusterState;
	readonly live: Live;
	readonly replication: Replication;
	readonly alerts: readonly Alert[];
	readonly params: RouteParams;
}

export function LatencyView({ state, live, replication, alerts, params }: LatencyProps) {
	const leader = leaderOf(state);
	const isAlone = state.members.length === 1;
	const hasOtherVoters = state.members.filter(({ learner }) => !learner).length > 1;
	return (
		<>
			<div class="first">
				<section aria-label="Replication latency">
					<h2>
						Replication latency <span class="faint">RTT + follower fsync, mean</span>
					</h2>
					<StarView state={state} replication={replication} alerts={alerts} />
					{hasOtherVoters && <QuorumSummary replication={replication} />}
					{!isAlone && (
						<p class="faint note">The last few seconds, including queueing. Only the RTT while nothing is written. The scale is logarithmic.</p>
					)}
				</section>
				{leader !== null && <WriteStages leader={leader} replication={replication} live={live} />}
			</div>
			<ReadStages members={state.members} live={live} />
			{!isAlone && <PlacementView state={state} />}
			{!isAlone && (
				<RttHistoryView
					state={state}
					live={live}
					span={SPANS.find((span) => span === params['span']) ?? 'hour'}
					electionMs={leader?.state?.electionMs ?? 1_000}
				/>
			)}
			{!isAlone && leader?.state != null && <Followers members={state.members} leader={leader} leaderState={leader.state} live={live} />}
			<Elections members={state.members} />
		</>
	);
}

function QuorumSummary({ replication: { slowest, next, slowLeader, hasLeader } }: { readonly replication: Replication }) {
	if (slowest?.milliseconds == null) {
		return <p class="bad">{hasLeader ? 'The leader cannot reach a quorum' : 'The cluster has no leader'}: writes are unavailable.</p>;
	}
	const replicated = `${showRoughly(slowest.milliseconds)} (${partsOf(slowest)})`;
	if (slowLeader?.isAwaited === true) {
		return (
			<p data-slowest={titleOf(slowest.member)}>
				Commits wait for <strong>the leader's own fsync</strong>, which takes {showRoughly(slowLeader.milliseconds)}.{' '}
				<span class="faint">
					Replication to {titleOf(slowest.member)} takes {replicated}.
				</span>
			</p>
		);
	}
	return (
		<p data-slowest={titleOf(slowest.member)}>
			Commits wait for <strong>{titleOf(slowest.member)}</strong>, which completes the quorum in {replicated}.{' '}
			<span class="faint">
				{slowLeader !== null
					? `They do not wait for the leader's own fsync (${showRoughly(slowLeader.milliseconds)}).`
					: next?.milliseconds == null
						? 'If it fails, the quorum is lost.'
						: `If it fails, commits wait for ${titleOf(next.member)} (${showRoughly(next.milliseconds).replace(' ', '\u00a0')}).`}
			</span>
		</p>
	);
}
