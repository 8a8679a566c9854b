/**
 * Opens reverse connections to a peer that does not connect to this member, for example because this member has a new address. A *reverse
 * connection* is dialed by this member, and after the upgrade both sides use it as if the peer had dialed it. There is one for each channel, and a
 * spare one for the peer's next HTTP request.
 */
import type { Duplex } from 'node:stream';
import { CHANNEL, type Channel } from '../../../protocol/messages.ts';
import type { ProcessId } from '../admission.ts';
import { processIdOf } from '../handshake.ts';
import { dialUpgrade, type PeerRequest } from '../http-client.ts';
import { PEER_PROTOCOL } from '../link.ts';
import { REVERSE_PATHS, type ReverseUse } from '../server.ts';

export interface ReverseDialerPorts {
	/** Returns the request for the URL at which this member has reached the peer. Null if it has not. */
	readonly request: (path: string) => PeerRequest | null;
	/** Returns the kind of connection on which the peer's frames arrive, or null if there is none. */
	readonly inbound: (channel: Channel) => 'direct' | 'reverse' | null;
	readonly admits: (id: ProcessId) => boolean;
	/** Each of these takes over the socket. */
	readonly receive: (channel: Channel, socket: Duplex, processId: ProcessId) => void;
	readonly serve: (socket: Duplex) => void;
}

/** Gives the peer at least one whole check interval to connect by itself. */
const MISSED_CHECKS_MIN = 2;

export class ReverseDialer {
	readonly #ports: ReverseDialerPorts;
	/** For each channel, the checks at which the peer was reachable, since it last had a direct connection. */
	readonly #missedChecks: Record<Channel, number> = { [CHANNEL.control]: 0, [CHANNEL.bulk]: 0 };
	/** The functions that cancel the dials in progress. */
	readonly #dials = new Map<ReverseUse, () => void>();
	#spare: Duplex | null = null;

	constructor(ports: ReverseDialerPorts) {
		this.#ports = ports;
	}

	check(): void {
		for (const channel of Object.values(CHANNEL)) {
			if (this.#ports.inbound(channel) === 'direct') {
				this.#missedChecks[channel] = 0;
			} else if (this.#ports.request(REVERSE_PATHS[channel]) !== null) {
				this.#missedChecks[channel] += 1;
			}
		}
		this.dialMissing();
	}

	/** The control connection comes first, because it determines from which process the peer accepts the others. */
	dialMissing(): void {
		const { inbound } = this.#ports;
		const missing = [CHANNEL.control, CHANNEL.bulk].find((channel) => inbound(channel) === null);
		if (missing !== undefined && this.#missedChecks[missing] >= MISSED_CHECKS_MIN) {
			this.#dial(missing);
		}
		if (inbound(CHANNEL.control) !== 'reverse') {
			this.#spare?.destroy();
		} else if (this.#spare === null) {
			this.#dial('http');
		}
	}

	close(): void {
		for (const cancel of this.#dials.values()) {
			cancel();
		}
		this.#spare?.destroy();
	}

	/** A failed dial is repeated at the next check. */
	#dial(use: ReverseUse): void {
		const request = this.#ports.request(REVERSE_PATHS[use]);
		if (request === null || this.#dials.has(use)) {
			return;
		}
		const cancel = dialUpgrade(request, PEER_PROTOCOL, (result) => {
			this.#dials.delete(use);
			if (!result.ok) {
				return;
			}
			const processId = processIdOf(result.headers);
			if (processId === null || !this.#ports.admits(processId)) {
				result.socket.destroy();
			} else if (use === 'http') {
				this.#keepSpare(result.socket);
			} else if (this.#ports.inbound(use) === null) {
				this.#ports.receive(use, result.socket, processId);
				this.dialMissing();
			} else {
				result.socket.destroy();
			}
		});
		this.#dials.set(use, cancel);
	}

	/** The HTTP server gets the socket only with the first request, because it closes a connection that stays silent. */
	#keepSpare(socket: Duplex): void {
		const forget = (): void => {
			this.#spare = this.#spare === socket ? null : this.#spare;
		};
		this.#spare = socket;
		socket.once('close', forget);
		socket.once('data', (chunk: Uint8Array) => {
			forget();
			socket.pause().unshift(chunk);
			this.#ports.serve(socket);
			socket.resume();
			this.dialMissing();
		});
	}
}
