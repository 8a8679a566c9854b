/** The published figures: which step of `bench -- conditions` each comes from, and how its conditions are described. Pure. */
import type { CaseName } from '../conditions/cases.ts';
import type { Figure } from '../harness/sample.ts';

export interface Row {
	readonly step: `${CaseName}/${string}`;
	readonly conditions: string;
	readonly figures: readonly Figure[];
	/** The README shows this figure of `own`. The label must include the conditions. */
	readonly headline?: readonly [Figure, string];
}

export interface Section {
	readonly title: string;
	readonly rows: readonly Row[];
}

const WRITES: readonly Figure[] = ['writeP50', 'writeP99'];
const FULL_LOAD: readonly Figure[] = ['throughput', 'writeP99', 'cpu', 'memory'];

export const SECTIONS: readonly Section[] = [
	{
		title: 'The leader at ordinary load',
		rows: [
			{
				step: 'ordinary/warm-put',
				conditions: 'Three members, fast disk, 100 puts/s after a warm-up',
				figures: ['writeP50', 'cpu'],
				headline: ['writeP50', 'Median write at the leader of three members, at 100 requests per second'],
			},
			{
				step: 'ordinary/warm-get',
				conditions: 'The same with gets',
				figures: ['getP50', 'cpu'],
				headline: ['getP50', 'Median linearizable read at that leader'],
			},
			{
				step: 'ordinary/fresh-put',
				conditions: 'Three members, fast disk, 10 puts/s, 15 s after the start',
				figures: ['writeP50'],
				headline: ['writeP50', 'Median write at that leader just after the start, at 10 requests per second'],
			},
			{ step: 'ordinary/fresh-get', conditions: 'The same with gets', figures: ['getP50'] },
		],
	},
	{
		title: 'Disks with latency',
		rows: [
			{ step: 'disk-mix/2ms', conditions: 'One member, 2 ms disk, the mix at 500/s', figures: WRITES },
			{ step: 'disk-reads/2ms', conditions: 'One member, 2 ms disk, serializable gets beside four writers', figures: ['getP50', 'writeP50'] },
			{ step: 'disk-reads/8ms', conditions: 'The same on a disk of 8 ms', figures: ['getP50', 'writeP50'] },
		],
	},
	{
		title: 'Disks with an IOPS limit',
		rows: [
			{
				step: 'iops/busy',
				conditions: 'One member, 3,000 IOPS, the mix at 500/s during a compaction',
				figures: [...WRITES, 'deviceWrites'],
				headline: ['writeP99', 'Write p99 during a compaction, on a disk with 3,000 IOPS'],
			},
			{
				step: 'few-iops/mix',
				conditions: 'One member, 500 IOPS, the mix at 100/s with a compaction each minute',
				figures: [...WRITES, 'deviceWrites'],
			},
			{ step: 'iops/quiet', conditions: 'One member, 500 IOPS, the mix at 10/s', figures: [...WRITES, 'deviceWrites'] },
		],
	},
	{
		title: 'Members in different zones',
		rows: [
			{
				step: 'distance/follower-put',
				conditions: 'Three members, 20 ms RTT, puts at a follower',
				figures: ['writeP50'],
				headline: ['writeP50', 'Median write at a follower, with 20 ms between the members'],
			},
			{ step: 'distance/follower-get', conditions: 'Three members, 20 ms RTT, gets at a follower', figures: ['getP50'] },
			{ step: 'distance/leader-put', conditions: 'Three members, 20 ms RTT, puts at the leader', figures: ['writeP50'] },
			{
				step: 'distance/leader-renew',
				conditions: 'Three members, 20 ms RTT, lease renewals at the leader',
				figures: ['getP50'],
				headline: ['getP50', 'Median lease renewal at the leader, with 20 ms between the members'],
			},
			{ step: 'distance/nearby-leader-put', conditions: 'Three members, 2 ms RTT, puts at the leader', figures: ['writeP50'] },
		],
	},
	{
		title: 'Packet loss',
		rows: [
			{ step: 'loss/5%', conditions: 'Three members, 2 ms RTT, 5% loss, the mix at 100/s', figures: WRITES },
			{ step: 'loss/1%', conditions: 'The same with 1% loss', figures: WRITES },
		],
	},
	{
		title: 'Failover',
		rows: [
			{ step: 'failover/kill', conditions: "Three members, 2 ms RTT, the leader's process is killed", figures: ['longestGap'] },
			{
				step: 'lost-machine/auto',
				conditions: 'The same, but the leader is cut off',
				figures: ['longestGap'],
				headline: ['longestGap', "Pause of writes when the leader's machine is lost"],
			},
		],
	},
	{
		title: 'A fast disk and no network delay',
		rows: [
			{
				step: 'fast-one/full-mix',
				conditions: 'One member, fast disk, the mix at full load',
				figures: FULL_LOAD,
				headline: ['memory', 'Memory of a member at full load, without mapped files'],
			},
			{ step: 'fast-one/lone-writer', conditions: 'One member, fast disk, a lone writer', figures: ['throughput'] },
			{ step: 'values/get', conditions: 'One member, fast disk, 100 readers of 1,000 keys', figures: ['throughput'] },
			{ step: 'values/large-put', conditions: 'One member, fast disk, four writers of 256 KiB values', figures: ['throughput'] },
			{ step: 'fast-three/full-mix', conditions: 'Three members with TLS, fast disk, the mix at full load', figures: FULL_LOAD },
			{ step: 'fast-three/lone-writer', conditions: 'Three members with TLS, fast disk, a lone writer', figures: ['throughput'] },
			{ step: 'moderate/mix', conditions: 'Three members with TLS, fast disk, the mix at 500/s', figures: WRITES },
			{ step: 'moderate/restart', conditions: 'Three members with TLS, fast disk, the mix at 300/s for 10 s after all restart', figures: WRITES },
		],
	},
];

export const PUBLISHED_CASES = [...new Set(SECTIONS.flatMap(({ rows }) => rows.map(({ step }) => step.split('/')[0] as CaseName)))];
