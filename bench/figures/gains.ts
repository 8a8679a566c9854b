/** Renders the README's table of the main gains and losses, from the recorded runs. Each row links to its conditions. */
import { spread, valuesOf } from '../harness/results.ts';
import { type Figure, showNumber } from '../harness/sample.ts';
import { RESULTS, type Results } from '../suite/results.ts';
import { medianLatency, OVERVIEW, type Overview } from './headline.ts';
import { table } from './tables.ts';

type Row = readonly [label: string, link: string, unit: string, medianOf: (system: string) => number];

const DISK = 'bench/results/disk.json';
const PAGE = 'docs/reference/performance.md';
const SUMMARY = `${PAGE}#summary`;

export function gainLines(read: (path: string) => string): readonly string[] {
	const overview: Overview = JSON.parse(read(OVERVIEW));
	const recorded = (file: string, step: string, figure: Figure): Row[3] => {
		const results: Results = JSON.parse(read(file));
		return (system) => spread(valuesOf(results, { step, system, figure })).median;
	};
	const distant = (at: string, title: string): Row[3] => {
		return (system) => medianLatency(overview, { rtt: 20, at, title, system });
	};
	const gains: readonly Row[] = [
		['Write p99 on a disk with 3,000 IOPS, one member', `${PAGE}#disks-with-an-iops-limit`, ' ms', recorded(DISK, '3000-iops: mix', 'writeP99')],
		['Throughput under a Kubernetes-like load', SUMMARY, '/s', recorded(RESULTS, 'mix-three/full', 'throughput')],
		["Pause of writes when the leader's process crashes", SUMMARY, ' ms', recorded(RESULTS, 'fail-over/kill', 'longestGap')],
		['Linearizable read at a follower, 20 ms between members', '#latency', ' ms', distant('follower', 'linearizable get')],
	];
	const losses: readonly Row[] = [
		['Memory under load without the page cache, one member', SUMMARY, ' MB', recorded(RESULTS, 'mix-one/full', 'memory')],
		['Throughput of a lone writer', SUMMARY, '/s', recorded(RESULTS, 'three/put-1', 'throughput')],
		["Median write at a third of etcd's peak load", SUMMARY, ' ms', recorded(RESULTS, 'mix-three/third', 'writeP50')],
		['Median write in the 10 s after all members restart', SUMMARY, ' ms', recorded(RESULTS, 'start/first', 'writeP50')],
		['Lease renewal at the leader, 20 ms between members', '#latency', ' ms', distant('leader', 'lease renewal')],
	];
	return table(['', 'Measurement', 'etcd 3.7', 'quorate'], [...cellsOf('**Gains**', gains), ...cellsOf('**Losses**', losses)]);
}

function cellsOf(title: string, rows: readonly Row[]): readonly (readonly string[])[] {
	return rows.map(([label, link, unit, medianOf], i) => {
		const figures = ['etcd', 'own'].map((system) => `${showNumber(medianOf(system))}${unit}`);
		return [i === 0 ? title : '', `[${label}](${link})`, ...figures];
	});
}
