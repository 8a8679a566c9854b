/**
 * Limits concurrent connections, in total and per address, so that one client cannot exhaust the total. The client listeners share one gate, and the
 * peer listeners share another. A connection counts from the time it is accepted, including during the TLS handshake.
 */

import { BlockList, createServer, type Server, type Socket, type SocketAddress } from 'node:net';
import { networkOf } from '../base/address-network.ts';
import type { Logger } from '../protocol/interfaces/logger.ts';
import { Counts } from '../runtime/shared-limits/replicas.ts';
import { enableKeepAlive } from './tcp-options.ts';

export interface GateOptions {
	/** Used in log lines. */
	readonly endpoint: 'client' | 'peer';
	readonly connectionsMax: number;
	readonly addressConnectionsMax: number;
	/** Connection counts by address, shared by all API workers. If omitted, the gate keeps its own counts. */
	readonly counts?: Counts | undefined;
}

/** Rejected connections are logged at most once in this interval. */
const LOG_INTERVAL_MILLISECONDS = 10_000;
/**
 * Maximum number of silent connections (those whose protocol is not yet known) per address. Above the limit, one new connection in 16 is still
 * admitted, because innocent clients may share the address.
 */
const SILENT_MAX = 4_096;
const SILENT_ADMIT_EVERY = 16;
/** The key in `counts` for the total number of connections. */
const ALL = 'all';

export class ConnectionGate {
	readonly #options: GateOptions;
	readonly #logger: Logger;
	readonly #now: () => number;
	readonly #counts: Counts;
	readonly #silent = new Counts();
	#dropped = 0;
	/** Connections that arrived while their address was at SILENT_MAX. */
	#crowding = 0;
	#loggedAt = Number.NEGATIVE_INFINITY;

	constructor(options: GateOptions, logger: Logger, now: () => number = () => performance.now()) {
		this.#options = options;
		this.#counts = options.counts ?? new Counts();
		this.#logger = logger;
		this.#now = now;
	}

	get connections(): number {
		return this.#counts.get(ALL);
	}

	/** Rejects connections before Node creates their sockets. Creating a socket costs as much CPU time as serving a request. */
	get blockList(): BlockList {
		// The list has no entries. Only its `check` method is used.
		const list = new BlockList();
		list.check = (address: string | SocketAddress): boolean => {
			const network = networkOf(typeof address === 'string' ? address : address.address);
			return this.#isRefused(network) || this.#isCrowded(network);
		};
		return list;
	}

	/** Counts a silent connection. The returned function must be called once the protocol is known or the connection has closed. */
	silent({ remoteAddress }: Socket): () => void {
		const address = remoteAddress === undefined ? '' : networkOf(remoteAddress);
		this.#silent.add(address, 1);
		return () => this.#silent.add(address, -1);
	}

	/** Closes the socket and returns false if a limit is exceeded. */
	admit(socket: Socket): boolean {
		// Unix socket clients have no address, so only the total limit applies to them.
		const address = socket.remoteAddress === undefined ? null : networkOf(socket.remoteAddress);
		if (this.#isRefused(address)) {
			socket.on('error', () => {});
			socket.destroy();
			return false;
		}
		this.#counts.add(ALL, 1);
		if (address !== null) {
			this.#counts.add(address, 1);
		}
		socket.once('close', () => this.#release(address));
		return true;
	}

	/** Returns true, and logs the rejection, if a connection limit is reached. */
	#isRefused(address: string | null): boolean {
		const { connectionsMax, addressConnectionsMax } = this.#options;
		if (this.connections >= connectionsMax) {
			this.#logRefused(address, 'all');
		} else if (address === null) {
			return false;
		} else if (this.#counts.get(address) >= addressConnectionsMax) {
			this.#logRefused(address, 'address');
		} else {
			return false;
		}
		return true;
	}

	#release(address: string | null): void {
		this.#counts.add(ALL, -1);
		if (address !== null) {
			this.#counts.add(address, -1);
		}
	}

	/** Returns true, and logs the rejection, if the connection must be refused because its address has too many silent connections. */
	#isCrowded(address: string): boolean {
		if (this.#silent.get(address) < SILENT_MAX) {
			return false;
		}
		this.#crowding += 1;
		if (this.#crowding % SILENT_ADMIT_EVERY === 0) {
			return false;
		}
		this.#logRefused(address, 'silent connections');
		return true;
	}

	#logRefused(address: string | null, limit: 'all' | 'address' | 'silent connections'): void {
		this.#dropped += 1;
		if (this.#now() - this.#loggedAt >= LOG_INTERVAL_MILLISECONDS) {
			this.#loggedAt = this.#now();
			const { endpoint } = this.#options;
			this.#logger.log('warn', `too many connections on ${endpoint} endpoint`, {
				'last-remote-addr': address ?? '',
				'bound-of': limit,
				dropped: this.#dropped,
			});
			this.#dropped = 0;
		}
	}
}

/**
 * A TCP server that passes each new connection to a ConnectionGate, which counts it or rejects it before any data is read.
 * Allows half-open connections, as http.Server does: a client may send its request and close its side before the response.
 */
export function makeGatedServer(gate: ConnectionGate, accept: (socket: Socket) => void): Server {
	const server = createServer({ allowHalfOpen: true, noDelay: true, blockList: gate.blockList }, (socket) => {
		if (!socket.destroyed) {
			enableKeepAlive(socket);
			accept(socket);
		}
	});
	server.prependListener('connection', (socket: Socket) => gate.admit(socket));
	return server;
}
