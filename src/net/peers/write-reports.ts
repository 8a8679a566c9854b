/** Records the totals of each member's client writes (write-history.ts), and sends this member's totals to its peers, which keep a copy. */
import type { Slot } from '../../base/brand.ts';
import type { WriteTotals } from '../../protocol/write-history.ts';
import { ConnectionPool, type PeerTls } from './http-client.ts';
import type { OutgoingPeer } from './outgoing.ts';
import type { PeerRoster } from './roster.ts';
import { callPeer, WRITES } from './rpcs.ts';
import { WriteHistories } from './write-history.ts';

export interface WriteReportsPorts {
	readonly roster: PeerRoster;
	readonly peers: ReadonlyMap<Slot, OutgoingPeer>;
}

const TIMEOUT_MILLISECONDS = 2_000;

export class WriteReports {
	readonly histories: WriteHistories;
	readonly #tls: PeerTls;
	readonly #ports: WriteReportsPorts;
	readonly #connections = new ConnectionPool();

	constructor(tls: PeerTls, ports: WriteReportsPorts) {
		this.#tls = tls;
		this.#ports = ports;
		// With this origin, the steps of all members begin together if their clocks agree.
		const now = (): number => performance.timeOrigin + performance.now();
		this.histories = new WriteHistories(ports.roster.selfId, { now, sendToPeers: (totals) => this.#send(totals) });
	}

	/** `member` is null for this member's own writes. */
	note(member: Slot | null, totals: WriteTotals): void {
		const peer = member === null ? undefined : this.#ports.peers.get(member);
		if (member === null) {
			this.histories.noteOwn(totals);
		} else if (peer !== undefined) {
			this.histories.note(peer.address.id, totals);
		}
	}

	close(): void {
		this.#connections.close();
	}

	/** A report that is lost is not repeated: it leaves a gap only in a copy. */
	#send(totals: WriteTotals): void {
		for (const { address, route, isUp } of this.#ports.peers.values()) {
			if (isUp) {
				const transport = route.takeSocket === undefined ? { connections: this.#connections } : route;
				const target = { urls: address.urls, headers: this.#ports.roster.headersTo(address), tls: this.#tls, ...transport };
				void callPeer(WRITES, totals, target, TIMEOUT_MILLISECONDS);
			}
		}
	}
}
