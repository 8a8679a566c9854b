/** The proxy's listeners: gRPC on the same HTTP/2 engine that members use, and a few HTTP/1.1 routes. */
import type { Socket } from 'node:net';
import { ConnectionGate } from '../net/connection-gate.ts';
import { affordableConnections } from '../net/descriptor-limit.ts';
import { ProtocolSniffer } from '../net/protocol-sniffer.ts';
import type { TlsMaterial } from '../net/tls/tls-material.ts';
import type { Logger } from '../protocol/interfaces/logger.ts';
import type { RpcServices } from '../protocol/interfaces/rpc-engine.ts';
import { secureSocketOf } from '../server/http/connection-caller.ts';
import { createHttpHandler, type HttpRoute } from '../server/http/router.ts';
import { ClientListener } from '../server/transport/client-listener.ts';
import { ClientHttp1 } from '../server/transport/http1/http1-server.ts';
import { HttpStreams } from '../server/transport/http2/exchange.ts';
import { H2RpcEngine } from '../server/transport/http2/rpc-engine.ts';
import type { ProxySettings } from './settings.ts';

export interface ProxyServerPorts {
	readonly tls: TlsMaterial | null;
	readonly services: RpcServices;
	readonly routes: readonly HttpRoute[];
	readonly logger: Logger;
}

export interface ProxyServer {
	readonly urls: readonly string[];
	close(): Promise<void>;
}

/** The same limits as on members (server/transport/front-end.ts). */
const MESSAGE_OVERHEAD_BYTES = 512 * 2 ** 10;
const DECIDE_MILLISECONDS = 10_000;
const REQUEST_MILLISECONDS = 60_000;
const UNDECIDED_MAX = 8_192;
/** The limit is high because a proxy serves many clients. It is also the per-address limit, since all clients may share one address. */
const CONNECTIONS_MAX = 262_144;

export async function openProxyServer({ config, requestBytesMax }: ProxySettings, ports: ProxyServerPorts): Promise<ProxyServer> {
	const { tls, services, routes, logger } = ports;
	const connectionsMax = affordableConnections(CONNECTIONS_MAX, 1);
	const gate = new ConnectionGate({ endpoint: 'client', connectionsMax, addressConnectionsMax: connectionsMax }, logger);
	const blame = (socket: Socket): void => gate.blame(socket);
	const engine = new H2RpcEngine(
		{
			messageBytesMax: requestBytesMax + MESSAGE_OVERHEAD_BYTES,
			maxConcurrentStreams: config.maxConcurrentStreams,
			readMilliseconds: REQUEST_MILLISECONDS,
			handshakeMilliseconds: DECIDE_MILLISECONDS,
			blame,
			keepAlive: {
				minTimeMs: config.grpcKeepaliveMinTime,
				intervalMs: config.grpcKeepaliveInterval,
				timeoutMs: config.grpcKeepaliveTimeout,
			},
		},
		services,
	);
	const http1 = new ClientHttp1(
		{ headersMilliseconds: DECIDE_MILLISECONDS, requestMilliseconds: REQUEST_MILLISECONDS, blame },
		createHttpHandler(routes),
	);
	const http2 = (socket: Socket): void => {
		const pages = secureSocketOf(socket) === null ? null : new HttpStreams(socket, (stream) => http1.accept(stream), false);
		engine.accept(socket, pages);
	};
	const silent = (socket: Socket): (() => void) => gate.silent(socket);
	const sniffer = new ProtocolSniffer(
		{ decideMilliseconds: DECIDE_MILLISECONDS, undecidedMax: UNDECIDED_MAX, silent },
		{ http1: (socket) => http1.accept(socket), http2 },
	);
	const listeners: ClientListener[] = [];
	const close = async (): Promise<void> => {
		for (const listener of listeners) {
			listener.stopAccepting();
		}
		sniffer.close();
		await Promise.all([engine.close(), http1.close()]);
	};
	try {
		for (const [option, urls] of [
			['--listen-addr', config.listenClientUrls],
			['--metrics-addr', config.listenMetricsUrls],
		] as const) {
			const listenerOptions = { option, urls, reusePort: false, gate, tls, protocols: ['h2', 'http/1.1'], logger };
			listeners.push(await ClientListener.open(listenerOptions, (socket, acceptor) => sniffer.accept(socket, acceptor)));
		}
	} catch (error) {
		await close();
		throw error;
	}
	return { urls: listeners[0]?.urls ?? [], close };
}
