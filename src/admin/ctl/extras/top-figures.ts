/** Computes the statistics for `top` from the dashboard's event stream. `top --json` prints these types, so do not rename their fields. */

import { EXIT, Failure } from '../../../base/arguments/failure.ts';
import { MILLISECONDS_PER_SECOND } from '../../../base/duration.ts';
import { increases, type MetricSample, quantileMs, type Scrape, totalOf } from '../../../base/text/metric-lines.ts';
import type { ClusterState, MemberRow, SlowCall } from '../../../protocol/interfaces/dashboard-state.ts';
import { ackLatencies } from '../../../status/acknowledgements.ts';
import { entriesBehind } from '../../../status/follower-stats.ts';
import { titleIn, titleOf } from '../../../status/member-title.ts';
import { leaderOf, type StreamState } from '../../../status/stream-state.ts';
import { busiestThread } from '../../../status/thread-load.ts';

export interface TopMember {
	readonly name: string;
	readonly role: string;
	/** True if the member is not responding, so its figures are out of date. */
	readonly isStale: boolean;
	/** RTT from the leader over the last minute. Null for the leader, or if unknown. */
	readonly trip: Quantiles | null;
	/** The time from the leader sending entries to this member acknowledging that it has fsynced them. */
	readonly acknowledged: Quantiles | null;
	/** WAL fsync latency. */
	readonly flush: Quantiles | null;
	/** The number of log entries by which the member lags behind the leader. */
	readonly behind: number | null;
	readonly callsPerSecond: number;
	/** CPU usage, in cores. */
	readonly cpu: number;
	/** Null if the member does not report the load of its threads. */
	readonly busiestThread: { readonly name: string; readonly busy: number } | null;
	readonly memoryBytes: number;
	readonly storeBytes: number;
	/** Negative if there is no quota. */
	readonly quotaBytes: number;
}

/** Latency quantiles, in milliseconds. */
export interface Quantiles {
	readonly p50: number;
	readonly p99: number;
}

export interface TopMethod {
	/** For example KV/Put. */
	readonly method: string;
	readonly perSecond: number;
	/** The latency on the member where the method is slowest. */
	readonly milliseconds: Quantiles | null;
	readonly failedPerSecond: number;
}

/** Requests per second, across all members. */
export interface TopPrefix {
	readonly prefix: string;
	readonly reads: number;
	readonly writes: number;
}

export interface TopClient {
	readonly address: string;
	readonly callsPerSecond: number;
}

export interface TopCall extends SlowCall {
	readonly member: string;
}

export interface TopFigures {
	readonly at: number;
	readonly cluster: string;
	/** Null if there is no leader. */
	readonly leader: string | null;
	readonly term: number;
	readonly revision: number;
	readonly writesPerSecond: number;
	readonly readsPerSecond: number;
	/** Writes and reads per second, measured over the last second only. */
	readonly newest: { readonly writes: number; readonly reads: number };
	readonly members: readonly TopMember[];
	/** Most frequent first. */
	readonly methods: readonly TopMethod[];
	/** Estimated from a sample of the requests. `prefixes` and `clients` are both sorted busiest first. */
	readonly prefixes: readonly TopPrefix[];
	readonly clients: readonly TopClient[];
	/** The slowest requests of the last minute, slowest first. */
	readonly slow: readonly TopCall[];
	/** One message for each alert, and one for each disk or network link that is delaying writes. */
	readonly problems: readonly string[];
}

/** The window for rates and quantiles, in seconds. */
const WINDOW = 10;
const HANDLED = 'grpc_server_handled_total';
const WRITES = new Set(['KV/Put', 'KV/DeleteRange', 'KV/Txn']);
const READS = new Set(['KV/Range', 'KV/RangeStream']);

/** Returns null until the first event has been received. */
export function figuresOf({ state, scrapes }: StreamState): TopFigures | null {
	if (state === null) {
		return null;
	}
	const recent = new Map([...scrapes].map(([id, all]) => [id, all.slice(-WINDOW - 1)]));
	const leader = leaderOf(state);
	const methods = methodsOf([...recent.values()]);
	const newest = methodsOf([...recent.values()].map((all) => all.slice(-2)));
	return {
		at: state.at,
		cluster: state.clusterId,
		leader: leader === null ? null : titleOf(leader),
		term: leader?.state?.term ?? 0,
		revision: Math.max(0, ...state.members.map((member) => member.state?.revision ?? 0)),
		writesPerSecond: sumOf(methods, WRITES),
		readsPerSecond: sumOf(methods, READS),
		newest: { writes: sumOf(newest, WRITES), reads: sumOf(newest, READS) },
		members: state.members.map((member) => memberOf(member, leader, recent)),
		methods,
		prefixes: prefixesOf(state, recent),
		clients: clientsOf(state),
		slow: slowestOf(state, 'minute'),
		problems: problemsOf(state),
	};
}

function sumOf(methods: readonly TopMethod[], names: ReadonlySet<string>): number {
	return methods.reduce((sum, { method, perSecond }) => sum + (names.has(method) ? perSecond : 0), 0);
}

/** Each member reports the fraction of its requests that go to a prefix. Multiplying by the member's request rate gives the prefix's rate. */
function prefixesOf({ members }: ClusterState, scrapes: ReadonlyMap<string, readonly Scrape[]>): readonly TopPrefix[] {
	const found = new Map<string, TopPrefix>();
	for (const { id, state } of members) {
		const methods = methodsOf([scrapes.get(id) ?? []]);
		const [allReads, allWrites] = [sumOf(methods, READS), sumOf(methods, WRITES)];
		for (const { prefix, reads, writes } of state?.prefixes ?? []) {
			const known = found.get(prefix);
			found.set(prefix, { prefix, reads: (known?.reads ?? 0) + reads * allReads, writes: (known?.writes ?? 0) + writes * allWrites });
		}
	}
	return [...found.values()].sort((a, b) => b.reads + b.writes - a.reads - a.writes);
}

function clientsOf({ members }: ClusterState): readonly TopClient[] {
	const found = new Map<string, number>();
	for (const { address, perSecond } of members.flatMap(({ state }) => state?.callers ?? [])) {
		found.set(address, (found.get(address) ?? 0) + perSecond);
	}
	return [...found].map(([address, callsPerSecond]) => ({ address, callsPerSecond })).sort((a, b) => b.callsPerSecond - a.callsPerSecond);
}

export function slowestOf({ members }: ClusterState, span: 'minute' | 'hour'): readonly TopCall[] {
	const calls = members.flatMap((member) => (member.state?.slow[span] ?? []).map((call) => ({ ...call, member: titleOf(member) })));
	return calls.sort((a, b) => b.milliseconds - a.milliseconds);
}

/** Throws with the messages of the critical alerts. Unlike warnings, these alerts make `top` and `explain` exit with an error. */
export function failIfCritical({ alerts }: Pick<ClusterState, 'alerts'>): void {
	const critical = alerts.filter(({ severity }) => severity === 'critical');
	if (critical.length > 0) {
		throw new Failure(EXIT.error, critical.map(({ what }) => what).join('; '));
	}
}

export function problemsOf({ members, causes, alerts, notices }: ClusterState): readonly string[] {
	const waits = causes
		.filter(({ isBypassed }) => isBypassed !== true)
		.map(({ member, cause, milliseconds }) =>
			cause === 'disk'
				? `the disk of ${titleIn(members, member)} is delaying writes: ${milliseconds.toFixed(0)} ms per fsync`
				: `the ${cause === 'load' ? 'load on' : 'network to'} ${titleIn(members, member)} is delaying writes: ${milliseconds.toFixed(0)} ms RTT`,
		);
	return [...[...alerts, ...notices].map(({ what, remedy, cause }) => `${what}: ${remedy}. ${cause}`.trim()), ...waits];
}

function memberOf(member: MemberRow, leader: MemberRow | null, scrapes: ReadonlyMap<string, readonly Scrape[]>): TopMember {
	const { id, state, isStale } = member;
	const own = scrapes.get(id) ?? [];
	const thread = busiestThread(state?.load);
	const link = leader?.state?.links.find((each) => each.id === id);
	return {
		name: titleOf(member),
		role: member.learner ? 'learner' : (state?.role ?? 'unknown'),
		isStale,
		trip: link === undefined || link.count === 0 ? null : { p50: link.p50, p99: link.p99 },
		acknowledged: ackLatencies(scrapes.get(leader?.id ?? '') ?? []).get(id) ?? null,
		flush: quantilesOf(own, 'etcd_disk_wal_fsync_duration_seconds'),
		behind: id === leader?.id ? null : entriesBehind(member, leader?.state ?? null),
		callsPerSecond: rateOf(own, HANDLED),
		cpu: rateOf(own, 'process_cpu_seconds_total'),
		busiestThread: thread === null ? null : { name: thread.name, busy: thread.busy },
		memoryBytes: own.length === 0 ? 0 : totalOf((own.at(-1) as Scrape).samples, 'process_resident_memory_bytes'),
		storeBytes: state?.usedBytes ?? 0,
		quotaBytes: state?.quotaBytes ?? 0,
	};
}

function methodsOf(members: readonly (readonly Scrape[])[]): readonly TopMethod[] {
	const found = new Map<string, TopMethod>();
	const nameOf = ({ grpc_service: service = '', grpc_method: method = '' }: MetricSample['labels']): string => `${service}/${method}`;
	for (const scrapes of members) {
		const span = spanOf(scrapes);
		if (span === null) {
			continue;
		}
		const failed = increases(span.first, span.last, HANDLED, (labels) => (labels['grpc_code'] === 'OK' ? null : nameOf(labels)));
		for (const [method, count] of increases(span.first, span.last, HANDLED, nameOf)) {
			if (count > 0) {
				const known = found.get(method);
				const [grpc_service = '', grpc_method = ''] = method.split('/');
				const milliseconds = quantilesOf(scrapes, 'grpc_server_handling_seconds', { grpc_service, grpc_method });
				found.set(method, {
					method,
					perSecond: (known?.perSecond ?? 0) + count / span.seconds,
					failedPerSecond: (known?.failedPerSecond ?? 0) + (failed.get(method) ?? 0) / span.seconds,
					milliseconds: slower(known?.milliseconds ?? null, milliseconds),
				});
			}
		}
	}
	return [...found.values()].map((row) => ({ ...row, method: shortName(row.method) })).sort((a, b) => b.perSecond - a.perSecond);
}

/** Shortens etcdserverpb.KV/Put to KV/Put. */
export function shortName(method: string): string {
	return method.slice(method.lastIndexOf('.') + 1);
}

function slower(a: Quantiles | null, b: Quantiles | null): Quantiles | null {
	return a === null || b === null ? (a ?? b) : a.p99 > b.p99 ? a : b;
}

function quantilesOf(scrapes: readonly Scrape[], name: string, labels: Readonly<Record<string, string>> = {}): Quantiles | null {
	const [p50, p99] = [quantileMs(scrapes, { name, labels }, 0.5), quantileMs(scrapes, { name, labels }, 0.99)];
	return p50 === null || p99 === null ? null : { p50, p99 };
}

function rateOf(scrapes: readonly Scrape[], name: string): number {
	const span = spanOf(scrapes);
	return span === null ? 0 : (increases(span.first, span.last, name, () => '').get('') ?? 0) / span.seconds;
}

function spanOf(scrapes: readonly Scrape[]): { readonly first: Scrape; readonly last: Scrape; readonly seconds: number } | null {
	const [first, last] = [scrapes[0], scrapes.at(-1)];
	return first === undefined || last === undefined || last.at <= first.at
		? null
		: { first, last, seconds: (last.at - first.at) / MILLISECONDS_PER_SECOND };
}
