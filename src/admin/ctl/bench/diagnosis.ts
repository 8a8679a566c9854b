/** Explains the latency of a put at the leader by the network and the disks, and words what would help. */

import { MILLISECONDS_PER_SECOND } from '../../../base/duration.ts';
import { meanOf, type Samples, samplesOf } from '../../../base/text/metric-lines.ts';
import { showMs } from '../../../base/text/quantities.ts';
import { hasFallenBehind } from './load.ts';
import type { Member, MemberState } from './members.ts';
import { type Breakdown, type Result, rowOf, type Step } from './result.ts';
import { rounded } from './series.ts';

export interface Evidence {
	readonly step: Step;
	readonly voters: readonly Pick<Member, 'id'>[];
	readonly leader: string;
	/** The members' states before and after the step. */
	readonly states: readonly [readonly MemberState[], readonly MemberState[]];
}

const FSYNC = 'etcd_disk_wal_fsync_duration_seconds';
const RECENT_RTT = 'quorate_peer_recent_round_trip_seconds';

const REMEDIES = {
	client: 'The largest part is the round trip from this machine to the leader. It would help to run the clients closer to the leader.',
	network: 'The largest part is the network. It would help to place the leader and a majority of the voters closer together.',
	disk: 'The largest part is the disk. It would help to give the WAL a faster disk, or one of its own (--wal-dir).',
	other:
		'The largest part is what the usual RTT and fsync do not explain. Check the CPU of the members and of this machine, and the links for packet loss and jitter.',
};

export function productOf(states: readonly MemberState[]): Result['product'] {
	const lines = states.flatMap(({ metrics }) => [...(metrics?.keys() ?? [])]);
	return lines.some((line) => line.startsWith('quorate_')) ? 'quorate' : lines.length > 0 ? 'etcd' : 'unknown';
}

/** Returns null if requests at the leader failed or were not measured, or if the leader changed. */
export function breakdownOf({ step, voters, leader, states }: Evidence): Breakdown | null {
	const [puts, gets, localGets] = (['put', 'get', 'serializableGet'] as const).map((name) => rowOf(step, { id: leader }, name));
	if (puts?.mean == null || gets?.min == null || localGets?.min == null || step.elections.length > 0) {
		return null;
	}
	const metricsOf = (id: string): readonly Samples[] => states.flatMap((each) => each.find((state) => state.id === id)?.metrics ?? []);
	// etcd's RTT metric is unusable: it has a sample every 30 s, of a moving average that includes handshakes. A linearizable get takes one round trip
	// to a quorum more than a serializable get, and the fastest ones have not waited for anything else.
	const quorumRtt = voters.length === 1 ? 0 : Math.max(0, gets.min - localGets.min);
	const rtts = rttsOf({ voters, leader, quorumRtt }, metricsOf(leader).at(-1) ?? new Map());
	const paths = voters.flatMap(({ id }) => {
		const disk = meanOf(
			metricsOf(id).map((samples) => ({ at: 0, samples })),
			FSYNC,
		);
		return disk === null ? [] : [{ id, disk, network: rtts.get(id) ?? 0 }];
	});
	const known = { put: puts.mean, client: localGets.min };
	if (paths.length < voters.length) {
		return { ...known, network: rounded(quorumRtt) ?? 0, disk: null, other: null };
	}
	// The voters write in parallel, and the put waits for the fastest majority. etcd also waits for the leader's own fsync.
	paths.sort((a, b) => a.network + a.disk - (b.network + b.disk));
	const own = productOf(states[0]) === 'etcd' ? paths.findIndex(({ id }) => id === leader) : 0;
	const { network = 0, disk = 0 } = paths[Math.max(own, Math.floor(voters.length / 2))] ?? {};
	return { ...known, network: rounded(network) ?? 0, disk: rounded(disk), other: rounded(Math.max(0, known.put - known.client - network - disk)) };
}

/** Returns the RTT from the leader to each other voter. Only quorate's metrics distinguish the voters. */
function rttsOf(
	{ voters, leader, quorumRtt }: Pick<Evidence, 'voters' | 'leader'> & { readonly quorumRtt: number },
	metrics: Samples,
): ReadonlyMap<string, number> {
	const medians = samplesOf(metrics, RECENT_RTT).filter(([, { labels }]) => labels['quantile'] === '0.5');
	const rtts = voters
		.filter(({ id }) => id !== leader)
		.map(({ id }) => {
			const seconds = medians.find(([, { labels }]) => labels['To'] === id)?.[1].value;
			return { id, rtt: seconds === undefined ? quorumRtt : seconds * MILLISECONDS_PER_SECOND };
		})
		.sort((a, b) => a.rtt - b.rtt);
	// The medians include the members' waits for a CPU, which would make an overloaded machine look like a slow network.
	const excess = Math.max(0, (rtts[Math.floor(voters.length / 2) - 1]?.rtt ?? 0) - quorumRtt);
	return new Map(rtts.map(({ id, rtt }) => [id, Math.max(0, rtt - excess)]));
}

export function describeBreakdown(breakdown: Breakdown | null, step: Step | undefined): readonly string[] {
	if (breakdown === null) {
		return [
			'The shares of the network and the disk are not available: they need the member list and one leader, at which all puts and gets succeed.',
		];
	}
	const { put, client, network, disk, other } = breakdown;
	const start = `A put at the leader took ${showMs(put)} ms on average: client ${showMs(client)}, network ${showMs(network)}`;
	if (disk === null || other === null) {
		return [`${start}. The share of the disk is not available, because it needs the fsync metrics of every voter.`];
	}
	const parts = { client, network, disk, other };
	const largest = (['client', 'network', 'disk', 'other'] as const).reduce((a, b) => (parts[b] > parts[a] ? b : a));
	const isDistorted = step !== undefined && hasFallenBehind(step);
	const remedy = isDistorted ? 'These parts are unreliable, because this machine fell behind. Repeat the run from an idle one.' : REMEDIES[largest];
	return [`${start}, disk ${showMs(disk)}, other ${showMs(other)}.`, remedy];
}
