/** The dashboard's root component: the navigation bar, the stale-data banner, the health headline and the current view. Number keys switch views. */
import { useEffect, useState } from 'preact/hooks';
import { showAge } from '../../base/text/quantities.ts';
import type { Alert, ClusterState } from '../../protocol/interfaces/dashboard-state.ts';
import { titleOf } from '../../status/member-title.ts';
import { AlertsView } from './alerts/view.tsx';
import { MigrationPanel } from './cluster/migration.tsx';
import { ClusterView } from './cluster/view.tsx';
import { type Live, useLive } from './data/live.ts';
import { addressOf, parseRoute, type Route } from './data/route.ts';
import { KeysView } from './keys/view.tsx';
import { Headline } from './latency/headline.tsx';
import { LatencyView } from './latency/view.tsx';
import { LoadView } from './load/view.tsx';
import { SpaceView } from './space/view.tsx';
import { ThreadsView } from './threads/view.tsx';

const VIEWS = [
	{ name: 'latency', title: 'Leader latency' },
	{ name: 'cluster', title: 'Cluster' },
	{ name: 'load', title: 'Load' },
	{ name: 'actors', title: 'Threads' },
	{ name: 'keys', title: 'Keys' },
	{ name: 'alerts', title: 'Alerts' },
	{ name: 'space', title: 'Storage' },
] as const;
/** Harmless alerts, which appear only in the Alerts view and not in the headline. */
const QUIET_ALERTS: ReadonlySet<string> = new Set(['etcdDatabaseHighFragmentationRatio']);

export function App() {
	const live = useLive();
	const route = useRoute();
	const view = VIEWS.find(({ name }) => name === route.view)?.name ?? VIEWS[0].name;
	const alerts = live.state === null ? [] : [...live.state.alerts, ...live.state.notices];
	useEffect(() => {
		const pressed = (event: KeyboardEvent): void => {
			const isTyping = event.target instanceof HTMLElement && /^(INPUT|TEXTAREA|SELECT)$/.test(event.target.tagName);
			const chosen = VIEWS[Number(event.key) - 1];
			if (chosen !== undefined && !isTyping && !event.ctrlKey && !event.metaKey && !event.altKey) {
				location.hash = addressOf(chosen.name);
			}
		};
		addEventListener('keydown', pressed);
		return () => removeEventListener('keydown', pressed);
	}, []);
	return (
		<>
			{live.state !== null && live.silentSeconds > 0 && (
				<div class="stale-banner" role="alert">
					No update from this member for {showAge(1_000 * live.silentSeconds)}: the data below is stale.
				</div>
			)}
			<header>
				<strong>quorate</strong>
				<nav aria-label="Views">
					{VIEWS.map(({ name, title }, i) => (
						<a
							key={name}
							href={addressOf(name)}
							title={`Keyboard shortcut: ${i + 1}`}
							{...(name === view ? { 'aria-current': 'page' as const } : {})}
						>
							{title}
							{name === 'alerts' && alerts.length > 0 ? ` (${alerts.length})` : ''}
						</a>
					))}
				</nav>
				{live.state !== null && <ServedBy state={live.state} />}
			</header>
			<main>
				{live.state === null ? <p>Waiting for data…</p> : <View route={{ ...route, view }} live={live} state={live.state} alerts={alerts} />}
			</main>
		</>
	);
}

function ServedBy({ state: { members, clusterId } }: { readonly state: ClusterState }) {
	const self = members.find(({ isSelf }) => isSelf);
	return (
		<span class="faint seen">
			{self !== undefined && `served by ${titleOf(self)}, `}cluster {clusterId}
		</span>
	);
}

interface ViewProps {
	readonly route: Route;
	readonly live: Live;
	readonly state: ClusterState;
	readonly alerts: readonly Alert[];
}

function View({ route, live, state, alerts }: ViewProps) {
	const headlineAlerts = alerts.filter(({ name }) => !QUIET_ALERTS.has(name));
	const isOutdated = live.isDisconnected || live.silentSeconds > 0;
	const isFirst = route.view === 'latency';
	return (
		<>
			{(isFirst || ((headlineAlerts.length > 0 || isOutdated) && route.view !== 'alerts')) && (
				<Headline state={state} alerts={headlineAlerts} isShort={!isFirst} isOutdated={isOutdated} />
			)}
			{(isFirst || route.view === 'cluster') && <MigrationPanel state={state} />}
			{isFirst ? (
				<LatencyView state={state} live={live} alerts={headlineAlerts} params={route.params} />
			) : (
				<SecondaryView route={route} live={live} state={state} alerts={alerts} />
			)}
		</>
	);
}

function SecondaryView({ route: { view, params }, live, state, alerts }: ViewProps) {
	switch (view) {
		case 'cluster':
			return <ClusterView state={state} live={live} />;
		case 'load':
			return <LoadView state={state} live={live} params={params} />;
		case 'actors':
			return <ThreadsView state={state} live={live} params={params} />;
		case 'keys':
			return <KeysView writes={state.writes} live={live} params={params} />;
		case 'space':
			return <SpaceView state={state} params={params} />;
		default:
			return <AlertsView alerts={alerts} />;
	}
}

/** A hook that returns the current route (route.ts) and re-renders when the URL fragment changes. */
function useRoute(): Route {
	const [hash, setHash] = useState(location.hash);
	useEffect(() => {
		const changed = (): void => setHash(location.hash);
		addEventListener('hashchange', changed);
		return () => removeEventListener('hashchange', changed);
	}, []);
	return parseRoute(hash);
}
