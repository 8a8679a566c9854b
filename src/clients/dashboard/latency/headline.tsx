/** The cluster's health in one sentence: the most important alert and its remedy, or a summary if there is no alert. */
import type { Alert, ClusterState } from '../../../protocol/interfaces/dashboard-state.ts';
import { titleOf } from '../../../status/member-title.ts';
import { leaderOf } from '../../../status/stream-state.ts';
import { addressOf } from '../data/route.ts';

interface HeadlineProps {
	readonly state: ClusterState;
	/** Only the first alert is shown. */
	readonly alerts: readonly Alert[];
	/** Omits the alert's cause. Set in every view except Leader latency. */
	readonly isShort?: boolean;
	/** True while the member that serves the page is not responding, which means that `state` is stale. */
	readonly isOutdated: boolean;
}

export function Headline({ state, alerts, isShort = false, isOutdated }: HeadlineProps) {
	const [first] = isOutdated ? [outdated(state)] : alerts;
	if (first === undefined) {
		return (
			<section class="headline good" aria-label="Cluster health" data-headline="good">
				<StatusIcon kind="good" />
				<p>
					<strong>Healthy:</strong> {describe(state)}
				</p>
			</section>
		);
	}
	const kind = first.severity === 'critical' ? 'bad' : 'warn';
	return (
		<section class={`headline ${kind} ${isShort ? 'short' : ''}`} aria-label="Cluster health" data-headline={first.name}>
			<StatusIcon kind={kind} />
			<div>
				<p>
					<strong>{first.what}</strong>
					{isShort && `: ${first.remedy}.`}
				</p>
				{!isShort && <p>{first.cause}</p>}
				{!isShort && (
					<p class="faint">
						Fix: {first.remedy}. {!isOutdated && alerts.length > 1 && <a href={addressOf('alerts')}>{alerts.length - 1} more</a>}
					</p>
				)}
			</div>
		</section>
	);
}

function outdated({ members }: ClusterState): Alert {
	const self = members.find(({ isSelf }) => isSelf);
	return {
		name: 'pageOutdated',
		severity: 'critical',
		member: self?.id ?? '',
		what: `${self === undefined ? 'The member' : titleOf(self)}, which serves this page, is not responding`,
		remedy: 'check that it is running, or open the dashboard of another member',
		cause: 'The data below is from before the connection was lost.',
	};
}

export function StatusIcon({ kind }: { readonly kind: 'good' | 'warn' | 'bad' }) {
	return (
		<span class={`sign ${kind}`} aria-hidden="true">
			{kind === 'good' ? '✓' : kind === 'warn' ? '!' : '✕'}
		</span>
	);
}

function describe(state: ClusterState): string {
	const leader = leaderOf(state);
	const { length } = state.members;
	const leaderText = leader === null ? '' : `${titleOf(leader)} is the leader`;
	if (length === 1) {
		return `${leaderText} and the only member. If its disk fails, the data is lost.`;
	}
	return `${leaderText}, and ${length === 2 ? 'both' : `all ${length}`} members are responding.`;
}
