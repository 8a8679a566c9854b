/** Renders a result of the latency overview for the README: a table, the method of measurement, and a chart. */
import type { Machine } from '../harness/machine.ts';
import { spread } from '../harness/results.ts';
import { showNumber } from '../harness/sample.ts';
import type { OverviewOptions } from '../overview/options.ts';
import { drawOverview, type Sample } from '../overview/report.ts';
import { COMPARED, commitOf, table } from './tables.ts';

export interface Overview {
	readonly machine: Machine;
	readonly options: OverviewOptions;
	readonly samples: readonly Sample[];
}

export const OVERVIEW = 'bench/results/overview.json';
/** See "Reading the results" in bench/README.md. */
const SIGNIFICANT = { runs: 5, seconds: 3 };
const ROWS = [
	{ label: 'Put at a follower, 20 ms between members', rtt: 20, at: 'follower', title: 'put' },
	{ label: 'Linearizable get at a follower, 20 ms', rtt: 20, at: 'follower', title: 'linearizable get' },
	{ label: 'Lease renewal at a follower, 20 ms', rtt: 20, at: 'follower', title: 'lease renewal' },
	{ label: 'Lease renewal at the leader, 20 ms', rtt: 20, at: 'leader', title: 'lease renewal' },
	{ label: 'Put at the leader, 20 ms', rtt: 20, at: 'leader', title: 'put' },
	{ label: 'Put at the leader, 2 ms', rtt: 2, at: 'leader', title: 'put' },
	{ label: 'Pause after the leader is killed, 2 ms', rtt: 2, at: 'follower', title: 'failover pause' },
] as const;

/** Rows and systems that were not measured are left out, as are other checkouts. */
export function headlineLines(overview: Overview): readonly string[] {
	const systems = systemsOf(overview);
	const rows = ROWS.flatMap((row) => {
		const medians = systems.map((system) => medianLatency(overview, { ...row, system }));
		return medians.every(Number.isNaN) ? [] : [[row.label, ...medians.map(showNumber)]];
	});
	const names = systems.map((system) => (system === 'etcd' ? 'etcd 3.7' : `quorate, \`${system}\``));
	return [...table(['Median, in milliseconds', ...names], rows), '', ...methodLines(overview)];
}

/** Returns NaN if the request was not measured. */
export function medianLatency({ samples }: Overview, wanted: Readonly<Record<'at' | 'title' | 'system', string> & { rtt: number }>): number {
	const runs = samples.filter(
		({ rtt, at, title, system }) => rtt === wanted.rtt && at === wanted.at && title === wanted.title && system === wanted.system,
	);
	return runs.length === 0 ? Number.NaN : spread(runs.map(({ milliseconds }) => milliseconds)).median;
}

export function headlineChart(overview: Overview): string {
	const titles = ['put', 'linearizable get', 'lease renewal'];
	const charted = overview.samples.filter(({ rtt, title }) => rtt === 20 && titles.includes(title));
	return drawOverview(charted, systemsOf(overview));
}

function systemsOf({ samples }: Overview): readonly string[] {
	return COMPARED.filter((name) => samples.some(({ system }) => system === name));
}

function methodLines({ machine, options }: Overview): readonly string[] {
	const { runs, seconds, warmup, kills, members } = options;
	const failovers = kills === 0 ? '' : `, and ${counted(kills, 'kill')}`;
	const isTooShort = runs < SIGNIFICANT.runs || seconds < SIGNIFICANT.seconds;
	return [
		`[Measured](${OVERVIEW}) on commit ${commitOf(machine)}, after a warm-up of ${warmup} s:`,
		`${counted(runs, 'run')} of ${seconds} s per request with one client${failovers}.`,
		`The ${members} members and the client shared ${counted(machine.cores, 'core')}. The load average at the start was ${machine.loadBefore}.`,
		...(isTooShort ? ['**This measurement is [too short](bench/README.md#reading-the-results) to be significant.**'] : []),
	];
}

function counted(count: number, noun: string): string {
	return `${count} ${noun}${count === 1 ? '' : 's'}`;
}
