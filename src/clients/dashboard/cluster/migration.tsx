/** The panel that shows a migration from etcd until it is done. */

import { showAge } from '../../../base/text/quantities.ts';
import type { ClusterState, MigrationState } from '../../../protocol/interfaces/dashboard-state.ts';

export function MigrationPanel({ state: { members } }: { readonly state: ClusterState }) {
	// Only the leader measures the lag. Without a leader, the member that serves the page reports the rest.
	const member = members.find(({ state, isStale }) => !isStale && state?.role === 'leader') ?? members.find(({ isSelf }) => isSelf);
	const migration = member?.state?.migration ?? null;
	if (migration === null) {
		return null;
	}
	const { phase, lag, blockers } = migration;
	return (
		<section class="panel migration" aria-label="Migration from etcd" data-migration={phase}>
			<p>
				<strong>Migration from etcd: {phase}.</strong> {lag !== null && `Lag: ${lag} ${lag === 1 ? 'revision' : 'revisions'}. `}
				{describeHashes(migration)}
			</p>
			{blockers.map((blocker) => (
				<p key={blocker} class={phase === 'switched' || phase === 'failed' ? 'bad' : 'warn'}>
					{phase === 'switched' ? 'After the cutover' : 'Cutover blocked'}: {blocker}.
				</p>
			))}
			{phase === 'following' && blockers.length === 0 && (
				<p class="faint">The leader finds nothing that blocks the cutover. Confirm it with quorate migrate status.</p>
			)}
		</section>
	);
}

function describeHashes({ equalRevision, equalMs, lag }: MigrationState): string {
	if (equalRevision === 0) {
		return '';
	}
	// The lag is unknown while etcd is not being followed, and the hashes are then not compared either.
	return equalMs === null || lag === null
		? `The hashes were last equal at revision ${equalRevision}.`
		: `The hashes have been equal for ${showAge(equalMs)}, most recently at revision ${equalRevision}.`;
}
