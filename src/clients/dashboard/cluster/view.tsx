/** The Cluster view: each member's role, lag, store size and disk space, then URLs, alarms, the corruption check, backups and certificates. */
import type { ComponentChildren } from 'preact';
import { type Scrape, samplesOf, totalOf } from '../../../base/text/metric-lines.ts';
import { showAge, showBytes, showRate } from '../../../base/text/quantities.ts';
import type { ClusterState, DiskReport, MemberRow } from '../../../protocol/interfaces/dashboard-state.ts';
import { entriesBehind } from '../../../status/follower-stats.ts';
import { titleIn, titleOf } from '../../../status/member-title.ts';
import { leaderOf } from '../../../status/stream-state.ts';
import type { Live } from '../data/live.ts';
import { showTime } from '../parts/local-time.ts';
import { levelsOf, ratesOf, Sparkline } from '../parts/sparkline.tsx';
import { Table } from '../parts/table.tsx';

const COLUMNS = [
	{ title: 'member' },
	{ title: 'role' },
	{ title: 'term', isNumber: true },
	{ title: 'version' },
	{ title: 'uptime' },
	{ title: 'raft index', isNumber: true },
	{ title: 'applied entries/s', isNumber: true },
	{ title: 'replication lag (entries)', isNumber: true },
	{ title: 'apply lag (ms)', isNumber: true },
	{ title: 'revision', isNumber: true },
	{ title: 'store size and quota' },
	{ title: 'usable disk space' },
];

/** The page keeps only one minute of metric scrapes, which limits the lag that it can measure. */
const LAG_MILLISECONDS_MAX = 60_000;

export function ClusterView({ state, live }: { readonly state: ClusterState; readonly live: Live }) {
	const leader = leaderOf(state);
	const leaderScrapes = live.scrapes.get(leader?.id ?? '') ?? [];
	const alarms = state.members.find(({ isSelf }) => isSelf)?.state?.alarms ?? [];
	return (
		<>
			<h2>Members</h2>
			<Table
				columns={COLUMNS}
				rows={state.members.map((member) => ({
					key: member.id,
					class: member.isStale ? 'stale' : '',
					data: { member: titleOf(member) },
					cells: cellsOf(member, {
						lagEntries: entriesBehind(member, leader?.state ?? null),
						lag: member.id === leader?.id ? 0 : lagOf(member, leaderScrapes),
						scrapes: live.scrapes.get(member.id) ?? [],
					}),
				}))}
			/>
			<ClientUrls state={state} />
			<h2>Alarms</h2>
			{alarms.length === 0 ? (
				<p class="good">✓ No active alarms.</p>
			) : (
				alarms.map(({ kind, member }) => (
					<p class="bad" key={kind + member}>
						✕ {kind} on {titleIn(state.members, member)}
					</p>
				))
			)}
			<CorruptionCheck state={state} live={live} />
			<Backups state={state} />
			<Certificates state={state} live={live} />
		</>
	);
}

/**
 * Estimates the apply lag: the milliseconds since the leader had the applied index that this member has now. Scrapes are one second apart, so 0 means
 * less than a second. Returns null if the lag is unknown or exceeds LAG_MILLISECONDS_MAX.
 */
function lagOf({ state }: MemberRow, leaderScrapes: readonly Scrape[]): number | null {
	const applied = (scrape: Scrape): number => totalOf(scrape.samples, 'quorate_raft_applied_index');
	const newest = leaderScrapes.at(-1);
	if (state === null || newest === undefined) {
		return null;
	}
	if (applied(newest) <= state.applied) {
		return 0;
	}
	const matching = leaderScrapes.findLast((scrape) => applied(scrape) <= state.applied);
	const lag = newest.at - (matching?.at ?? Number.NEGATIVE_INFINITY);
	return lag > LAG_MILLISECONDS_MAX ? null : lag;
}

interface CellsProps {
	/** Replication lag in entries. */
	readonly lagEntries: number | null;
	readonly lag: number | null;
	readonly scrapes: readonly Scrape[];
}

function cellsOf(member: MemberRow, { lagEntries, lag, scrapes }: CellsProps): readonly ComponentChildren[] {
	const { state, isStale, ageMs } = member;
	const name = (
		<>
			<strong>{titleOf(member)}</strong> <span class="faint">{member.id}</span>
		</>
	);
	const role = isStale ? (
		<span class="bad">no response for {showAge(ageMs)}</span>
	) : member.learner ? (
		'learner'
	) : (
		(state?.role.replace('_', '-') ?? '')
	);
	if (state === null) {
		return [name, role, ...new Array<string>(COLUMNS.length - 2).fill('–')];
	}
	const rates = isStale ? [] : ratesOf(scrapes, 'quorate_raft_applied_index');
	const rate = rates.at(-1);
	return [
		name,
		role,
		state.term,
		state.version,
		<span key="age" class="whole">
			{isStale ? '–' : showAge(Date.now() - state.startedAt)}
		</span>,
		state.lastIndex,
		<>
			<Sparkline values={rates} /> {rate === undefined ? '–' : showRate(rate)}
		</>,
		lagEntries ?? '–',
		lag === null ? '–' : lag === 0 ? '0' : `≤ ${lag.toFixed(0)}`,
		state.revision,
		<>
			<span class="whole">{showBytes(state.usedBytes)}</span>{' '}
			<span class="whole">of {state.quotaBytes > 0 ? showBytes(state.quotaBytes) : 'unlimited'}</span>{' '}
			<Sparkline values={levelsOf(scrapes, 'etcd_mvcc_db_total_size_in_use_in_bytes')} />{' '}
			<span class="faint whole">file {showBytes(state.fileBytes)}</span>
		</>,
		<DiskSpace key="disk" disk={state.disk} />,
	];
}

function DiskSpace({ disk }: { readonly disk: DiskReport | undefined }) {
	if (disk === undefined || disk.roomBytes === null) {
		return <>–</>;
	}
	return (
		<span class={disk.isShort ? 'bad whole' : 'whole'} title="The free space beyond the safety margin" data-disk={disk.isShort ? 'short' : 'good'}>
			{disk.isShort ? 'nearly full' : showBytes(disk.roomBytes)}
		</span>
	);
}

/** URLs are too long for a column of the members' table. */
function ClientUrls({ state }: { readonly state: ClusterState }) {
	return (
		<>
			<h2>Client URLs</h2>
			{state.members.map((member) => (
				<p key={member.id} class="addresses">
					<strong>{titleOf(member)}</strong>
					{member.clientUrls.map((url) => (
						<span key={url}>{url}</span>
					))}
				</p>
			))}
		</>
	);
}

/** Shows the most recent corruption check that any member reports. Leaders run the checks, and former leaders keep their last result. */
function CorruptionCheck({ state, live }: { readonly state: ClusterState; readonly live: Live }) {
	const found = state.members.flatMap((member) => {
		const scrape = live.scrapes.get(member.id)?.at(-1);
		const age = scrape === undefined ? 0 : totalOf(scrape.samples, 'quorate_store_comparison_age_seconds');
		return scrape === undefined || age === 0 ? [] : [{ member, scrape, ageMs: age * 1_000 + performance.now() - scrape.at }];
	});
	const [newest] = found.sort((a, b) => a.ageMs - b.ageMs);
	const count = (result: string): number => newest?.scrape.samples.get(`quorate_store_comparison_members{result="${result}"}`)?.value ?? 0;
	const [equal, different, unknown] = [count('equal'), count('different'), count('unknown')];
	return (
		<>
			<h2>Corruption check (store hashes)</h2>
			{newest === undefined ? (
				<p class="faint">No check has run yet. The leader runs one if --corrupt-check-time or --compact-hash-check-time is set.</p>
			) : (
				<p class={different > 0 ? 'bad' : unknown > 0 ? 'warn' : 'good'} data-comparison={different > 0 ? 'different' : 'equal'}>
					Members: {equal} matching, {different} mismatched, {unknown} unknown. Checked by {titleOf(newest.member)}, {showAge(newest.ageMs)} ago.
				</p>
			)}
		</>
	);
}

/** Renders nothing if TLS is not in use. */
function Certificates({ state, live }: { readonly state: ClusterState; readonly live: Live }) {
	const rows = state.members.flatMap((member) => {
		const samples = live.scrapes.get(member.id)?.at(-1)?.samples ?? new Map();
		return samplesOf(samples, 'quorate_certificate_expiry_timestamp_seconds').map(([, { labels, value }]) => ({
			member: titleOf(member),
			endpoint: String(labels['endpoint'] ?? ''),
			until: value * 1_000,
			failures: samples.get(`quorate_certificate_renewal_failures{endpoint="${labels['endpoint']}"}`)?.value ?? 0,
		}));
	});
	if (rows.length === 0) {
		return null;
	}
	return (
		<>
			<h2>Certificates</h2>
			{rows.map(({ member, endpoint, until, failures }) => (
				<p key={member + endpoint} class={failures > 0 ? 'warn' : undefined}>
					{member}, {endpoint} port: expires {showTime(until)} (in {showAge(until - Date.now())})
					{failures > 0 ? `; ${failures} renewal attempts have failed` : ''}
				</p>
			))}
		</>
	);
}

/** Shows the age of the last successful backup and the latest backup error. Renders nothing if scheduled backups are off. */
function Backups({ state }: { readonly state: ClusterState }) {
	const backups = leaderOf(state)?.state?.backups;
	if (backups === undefined) {
		return null;
	}
	const { newest, ageFrom, isOverdue, intervalMs, place: target, making, problem } = backups;
	const last =
		newest === null
			? 'No backup found yet'
			: `Last backup: ${showAge(Date.now() - ageFrom)} ago, at revision ${newest.revision}, ${showBytes(newest.bytes)}`;
	return (
		<>
			<h2>Backups</h2>
			<p class={isOverdue ? 'bad' : problem === null ? 'good' : 'warn'} data-backups={isOverdue ? 'overdue' : problem === null ? 'good' : 'failing'}>
				{last}. Backups are scheduled every {showAge(intervalMs)}, to {target}.
				{making === '' ? '' : ` ${titleIn(state.members, making)} is taking a backup now.`}
			</p>
			{problem === null ? null : <p class="warn">{problem.reason}</p>}
		</>
	);
}
