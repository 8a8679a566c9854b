/** The proxy's listeners. The client port serves gRPC and a few HTTP routes. The metrics port serves only metrics and health checks. */

import { ConnectionGate } from '../net/connection-gate.ts';
import { affordableConnections } from '../net/descriptor-limit.ts';
import type { ListenerOptions } from '../net/listeners/listener.ts';
import type { TlsMaterial } from '../net/tls/tls-material.ts';
import type { Logger } from '../protocol/interfaces/logger.ts';
import type { MemoryPools } from '../protocol/interfaces/memory-pool.ts';
import type { RpcServices } from '../protocol/interfaces/rpc-engine.ts';
import { MESSAGE_OVERHEAD_BYTES, openClientListeners, serveRoutes } from '../server/transport/client-listener.ts';
import type { ProxyRoutes } from './http-routes.ts';
import type { ProxySettings } from './settings.ts';

export interface ProxyServerPorts {
	readonly tls: TlsMaterial | null;
	readonly services: RpcServices;
	readonly routes: ProxyRoutes;
	readonly pools: MemoryPools;
	readonly logger: Logger;
}

export interface ProxyServer {
	readonly urls: readonly string[];
	close(): Promise<void>;
}

/** The limit is high because a proxy serves many clients. It is also the per-address limit, since all clients may share one address. */
const CONNECTIONS_MAX = 262_144;

export async function openProxyServer({ config, requestBytesMax }: ProxySettings, ports: ProxyServerPorts): Promise<ProxyServer> {
	const { tls, services, routes, pools, logger } = ports;
	const connectionsMax = affordableConnections(CONNECTIONS_MAX, 1);
	const gate = new ConnectionGate({ endpoint: 'client', connectionsMax, addressConnectionsMax: connectionsMax }, logger);
	const shared = { access: config.access, tls, reusePort: false };
	const listeners: readonly ListenerOptions[] = [
		{
			...shared,
			kind: 'client',
			option: '--listen-addr',
			urls: config.listenClientUrls,
			serves: { grpc: true, http: serveRoutes(routes.client), withoutCertificate: null },
		},
		{
			...shared,
			kind: 'metrics',
			option: '--metrics-addr',
			urls: config.listenMetricsUrls,
			serves: { grpc: false, http: serveRoutes(routes.metrics), withoutCertificate: null },
		},
	];
	const transport = {
		pools,
		messageBytesMax: requestBytesMax + MESSAGE_OVERHEAD_BYTES,
		maxConcurrentStreams: config.maxConcurrentStreams,
		keepAlive: { minTimeMs: config.grpcKeepaliveMinTime, intervalMs: config.grpcKeepaliveInterval, timeoutMs: config.grpcKeepaliveTimeout },
	};
	const { bound, close } = await openClientListeners({ listeners, transport }, { services, gate, logger });
	return { urls: bound[0]?.urls ?? [], close };
}
