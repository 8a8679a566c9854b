/** Binds the peer listeners: one server per address, with plaintext or TLS according to the URL's scheme. The routes are in server.ts. */
import { createServer, type Server } from 'node:http';
import type { Server as NetServer, Socket } from 'node:net';
import { must } from '../../base/assert.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { bindUrls, boundUrl, isSecureUrl } from '../bind-url.ts';
import { ConnectionGate, makeGatedServer } from '../connection-gate.ts';
import { ProtocolSniffer, type TlsAcceptor } from '../protocol-sniffer.ts';
import type { Refused } from '../tls/refusal-log.ts';
import { acceptorOf, makeSecureServer } from '../tls/secure-server.ts';
import type { TlsMaterial } from '../tls/tls-material.ts';
import type { PeerTiming } from './timing.ts';

/** Connections beyond this limit are rejected. Upgraded connections count toward it. One remote address may use at most half of it. */
const CONNECTIONS_MAX = 4_096;
/** Timeout for the first bytes of a request or TLS handshake. */
const SILENT_MILLISECONDS = 10_000;
const HEADER_BYTES_MAX = 8 * 1_024;
/** Keep-alive timeout. Must exceed 2 s, because the HTTP client (undici) closes idle connections 2 s before the timeout expires. */
const IDLE_MILLISECONDS = 30_000;
/** Peer streams use the Upgrade mechanism of HTTP/1.1, which HTTP/2 lacks. */
const PROTOCOLS = ['http/1.1'];

export interface PeerListenOptions {
	readonly listenUrls: readonly string[];
	/** Lets other processes listen on the same port. Defaults to false. */
	readonly reusePort?: boolean;
	readonly timing: PeerTiming;
	/** For https and unixs URLs, both when listening and when dialing. */
	readonly tls: TlsMaterial | null;
	readonly logger: Logger;
	/** Called when a TLS connection is rejected. */
	readonly refused?: (refused: Refused) => void;
}

/** Adds the handlers to a server before it listens. */
export type Serve = (server: Server) => void;

export interface PeerListener {
	/** The URL with the port that was actually bound. */
	readonly url: string;
	/** Also closes the accepted connections. */
	close(): Promise<void>;
}

/** If any URL cannot be bound, closes the listeners that are already open and rejects with a FatalError. */
export async function listenPeers(options: PeerListenOptions, serve: Serve): Promise<readonly PeerListener[]> {
	const gate = new ConnectionGate({ endpoint: 'peer', connectionsMax: CONNECTIONS_MAX, addressConnectionsMax: CONNECTIONS_MAX / 2 }, options.logger);
	const made = new Map<NetServer, { readonly url: string; readonly http: Server; readonly sockets: ReadonlySet<Socket> }>();
	const servers = await bindUrls({ option: '--listen-peer-urls', urls: options.listenUrls, reusePort: options.reusePort ?? false }, (url) => {
		const http = makeServer(options.timing, serve);
		const accept = (socket: Socket): void => void http.emit('connection', socket);
		const tls = isSecureUrl(url) ? tlsAcceptor(options, accept) : null;
		// HTTP/2 connections also go to the HTTP/1 server, which rejects them.
		const sniffer = new ProtocolSniffer(
			{ decideMilliseconds: SILENT_MILLISECONDS, undecidedMax: CONNECTIONS_MAX, silent: (socket) => gate.silent(socket) },
			{ http1: accept, http2: accept },
		);
		const server = makeGatedServer(gate, (socket) => sniffer.accept(socket, tls));
		// The HTTP server is handed its sockets and never listens. Emit 'listening' anyway, because node:http starts its timeout checks on that event.
		http.emit('listening');
		// Closing the HTTP server stops its timers. It also reports that the server was not listening, which is expected.
		server.on('close', () => {
			sniffer.close();
			http.close(() => {});
		});
		made.set(server, { url, http, sockets: trackSockets(server) });
		return server;
	});
	return servers.map((server) => {
		const { url, http, sockets } = must(made.get(server), 'the HTTP server of a bound peer address');
		const close = (): Promise<void> =>
			new Promise((resolve) => {
				server.close(() => resolve());
				http.closeAllConnections();
				// Destroy any sockets that the HTTP server does not track, such as those still in a TLS handshake.
				for (const socket of sockets) {
					socket.destroy();
				}
			});
		return { url: boundUrl(server, url), close };
	});
}

/** `requestTimeout` is off, because a snapshot transfer can take hours. Each route limits the size of its request body. */
function makeServer(timing: PeerTiming, serve: Serve): Server {
	const server = createServer({
		headersTimeout: timing.headersMilliseconds,
		requestTimeout: 0,
		connectionsCheckingInterval: Math.min(1_000, timing.headersMilliseconds),
		keepAliveTimeout: IDLE_MILLISECONDS,
		maxHeaderSize: HEADER_BYTES_MAX,
	});
	serve(server);
	return server;
}

function tlsAcceptor({ tls, logger, refused = () => {} }: PeerListenOptions, accept: (socket: Socket) => void): TlsAcceptor {
	const options = { endpoint: 'peer' as const, protocols: PROTOCOLS };
	return acceptorOf(makeSecureServer(must(tls, 'certificates for an https URL'), options, { logger, accept, refused }), true);
}

function trackSockets(server: NetServer): ReadonlySet<Socket> {
	const sockets = new Set<Socket>();
	server.on('connection', (socket: Socket) => {
		sockets.add(socket);
		socket.once('close', () => sockets.delete(socket));
	});
	return sockets;
}
