/** The Alerts view: every active alert with its cause and remedy. */
import type { Alert } from '../../../protocol/interfaces/dashboard-state.ts';
import { StatusIcon } from '../latency/headline.tsx';

export function AlertsView({ alerts, isOutdated }: { readonly alerts: readonly Alert[]; readonly isOutdated: boolean }) {
	return (
		<>
			<h2>Alerts</h2>
			{isOutdated && <p>The current alerts are unknown.{alerts.length > 0 && ' These were active at the last update:'}</p>}
			{alerts.length === 0 && !isOutdated && (
				<section class="headline good">
					<StatusIcon kind="good" />
					<p>No active alerts.</p>
				</section>
			)}
			{alerts.map(({ name, member, severity, what, remedy, cause }) => (
				<section class={`headline ${severity === 'critical' ? 'bad' : 'warn'}`} key={`${name} ${member} ${what}`} data-alert={name}>
					<StatusIcon kind={severity === 'critical' ? 'bad' : 'warn'} />
					<div>
						<p>
							<strong>{what}</strong>
						</p>
						<p>{cause}</p>
						<p class="faint">
							Fix: {remedy}. ({severity}, {name})
						</p>
					</div>
				</section>
			))}
			<p class="faint">
				These are etcd's standard alerts, plus some that are specific to quorate. An alert appears as soon as its condition is met, with no pending
				period. Rates and latencies cover the last 20 seconds at most.
			</p>
		</>
	);
}
