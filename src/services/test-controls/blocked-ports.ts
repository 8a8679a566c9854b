/**
 * Simulates a network partition by blocking this process's connections to certain ports. Members send only on connections that they dialed, so two
 * members that block each other cannot communicate. A new connection hangs, as with packet loss, and fails when its port is unblocked.
 */
import { Socket } from 'node:net';

export class BlockedPorts {
	readonly #dialed = new Map<Socket, { readonly port: number; readonly hangs: boolean }>();
	#ports: ReadonlySet<number> = new Set();

	constructor() {
		const { connect } = Socket.prototype;
		const hold = (socket: Socket, port: number): boolean => this.#holds(socket, port);
		Socket.prototype.connect = function (this: Socket, ...args: unknown[]) {
			return hold(this, portOf(args)) ? this : (Reflect.apply(connect, this, args) as Socket);
		};
	}

	replace(ports: readonly number[]): void {
		this.#ports = new Set(ports);
		for (const [socket, { port, hangs }] of this.#dialed) {
			if (this.#ports.has(port) !== hangs) {
				socket.destroy(new Error('the test changed the network partition'));
			}
		}
	}

	#holds(socket: Socket, port: number): boolean {
		const hangs = this.#ports.has(port);
		this.#dialed.set(socket, { port, hangs });
		socket.once('close', () => this.#dialed.delete(socket));
		return hangs;
	}
}

/** Returns the port from the arguments of Socket.connect, or 0 for a Unix socket. Node's internal callers pass the arguments as one array. */
function portOf(args: readonly unknown[]): number {
	const first: unknown = Array.isArray(args[0]) ? args[0][0] : args[0];
	const port: unknown = typeof first === 'object' && first !== null && 'port' in first ? first.port : first;
	return Number.isInteger(Number(port)) ? Number(port) : 0;
}
