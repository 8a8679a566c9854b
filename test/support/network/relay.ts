/** A TCP relay that simulates a network partition: while it is cut, bytes stop in both directions and neither side gets an error. */
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';

/** With TEST_RTT, the peer connections of test clusters pass through relays, which add this RTT in milliseconds to Raft's messages. */
export const TEST_RTT = Number(process.env['TEST_RTT'] ?? 0);
/** Relays reject reverse connections (src/net/peers/reverse), because members would use them to bypass a direction that a test has cut. */
const REVERSE_UPGRADE = 'GET /raft/reverse/';

export class Relay {
	readonly #server: Server;
	/** Both ends of each connection, with the first bytes that its client sent. */
	readonly #sockets = new Map<Socket, { head: string }>();
	readonly #upstreams = new WeakSet<Socket>();
	#cut: RegExp | null = null;
	#isRejecting = false;
	/** The delay of bytes that travel to the server. */
	delayMilliseconds = TEST_RTT / 2;

	static async open(targetUrl: string): Promise<Relay> {
		const { hostname, port } = new URL(targetUrl);
		const relay = new Relay(hostname, Number(port));
		await new Promise<void>((resolve) => relay.#server.listen(0, '127.0.0.1', resolve));
		return relay;
	}

	private constructor(host: string, port: number) {
		this.#server = createServer({ noDelay: true }, (client) => {
			const upstream = connect({ host, port, noDelay: true });
			this.#upstreams.add(upstream);
			const connection = { head: '' };
			this.#sockets.set(client, connection).set(upstream, connection);
			client.once('data', (bytes: Buffer) => {
				connection.head = bytes.toString('latin1');
				if (connection.head.startsWith(REVERSE_UPGRADE)) {
					upstream.destroy();
				}
				this.#maybeCut(client);
				this.#maybeCut(upstream);
			});
			this.#pipe(client, upstream, () => this.delayMilliseconds);
			this.#pipe(upstream, client, () => 0);
		});
	}

	get url(): string {
		return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
	}

	/** Cuts the connections whose first bytes match `head`. A new connection's first bytes still pass. By default, everything is cut. */
	cut(head = /^/): void {
		this.#cut = head;
		for (const socket of this.#sockets.keys()) {
			this.#maybeCut(socket);
		}
	}

	/** Like `cut`, but closes the connections, so that both sides notice the fault. */
	reject(head: RegExp): void {
		this.#isRejecting = true;
		this.cut(head);
	}

	/** Stops only the bytes that travel to the clients of the open connections. */
	holdResponses(): void {
		for (const socket of this.#sockets.keys()) {
			if (this.#upstreams.has(socket)) {
				socket.pause();
			}
		}
	}

	/** Ends the partition. Bytes that were held back arrive now. */
	heal(): void {
		this.#cut = null;
		this.#isRejecting = false;
		for (const socket of this.#sockets.keys()) {
			socket.resume();
		}
	}

	/** Lets the process exit without closing the relay. */
	unref(): this {
		this.#server.unref();
		return this;
	}

	close(): void {
		this.#server.close();
		for (const socket of this.#sockets.keys()) {
			socket.destroy();
		}
	}

	#pipe(from: Socket, to: Socket, delay: () => number): void {
		from.on('data', (bytes: Buffer) => {
			const milliseconds = delay();
			if (milliseconds === 0) {
				to.write(bytes);
			} else {
				setTimeout(() => to.destroyed || to.write(bytes), milliseconds);
			}
		});
		from.on('end', () => to.end());
		from.on('error', () => to.destroy());
		from.on('close', () => {
			this.#sockets.delete(from);
			to.destroy();
		});
		this.#maybeCut(from);
	}

	#maybeCut(socket: Socket): void {
		if (this.#cut?.test(this.#sockets.get(socket)?.head ?? '') !== true) {
			return;
		}
		if (this.#isRejecting) {
			socket.destroy();
		} else {
			socket.pause();
		}
	}
}
