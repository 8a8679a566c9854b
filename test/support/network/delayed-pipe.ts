/**
 * A TCP proxy in front of a member's peer port that delays bytes in both directions, to emulate a network link. Each pair of members has its own
 * link, so the delay depends on which member dialed. Connection setup is not delayed, and a close waits only for the
 * bytes before it.
 */
import { connect, createServer, type Server, type Socket } from 'node:net';
import { type Link, LinkDelay } from './link-delay.ts';

/** Backpressure: the sender is paused once this much is buffered, as if its TCP window were full. */
const HELD_BYTES_MAX = 16 * 2 ** 20;
/** How often a cut link is checked for its repair. */
const CUT_POLL_MS = 20;
const LOOPBACK = '127.0.0.1';

export interface LinkProxyOptions {
	/** The address of both the proxy and the member. Default: 127.0.0.1. */
	readonly host?: string;
	readonly port: number;
	/** The port on which the member listens. */
	readonly targetPort: number;
	readonly random: () => number;
	readonly held: DelayStats;
	/** Called for each chunk that is delayed by a retransmission. */
	readonly onLoss?: () => void;
	/** Returns the link for a connection from this source port, or null to reject a connection from an unknown process. */
	linkTo(dialingPort: number): Promise<(() => Link) | null> | (() => Link);
}

/** The measured delay. Node's timers have a resolution of one millisecond, so a 1 ms link is slower than configured. */
export interface DelayStats {
	parts: number;
	milliseconds: number;
}

export class LinkProxy {
	readonly #options: LinkProxyOptions;
	readonly #server: Server;
	readonly #sockets = new Map<Socket, () => Link>();

	static async open(options: LinkProxyOptions): Promise<LinkProxy> {
		const proxy = new LinkProxy(options);
		await new Promise<void>((resolve, reject) => {
			proxy.#server.once('error', reject).listen(options.port, options.host ?? LOOPBACK, resolve);
		});
		return proxy;
	}

	private constructor(options: LinkProxyOptions) {
		this.#options = options;
		this.#server = createServer({ noDelay: true }, (client) => void this.#accept(client));
	}

	close(): void {
		this.#server.close();
		for (const socket of this.#sockets.keys()) {
			socket.destroy();
		}
	}

	/** Sends a TCP reset to both ends of each connection on this link, which `linkTo` returned. Returns the number of connections. */
	reset(link: () => Link): number {
		const sockets = [...this.#sockets].filter(([socket, its]) => its === link && !socket.destroyed);
		for (const [socket] of sockets) {
			if (socket.readyState === 'open') {
				socket.resetAndDestroy();
			} else {
				socket.destroy();
			}
		}
		return Math.floor(sockets.length / 2);
	}

	async #accept(client: Socket): Promise<void> {
		const { host = LOOPBACK, targetPort, random, held, onLoss } = this.#options;
		client.on('error', () => {});
		const link = await this.#options.linkTo(client.remotePort ?? 0);
		if (link === null || client.destroyed || !this.#server.listening) {
			client.destroy();
			return;
		}
		const upstream = connect({ host, port: targetPort, noDelay: true });
		this.#sockets.set(client, link).set(upstream, link);
		this.#pipe({ from: client, to: upstream, delay: new LinkDelay(link, random, onLoss), held });
		this.#pipe({ from: upstream, to: client, delay: new LinkDelay(link, random, onLoss), held });
	}

	#pipe(direction: Direction): void {
		const { from } = direction;
		// 'close' follows every error.
		from.on('error', () => {});
		from.on('close', () => this.#sockets.delete(from));
		forwardWithDelay(direction);
	}
}

interface Direction {
	readonly from: Socket;
	readonly to: Socket;
	readonly delay: LinkDelay;
	readonly held: DelayStats;
}

interface Chunk {
	readonly arrivedAt: number;
	readonly dueAt: number;
	readonly bytes: Buffer;
}

function forwardWithDelay({ from, to, delay, held }: Direction): void {
	const parts: Chunk[] = [];
	let bytesHeld = 0;
	let timer: NodeJS.Timeout | null = null;
	let isClosed = false;
	const release = (): void => {
		timer = null;
		const now = performance.now();
		for (let part = parts[0]; part !== undefined && part.dueAt <= now && !delay.isCut; part = parts[0]) {
			parts.shift();
			bytesHeld -= part.bytes.length;
			held.parts++;
			held.milliseconds += now - part.arrivedAt;
			if (!to.destroyed) {
				to.write(part.bytes);
			}
		}
		resume();
		wait();
	};
	const wait = (): void => {
		const next = parts[0];
		if (timer !== null || to.destroyed) {
			return;
		}
		if (delay.isCut && (next !== undefined || isClosed)) {
			timer = setTimeout(release, CUT_POLL_MS);
		} else if (next !== undefined) {
			timer = setTimeout(release, Math.max(0, next.dueAt - performance.now()));
		} else if (isClosed) {
			to.destroySoon();
		}
	};
	const resume = (): void => {
		if (from.isPaused() && bytesHeld + to.writableLength < HELD_BYTES_MAX / 2) {
			from.resume();
		}
	};
	from.on('data', (bytes: Buffer) => {
		const arrivedAt = performance.now();
		const dueAt = delay.deliveryTime(arrivedAt, bytes.length);
		if (parts.length === 0 && dueAt <= arrivedAt && !delay.isCut) {
			to.write(bytes);
		} else {
			parts.push({ arrivedAt, dueAt, bytes });
			bytesHeld += bytes.length;
			wait();
		}
		if (bytesHeld + to.writableLength >= HELD_BYTES_MAX) {
			from.pause();
		}
	});
	from.on('close', () => {
		isClosed = true;
		wait();
	});
	to.on('drain', resume);
	to.on('close', () => {
		if (timer !== null) {
			clearTimeout(timer);
		}
	});
}
