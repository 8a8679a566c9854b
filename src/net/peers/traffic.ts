/** Traffic metrics per peer, under etcd's metric names. */

import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import { BUCKETS, Histogram } from '../../base/histogram.ts';
import { counter, gauge, histogram, type Metric, type Sample } from '../../base/metric.ts';

export class Traffic {
	sentBytes = 0;
	sentFailures = 0;
	receivedBytes = 0;
	receivedFailures = 0;
	disconnected = 0;
	snapshotsSending = 0;
	snapshotsSent = 0;
	snapshotsFailed = 0;
	readonly roundTrips = new Histogram(BUCKETS.from100usTo3s);
	readonly snapshotSeconds = new Histogram(BUCKETS.from100msTo51s);

	observeRtt(milliseconds: number): void {
		this.roundTrips.observe(milliseconds / MILLISECONDS_PER_SECOND);
	}

	/** Tracks a snapshot transfer. `work` resolves to true if the peer accepted the snapshot. */
	async snapshot(work: Promise<boolean>): Promise<boolean> {
		const began = performance.now();
		this.snapshotsSending += 1;
		const isAccepted = await work;
		this.snapshotsSending -= 1;
		if (isAccepted) {
			this.snapshotsSent += 1;
			this.snapshotSeconds.observe((performance.now() - began) / MILLISECONDS_PER_SECOND);
		} else {
			this.snapshotsFailed += 1;
		}
		return isAccepted;
	}
}

const newTraffic = (): Traffic => new Traffic();

type Count = { [Field in keyof Traffic]: Traffic[Field] extends number ? Field : never }[keyof Traffic];

/** As in etcd, the counters of a removed member are still reported. */
export class PeerTraffic {
	readonly #self: string;
	readonly #members = new Map<string, Traffic>();

	/** `self` is this member's ID in hex. */
	constructor(self: string) {
		this.#self = self;
	}

	of(id: string): Traffic {
		return this.#members.getOrInsertComputed(id, newTraffic);
	}

	/** `active` holds the IDs of the members that are connected. */
	metrics(active: readonly string[]): readonly Metric[] {
		const each = (label: 'To' | 'From', count: Count): readonly Sample[] =>
			[...this.#members].map(([id, traffic]) => ({ labels: { [label]: id }, value: traffic[count] }));
		const pair = (Remote: string, value: number): Sample => ({ labels: { Local: this.#self, Remote }, value });
		const broken = [...this.#members].map(([id, { disconnected }]) => pair(id, disconnected));
		const up = active.map((id) => pair(id, 1));
		const known = [this.#self, ...this.#members.keys()].map((id) => pair(id, 1));
		const failuresHelp = 'Incoming peer connections closed because of invalid data or a probe timeout.';
		return [
			counter('etcd_network_peer_sent_bytes_total', 'Bytes sent to a member.', each('To', 'sentBytes')),
			counter('etcd_network_peer_sent_failures_total', 'Failed connection attempts and lost connections, by peer.', each('To', 'sentFailures')),
			counter('etcd_network_peer_received_bytes_total', 'Bytes received from a member.', each('From', 'receivedBytes')),
			counter('etcd_network_peer_received_failures_total', failuresHelp, each('From', 'receivedFailures')),
			counter('etcd_network_disconnected_peers_total', 'Lost connections, by peer.', broken),
			gauge('etcd_network_active_peers', '1 for each peer that this member is connected to.', up),
			gauge('etcd_network_known_peers', '1 for each known member, including this one.', known),
			...this.#distributions(),
			counter('etcd_network_snapshot_send_success', 'Snapshots successfully sent to a member.', each('To', 'snapshotsSent')),
			counter('etcd_network_snapshot_send_failures', 'Failed attempts to send a snapshot to a member.', each('To', 'snapshotsFailed')),
			gauge('etcd_network_snapshot_send_inflights_total', 'Snapshots being sent to a member.', each('To', 'snapshotsSending')),
		];
	}

	#distributions(): readonly Metric[] {
		const each = (times: 'roundTrips' | 'snapshotSeconds') => [...this.#members].map(([id, traffic]) => [{ To: id }, traffic[times]] as const);
		const rttHelp = 'Round-trip time to each peer, measured on both the heartbeat and the bulk data connection.';
		return [
			histogram('etcd_network_peer_round_trip_time_seconds', rttHelp, each('roundTrips')),
			histogram('etcd_network_snapshot_send_total_duration_seconds', 'Time to write a snapshot and send it to a member.', each('snapshotSeconds')),
		];
	}
}
