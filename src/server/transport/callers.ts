/** Counts requests per client address on one API worker, for the dashboard's list of busy clients. The counts enforce no limit (see limits/). */
import { BoundedMap } from '../../base/bounded-map.ts';
import { ConnectionTraffic } from './connection-traffic.ts';

export interface CallingConnection {
	readonly remoteAddress: string;
	/** The number of requests since the connection was opened. */
	readonly requests: number;
}

/** Maximum size of `#counted`. The least recently updated address is evicted (LRU). */
const ADDRESSES_MAX = 1_024;

export class Callers {
	readonly traffic = new ConnectionTraffic();
	/** Open connections, which count their own requests. */
	readonly #open = new Set<CallingConnection>();
	/** Request counts by address, for all requests that `#open` does not cover. */
	readonly #counted = new BoundedMap<string, number>(ADDRESSES_MAX);

	opened(connection: CallingConnection): void {
		this.#open.add(connection);
	}

	closed(connection: CallingConnection): void {
		if (this.#open.delete(connection)) {
			this.add(connection.remoteAddress, connection.requests);
		}
	}

	add(address: string, requests: number): void {
		const before = this.#counted.get(address) ?? 0;
		this.#counted.set(address, before + requests);
	}

	totals(): ReadonlyMap<string, number> {
		const totals = new Map(this.#counted);
		for (const { remoteAddress, requests } of this.#open) {
			totals.set(remoteAddress, (totals.get(remoteAddress) ?? 0) + requests);
		}
		return totals;
	}
}
