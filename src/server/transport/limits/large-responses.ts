/**
 * Limits the total size of the large responses in flight to each client address. At the limit, further large responses wait until the client has read
 * earlier ones, or until its stalled connections are closed (slow-readers.ts). An IPv6 /64 network counts as one address.
 */

import { networkOf } from '../../../base/address-network.ts';
import { assert } from '../../../base/assert.ts';
import { LARGE_RESPONSES_ADDRESS_BYTES_MAX } from '../../../base/limits.ts';
import type { ChangeResponseBytes, ResponseLoad, ResponseSink } from '../../../protocol/interfaces/response-load.ts';
import { addressOf } from '../../http/connection-caller.ts';

type Connection = Parameters<typeof addressOf>[0];

interface AddressLoad {
	bytes: number;
	/** True if a request is waiting because the address is at its limit. */
	hasWaiters: boolean;
}

/** Counts the bytes of one connection's large responses, and adds them to the total for its address. */
export class ConnectionLoad implements ResponseLoad {
	readonly #all: Map<string, AddressLoad>;
	readonly #address: string;
	readonly changeTotal: ChangeResponseBytes;
	#bytes = 0;

	constructor(all: Map<string, AddressLoad>, address: string, changeTotal: ChangeResponseBytes) {
		this.#all = all;
		this.changeTotal = changeTotal;
		this.#address = networkOf(address);
	}

	/** Total size of the connection's large responses. Each counts in full until its last chunk is written. */
	get bytes(): number {
		return this.#bytes;
	}

	get isFull(): boolean {
		const addressLoad = this.#all.get(this.#address);
		if (addressLoad === undefined || addressLoad.bytes < LARGE_RESPONSES_ADDRESS_BYTES_MAX) {
			return false;
		}
		addressLoad.hasWaiters = true;
		return true;
	}

	/** True if other requests from the same address are waiting for the client to read this connection's responses. */
	get isBlockingOthers(): boolean {
		return this.#bytes > 0 && this.#all.get(this.#address)?.hasWaiters === true;
	}

	track(bytes: number, sink: ResponseSink): void {
		this.change(bytes);
		sink.once('close', () => this.change(-bytes));
	}

	/** `bytes` is positive when a response starts, and negative when it ends. */
	change(bytes: number): void {
		this.#bytes += bytes;
		this.changeTotal(bytes);
		const addressLoad = this.#all.get(this.#address) ?? { bytes: 0, hasWaiters: false };
		addressLoad.bytes += bytes;
		assert(this.#bytes >= 0 && addressLoad.bytes >= 0, () => `negative byte count: connection ${this.#bytes}, address ${addressLoad.bytes}`);
		addressLoad.hasWaiters &&= addressLoad.bytes >= LARGE_RESPONSES_ADDRESS_BYTES_MAX;
		if (addressLoad.bytes === 0) {
			this.#all.delete(this.#address);
		} else {
			this.#all.set(this.#address, addressLoad);
		}
	}
}

/** Tracks the large responses of all connections, both HTTP/1.1 and HTTP/2. */
export class LargeResponses {
	readonly #all = new Map<string, AddressLoad>();
	readonly #loads = new WeakMap<Connection, ConnectionLoad>();
	readonly changeTotal: ChangeResponseBytes;

	constructor(changeTotal: ChangeResponseBytes = () => true) {
		this.changeTotal = changeTotal;
	}

	/** Must first be called while the socket is still connected, because a closed socket has no remote address. */
	of(connection: Connection): ConnectionLoad {
		const load = this.#loads.get(connection) ?? new ConnectionLoad(this.#all, addressOf(connection), this.changeTotal);
		this.#loads.set(connection, load);
		return load;
	}
}
