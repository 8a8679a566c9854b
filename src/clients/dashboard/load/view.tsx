/** The Load view: each member's resource usage, busiest clients and prefixes, and request rates and latencies by method. */
import type { ComponentChildren } from 'preact';
import { increases, type MetricSample, quantileMs, type Scrape, totalOf } from '../../../base/text/metric-lines.ts';
import { showBytes, showMs, showRate } from '../../../base/text/quantities.ts';
import type { ClusterState, MemberRow, MemberState } from '../../../protocol/interfaces/dashboard-state.ts';
import { titleOf } from '../../../status/member-title.ts';
import type { Live } from '../data/live.ts';
import type { RouteParams } from '../data/route.ts';
import { levelsOf, ratesOf, Sparkline } from '../parts/sparkline.tsx';
import { Table } from '../parts/table.tsx';
import { MemoryPools } from './memory-pools.tsx';
import { SlowRequests } from './slow-requests.tsx';

const MILLISECONDS_PER_SECOND = 1_000;

const MEMBER_COLUMNS = [
	{ title: 'member' },
	{ title: 'requests/s', isNumber: true },
	{ title: 'CPU (cores)', isNumber: true },
	{ title: 'memory', isNumber: true },
	{ title: 'pending proposals', isNumber: true },
	{ title: 'failed proposals', isNumber: true },
	{ title: 'watchers', isNumber: true },
	{ title: 'slow watchers', isNumber: true },
	{ title: 'leases', isNumber: true },
];
const BUSIEST_COLUMNS = [{ title: 'member' }, { title: 'busiest clients (requests/s)' }, { title: 'busiest prefixes (share of reads / writes)' }];
const PREFIXES_MAX = 5;
const METHOD_COLUMNS = [
	{ title: 'member' },
	{ title: 'method' },
	{ title: 'requests/s', isNumber: true },
	{ title: 'p50 latency (ms)', isNumber: true },
	{ title: 'p99 latency (ms)', isNumber: true },
	{ title: 'failed', isNumber: true },
];

export function LoadView({ state, live, params }: { readonly state: ClusterState; readonly live: Live; readonly params: RouteParams }) {
	return (
		<>
			<h2>Members</h2>
			<Table
				columns={MEMBER_COLUMNS}
				rows={state.members.map((member) => ({
					key: member.id,
					class: member.isStale ? 'stale' : '',
					data: { load: titleOf(member) },
					cells: cellsOf(member, live.scrapes.get(member.id) ?? []),
				}))}
			/>
			<MemoryPools members={state.members} live={live} />
			<h2>Busiest clients and prefixes</h2>
			<Table
				columns={BUSIEST_COLUMNS}
				rows={state.members.map((member) => ({
					key: member.id,
					cells: [
						titleOf(member),
						(member.state?.callers ?? []).map(({ address, perSecond }) => `${address} (${perSecond}/s)`).join(', ') || '–',
						<span key="prefixes" class="key">
							{(member.state?.prefixes ?? []).slice(0, PREFIXES_MAX).map(showPrefix).join('\n') || '–'}
						</span>,
					],
				}))}
			/>
			<h2>Requests by method</h2>
			<Table
				columns={METHOD_COLUMNS}
				rows={state.members.flatMap((member) => {
					const scrapes = live.scrapes.get(member.id) ?? [];
					return methodsOf(scrapes).map((row) => ({
						key: member.id + row.method,
						cells: [
							titleOf(member),
							row.method.slice(row.method.lastIndexOf('.') + 1),
							<>
								<Sparkline values={ratesOf(scrapes, 'grpc_server_handled_total', (labels) => (methodOf(labels) === row.method ? '' : null))} />{' '}
								{showRate(row.rate)}
							</>,
							row.p50,
							row.p99,
							<span key="failed" class={row.failed > 0 ? 'warn' : ''}>
								{row.failed > 0 ? '! ' : ''}
								{row.failed}
							</span>,
						],
					}));
				})}
			/>
			<p class="faint">
				gRPC requests since this page was opened, up to one minute. Latency is timed on the member and excludes the network to the client.
			</p>
			<SlowRequests members={state.members} span={params['span'] === 'hour' ? 'hour' : 'minute'} />
		</>
	);
}

function cellsOf(member: MemberRow, scrapes: readonly Scrape[]): readonly ComponentChildren[] {
	const last = scrapes.at(-1);
	const count = (name: string): string => (last === undefined ? '–' : String(totalOf(last.samples, name)));
	const rate = (name: string) => (
		<>
			<Sparkline values={ratesOf(scrapes, name)} /> {rateOf(scrapes, name)}
		</>
	);
	return [
		`${titleOf(member)}${member.isStale ? ' (no response)' : ''}`,
		rate('grpc_server_handled_total'),
		rate('process_cpu_seconds_total'),
		<>
			<Sparkline values={levelsOf(scrapes, 'process_resident_memory_bytes')} />{' '}
			{last === undefined ? '–' : showBytes(totalOf(last.samples, 'process_resident_memory_bytes'))}
		</>,
		count('etcd_server_proposals_pending'),
		count('etcd_server_proposals_failed_total'),
		count('etcd_debugging_mvcc_watcher_total'),
		count('etcd_debugging_mvcc_slow_watcher_total'),
		member.state?.role === 'leader' ? count('quorate_leases') : '–',
	];
}

function secondsOf(first: Scrape, last: Scrape): number {
	return Math.max(0.001, (last.at - first.at) / MILLISECONDS_PER_SECOND);
}

function rateOf(scrapes: readonly Scrape[], name: string): string {
	const [first, last] = [scrapes[0], scrapes.at(-1)];
	if (first === undefined || last === undefined || first === last) {
		return '–';
	}
	const increase = increases(first, last, name, () => '').get('') ?? 0;
	const perSecond = increase / secondsOf(first, last);
	return name === 'process_cpu_seconds_total' ? perSecond.toFixed(2) : showRate(perSecond);
}

function showPrefix({ prefix, reads, writes }: NonNullable<MemberState['prefixes']>[number]): string {
	return `${prefix}: ${Math.round(100 * reads)} % / ${Math.round(100 * writes)} %`;
}

function methodOf(labels: MetricSample['labels']): string {
	return `${labels['grpc_service']}/${labels['grpc_method']}`;
}

interface MethodRow {
	readonly method: string;
	readonly rate: number;
	readonly p50: string;
	readonly p99: string;
	readonly failed: number;
}

function methodsOf(scrapes: readonly Scrape[]): readonly MethodRow[] {
	const [first, last] = [scrapes[0], scrapes.at(-1)];
	if (first === undefined || last === undefined || first === last) {
		return [];
	}
	const calls = increases(first, last, 'grpc_server_handled_total', methodOf);
	const failed = increases(first, last, 'grpc_server_handled_total', (labels) => (labels['grpc_code'] === 'OK' ? null : methodOf(labels)));
	return [...calls]
		.filter(([, count]) => count > 0)
		.map(([method, count]) => {
			const [grpc_service = '', grpc_method = ''] = method.split('/');
			const which = { name: 'grpc_server_handling_seconds', labels: { grpc_service, grpc_method } };
			const show = (share: number): string => {
				const milliseconds = quantileMs(scrapes, which, share);
				return milliseconds === null ? '–' : showMs(milliseconds);
			};
			return { method, rate: count / secondsOf(first, last), p50: show(0.5), p99: show(0.99), failed: failed.get(method) ?? 0 };
		})
		.sort((a, b) => b.rate - a.rate);
}
