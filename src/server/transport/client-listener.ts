/**
 * Client listeners: binds every listen URL, as plaintext or TLS according to its scheme, and passes each accepted connection to a callback. If an
 * http and an https URL share an address, the callback detects TLS by the first byte. server/transport/front-end.ts sets up the protocols.
 */
import type { Server, Socket } from 'node:net';
import type { Server as SecureServer } from 'node:tls';
import { must } from '../../base/assert.ts';
import { bindUrls, boundUrl, isSecureUrl, urlsByAddress } from '../../net/bind-url.ts';
import { type ConnectionGate, makeGatedServer } from '../../net/connection-gate.ts';
import type { TlsAcceptor } from '../../net/protocol-sniffer.ts';
import { type AcceptAnonymous, acceptorOf, makeSecureServer } from '../../net/tls/secure-server.ts';
import type { TlsMaterial } from '../../net/tls/tls-material.ts';
import { type Logger, SILENT } from '../../protocol/interfaces/logger.ts';

export interface ListenerOptions {
	/** The flag to name in error messages. */
	readonly option?: string;
	/** Port 0 picks a free port (for tests). */
	readonly urls: readonly string[];
	/** Lets several API workers accept on one port. The main thread first checks that the port is free (net/bind-url.ts). */
	readonly reusePort: boolean;
	/** Counts the connections of all listeners. */
	readonly gate: ConnectionGate;
	/** For https and unixs URLs. */
	readonly tls?: TlsMaterial | null;
	/** ALPN protocols, in order of preference. */
	readonly protocols?: readonly string[];
	/** See SecureServerOptions. */
	readonly acceptAnonymous?: AcceptAnonymous;
	readonly logger?: Logger;
}

/** If `tls` is not null, the callback can use it to start TLS. The callback is then called again with the TLS socket and a null `tls`. */
export type AcceptClient = (socket: Socket, tls: TlsAcceptor | null) => void;

const OPTION = '--listen-client-urls';

export class ClientListener {
	/** The bound URLs, with their actual ports. */
	readonly urls: readonly string[];
	readonly #servers: readonly Server[];

	/** Rejects with a FatalError if any URL cannot be bound. In that case no listener is left open. */
	static async open(options: ListenerOptions, accept: AcceptClient): Promise<ClientListener> {
		const { option = OPTION, urls, reusePort } = options;
		const byAddress = new Map(urlsByAddress(urls).map((each) => [each[0], each]));
		const urlsOf = new Map<Server, readonly string[]>();
		const servers = await bindUrls({ option, urls: [...byAddress.keys()], reusePort }, (url) => {
			const served = must(byAddress.get(url), 'the URLs of the bound address');
			const server = makeServer(options, served, accept);
			urlsOf.set(server, served);
			return server;
		});
		for (const server of servers) {
			// A failed accept (EMFILE, for example) affects only one connection. The listener keeps running.
			server.on('error', () => {});
		}
		return new ClientListener(
			servers,
			servers.flatMap((server) => must(urlsOf.get(server), 'the URLs of a server').map((url) => boundUrl(server, url))),
		);
	}

	private constructor(servers: readonly Server[], urls: readonly string[]) {
		this.#servers = servers;
		this.urls = urls;
	}

	/** Connections that were already accepted stay open. */
	stopAccepting(): void {
		for (const server of this.#servers) {
			server.close();
		}
	}
}

function makeServer(options: ListenerOptions, urls: readonly string[], accept: AcceptClient): Server {
	if (!urls.some(isSecureUrl)) {
		return makeGatedServer(options.gate, (socket) => accept(socket, null));
	}
	// This server never listens. It is handed the connections that start a TLS handshake.
	const secure = secureServer(options, accept);
	const acceptor = acceptorOf(secure, urls.every(isSecureUrl));
	return makeGatedServer(options.gate, (socket) => accept(socket, acceptor));
}

function secureServer(
	{ tls, protocols = ['http/1.1', 'h2'], acceptAnonymous = (_socket, decline) => decline(), logger = SILENT }: ListenerOptions,
	accept: AcceptClient,
): SecureServer {
	const options = { endpoint: 'client' as const, protocols, acceptAnonymous };
	return makeSecureServer(must(tls ?? null, 'certificates for an https URL'), options, { logger, accept: (socket) => accept(socket, null) });
}
