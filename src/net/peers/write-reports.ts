/** Sends the totals of this member's client writes to its peers, which keep a copy of its history (write-history.ts). */
import type { WriteTotals } from '../../protocol/write-history.ts';
import { ConnectionPool, type PeerTls } from './http-client.ts';
import type { OutgoingPeer } from './outgoing.ts';
import type { PeerRoster } from './roster.ts';
import { callPeer, WRITES } from './rpcs.ts';

const TIMEOUT_MILLISECONDS = 2_000;

export class WriteReports {
	readonly #roster: PeerRoster;
	readonly #tls: PeerTls;
	readonly #connections = new ConnectionPool();

	constructor(roster: PeerRoster, tls: PeerTls) {
		this.#roster = roster;
		this.#tls = tls;
	}

	/** A report that is lost is not repeated: it leaves a gap only in a copy. */
	send(peers: Iterable<OutgoingPeer>, totals: WriteTotals): void {
		for (const { address, route, isUp } of peers) {
			if (isUp) {
				const transport = route.takeSocket === undefined ? { connections: this.#connections } : route;
				const target = { urls: address.urls, headers: this.#roster.headersTo(address), tls: this.#tls, ...transport };
				void callPeer(WRITES, totals, target, TIMEOUT_MILLISECONDS);
			}
		}
	}

	close(): void {
		this.#connections.close();
	}
}
