/** The peer listener: supplies net/listeners/listener.ts with the limits and the HTTP/1.1 server for peers. The routes are in server.ts. */
import { createServer, type IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { canonicalAddress } from '../../base/ip-address.ts';
import type { AccessSettings } from '../../config/settings/access.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import { ConnectionGate } from '../connection-gate.ts';
import { type Http1Server, type Listener, openListener } from '../listeners/listener.ts';
import type { HttpService } from '../listeners/origin-guard.ts';
import { responseFor } from '../listeners/upgrades.ts';
import { RefusalLog, type Refused } from '../tls/refusal-log.ts';
import type { TlsMaterial } from '../tls/tls-material.ts';
import type { PeerTiming } from './timing.ts';

/** Connections beyond this limit are rejected. Upgraded connections count toward it. One remote address may use at most half of it. */
const CONNECTIONS_MAX = 4_096;
const HEADER_BYTES_MAX = 8 * 1_024;
/** Keep-alive timeout. Must exceed 2 s, because the HTTP client (undici) closes idle connections 2 s before the timeout expires. */
const IDLE_MILLISECONDS = 30_000;
const DEFAULT_ACCESS: AccessSettings = { hosts: [], ownHosts: [], origins: [] };

export interface PeerListenOptions {
	readonly listenUrls: readonly string[];
	/** The host names that browsers may use, besides local ones. Peers may use any name. */
	readonly access?: AccessSettings;
	/** Lets other processes listen on the same port. Defaults to false. */
	readonly reusePort?: boolean;
	readonly timing: PeerTiming;
	/** For https and unixs URLs, both when listening and when dialing. */
	readonly tls: TlsMaterial | null;
	readonly logger: Logger;
	/** Called when a TLS connection is rejected. */
	readonly refused?: (refused: Refused) => void;
}

export interface PeerListener extends Listener {
	/** Serves HTTP requests on a reverse connection (reverse/dialer.ts). */
	serve(socket: Socket): void;
}

/** Rejects with a FatalError if any URL cannot be bound. Closing the listener destroys all of its connections. */
export async function listenPeers(options: PeerListenOptions, http: HttpService): Promise<PeerListener> {
	const { listenUrls: urls, access = DEFAULT_ACCESS, reusePort = false, tls, timing, logger } = options;
	const refusals = new RefusalLog(logger, 'peer');
	// Includes the sockets that the HTTP server does not track, such as those still in a TLS handshake.
	const sockets = new Set<Socket>();
	const gate = new ConnectionGate({ endpoint: 'peer', connectionsMax: CONNECTIONS_MAX, addressConnectionsMax: CONNECTIONS_MAX / 2 }, logger);
	let http1: Http1Server | null = null;
	const listener = await openListener(
		{ kind: 'peer', option: '--listen-peer-urls', urls, serves: { grpc: false, http, withoutCertificate: null }, access, tls, reusePort },
		{
			openHttp1: (guarded) => {
				http1 = openHttp1(timing, guarded, sockets);
				return http1;
			},
			// Peer streams use the Upgrade mechanism of HTTP/1.1, which HTTP/2 lacks.
			acceptHttp2: null,
			gate,
			logger,
			requestRefused: ({ socket }, reason) => {
				refusals.log({ remote: canonicalAddress(socket.remoteAddress ?? ''), serverName: '', reason });
				return true;
			},
			handshakeRefused: options.refused,
			connected: (socket) => {
				sockets.add(socket);
				socket.once('close', () => sockets.delete(socket));
			},
		},
	);
	const serve = (socket: Socket): void => {
		if (gate.admit(socket)) {
			http1?.accept(socket);
		}
	};
	return { ...listener, serve };
}

/** `requestTimeout` is off, because a snapshot transfer can take hours. Each route limits the size of its request body. */
function openHttp1(timing: PeerTiming, { handle, handleUpgrade }: HttpService, sockets: ReadonlySet<Socket>): Http1Server {
	const server = createServer({
		headersTimeout: timing.headersMilliseconds,
		requestTimeout: 0,
		connectionsCheckingInterval: Math.min(1_000, timing.headersMilliseconds),
		keepAliveTimeout: IDLE_MILLISECONDS,
		maxHeaderSize: HEADER_BYTES_MAX,
	});
	server.on('request', handle);
	server.on('clientError', (_error, socket) => socket.destroy());
	if (handleUpgrade !== null) {
		server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
			const response = responseFor(request);
			// No timeout applies after an upgrade request, so a rejected client could otherwise keep its half of the connection open.
			response.once('finish', () => socket.destroySoon());
			handleUpgrade(request, response, head);
		});
	}
	// The server is handed its sockets and never listens. Emit 'listening' anyway, because node:http starts its timeout checks on that event.
	server.emit('listening');
	return {
		accept: (socket) => void server.emit('connection', socket),
		stopAccepting: () => server.closeIdleConnections(),
		close: async () => {
			// This stops the server's timers. The callback ignores the error that node:http reports for a server that never listened.
			server.close(() => {});
			server.closeAllConnections();
			for (const socket of sockets) {
				socket.destroy();
			}
		},
	};
}
