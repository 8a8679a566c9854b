/**
 * The TCP relay of the tests and the benchmarks. It delays, partitions, closes and counts connections. In a partition, bytes stop in both directions,
 * and neither side gets an error. Connection setup is not delayed.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { DelayedPipe, type DelayStats } from './delayed-pipe.ts';
import { type Link, LinkDelay, NO_DELAY } from './link-delay.ts';

export interface RelayOptions {
	/** Where the relay listens. The default is a free port of 127.0.0.1. */
	readonly host?: string;
	readonly port?: number;
	/** Closes a connection once its client has sent more than this. */
	readonly bytesMax?: number;
	/** By default, reverse connections (src/net/peers/reverse) are rejected, because members would use them to bypass a direction that is cut. */
	readonly passesReverse?: boolean;
	/** Returns the link for a connection from this source port, or null to reject it. This replaces `delayMilliseconds`. */
	readonly linkOf?: (sourcePort: number) => Promise<(() => Link) | null> | (() => Link);
	/** For the jitter and the losses of the links. */
	readonly random?: () => number;
	readonly onLoss?: () => void;
	readonly stats?: DelayStats;
}

interface Connection {
	/** The first bytes that the client has sent. */
	head: string;
	readonly link: (() => Link) | undefined;
	readonly sockets: readonly Socket[];
	readonly requests: DelayedPipe;
	readonly responses: DelayedPipe;
}

/** With TEST_RTT, the peer connections of test clusters pass through relays, which add this RTT in milliseconds to Raft's messages. */
export const TEST_RTT = Number(process.env['TEST_RTT'] ?? 0);
const REVERSE_UPGRADE = 'GET /raft/reverse/';

export class Relay {
	/** The URL to which new connections are forwarded. */
	target: string;
	/** If true, new connections are accepted but never forwarded, as behind a firewall that drops packets. */
	dropsNew = false;
	/** The delay of bytes that travel to the server. */
	delayMilliseconds = TEST_RTT / 2;
	/** The number of connections so far. */
	opened = 0;
	readonly #options: RelayOptions;
	readonly #server: Server;
	readonly #sockets = new Set<Socket>();
	readonly #connections = new Set<Connection>();
	#cut: RegExp | null = null;
	#isRejecting = false;

	static async open(target: string, options: RelayOptions = {}): Promise<Relay> {
		const relay = new Relay(target, options);
		await once(relay.#server.listen(options.port ?? 0, options.host ?? '127.0.0.1'), 'listening');
		return relay;
	}

	private constructor(target: string, options: RelayOptions) {
		this.target = target;
		this.#options = options;
		this.#server = createServer({ noDelay: true }, (client) => void this.#accept(client));
	}

	get url(): string {
		const { address, port } = this.#server.address() as AddressInfo;
		return `http://${address}:${port}`;
	}

	/** Cuts the connections whose first bytes match `head`. A new connection's first bytes still pass. By default, everything is cut. */
	cut(head = /^/): void {
		this.#cut = head;
		for (const connection of this.#connections) {
			this.#maybeCut(connection);
		}
	}

	/** Like `cut`, but closes the connections, so that both sides notice the fault. */
	reject(head: RegExp): void {
		this.#isRejecting = true;
		this.cut(head);
	}

	/** Cuts the open connections, but not later ones. */
	freeze(): void {
		for (const connection of this.#connections) {
			hold(connection, true);
		}
	}

	/** Stops only the bytes that travel to the clients of the open connections. */
	holdResponses(): void {
		for (const { responses } of this.#connections) {
			responses.hold(true);
		}
	}

	/** Ends the partition. Bytes that were held back arrive now. */
	heal(): void {
		this.#cut = null;
		this.#isRejecting = false;
		for (const connection of this.#connections) {
			hold(connection, false);
		}
	}

	/** Sends a TCP reset to both ends of each connection on this link, which `linkOf` returned. Returns the number of connections. */
	reset(link: () => Link): number {
		const connections = [...this.#connections].filter((connection) => connection.link === link);
		for (const socket of connections.flatMap(({ sockets }) => sockets)) {
			if (socket.readyState === 'open') {
				socket.resetAndDestroy();
			} else {
				socket.destroy();
			}
		}
		return connections.length;
	}

	/** Closes the open connections, but accepts new ones. */
	disconnect(): void {
		destroyAll(this.#sockets);
	}

	/** Lets the process exit without closing the relay. */
	unref(): this {
		this.#server.unref();
		return this;
	}

	close(): void {
		this.#server.close();
		this.disconnect();
	}

	async #accept(client: Socket): Promise<void> {
		this.opened++;
		this.#track(client);
		const link = await this.#options.linkOf?.(client.remotePort ?? 0);
		if (link === null) {
			client.destroy();
		} else if (!client.destroyed && !this.dropsNew) {
			this.#forward(client, link);
		}
	}

	#forward(client: Socket, link: (() => Link) | undefined): void {
		const {
			bytesMax = Number.POSITIVE_INFINITY,
			passesReverse = false,
			random = () => 0,
			onLoss,
			stats = { parts: 0, milliseconds: 0 },
		} = this.#options;
		const { hostname, port } = new URL(this.target);
		const upstream = this.#track(connect({ host: hostname, port: Number(port), noDelay: true }));
		// These listeners precede those of the pipes.
		client.once('data', (bytes: Buffer) => {
			connection.head = bytes.toString('latin1');
			if (!passesReverse && connection.head.startsWith(REVERSE_UPGRADE)) {
				destroyAll(connection.sockets);
			}
			this.#maybeCut(connection);
		});
		client.on('data', () => {
			if (client.bytesRead > bytesMax) {
				client.destroy();
			}
		});
		const delayOf = (milliseconds: () => number): LinkDelay =>
			new LinkDelay(link ?? (() => ({ ...NO_DELAY, roundTrip: 2 * milliseconds() })), random, onLoss);
		const connection: Connection = {
			head: '',
			link,
			sockets: [client, upstream],
			requests: new DelayedPipe({ from: client, to: upstream, delay: delayOf(() => this.delayMilliseconds), stats }),
			responses: new DelayedPipe({ from: upstream, to: client, delay: delayOf(() => 0), stats }),
		};
		this.#connections.add(connection);
		for (const socket of connection.sockets) {
			socket.on('close', () => this.#connections.delete(connection));
		}
		this.#maybeCut(connection);
	}

	#track(socket: Socket): Socket {
		this.#sockets.add(socket);
		// 'close' follows every error.
		return socket.on('error', () => {}).on('close', () => this.#sockets.delete(socket));
	}

	#maybeCut(connection: Connection): void {
		if (this.#cut?.test(connection.head) !== true) {
			return;
		}
		if (this.#isRejecting) {
			destroyAll(connection.sockets);
		} else {
			hold(connection, true);
		}
	}
}

function hold({ requests, responses }: Connection, isHeld: boolean): void {
	requests.hold(isHeld);
	responses.hold(isHeld);
}

function destroyAll(sockets: Iterable<Socket>): void {
	for (const socket of sockets) {
		socket.destroy();
	}
}
