/** Assembles the client port of one API worker: listeners, protocol sniffer, the HTTP/1.1 server with its routes, and gRPC with its services. */

import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { hostname } from 'node:os';
import { hexToId } from '../../base/bytes.ts';
import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import { gauge, type Metric } from '../../base/metric.ts';
import type { MetricsScope } from '../../base/shown-metrics.ts';
import { type AccessSettings, ANY } from '../../config/settings/access.ts';
import { ConnectionGate } from '../../net/connection-gate.ts';
import { affordableConnections } from '../../net/descriptor-limit.ts';
import { ProtocolSniffer, type SnifferTargets } from '../../net/protocol-sniffer.ts';
import { RefusalLog } from '../../net/tls/refusal-log.ts';
import type { TlsMaterial } from '../../net/tls/tls-material.ts';
import { makeHeaderIds } from '../../protocol/etcdpb/response-header.ts';
import type { ApiWorker } from '../../protocol/interfaces/api-worker.ts';
import type { OverloadState } from '../../protocol/interfaces/dashboard-state.ts';
import type { Logger } from '../../protocol/interfaces/logger.ts';
import type { SnapshotExports } from '../../protocol/interfaces/snapshot-exports.ts';
import { fairQueue } from '../../runtime/scheduling/fair-queue.ts';
import type { WorkerGroup } from '../../runtime/shared-limits/worker-group.ts';
import { AuthTableCache } from '../../state/auth/auth-table.ts';
import { list } from '../../state/members/table.ts';
import { type Audit, auditRejectedOrigin } from '../auth/audit.ts';
import { gateRoutes } from '../auth/http-gate.ts';
import { openGateway } from '../gateway/gateway-route.ts';
import type { UpgradeHandler } from '../gateway/websocket-bridge.ts';
import { callMetrics, type MeteredMethod, outcomeMetrics } from '../grpc/call-metrics.ts';
import { requestMetrics } from '../grpc/request-times.ts';
import type { ServiceContext, ServicePorts } from '../grpc/service-context.ts';
import { createServices, type MeteredServices } from '../grpc/services.ts';
import { addressOf, secureSocketOf } from '../http/connection-caller.ts';
import { HealthChecks } from '../http/health-checks.ts';
import { healthRoutes, versionRoute } from '../http/health-route.ts';
import { type CertificateExpiry, expiryMetrics, metricsRoute } from '../http/metrics-route.ts';
import { guardOrigins, type OnRefused } from '../http/origin-guard.ts';
import { OriginRules } from '../http/origin-rules.ts';
import { createHttpHandler, type HttpRoute, pathOf } from '../http/router.ts';
import { hasInvitations, type JoinPorts, joinRoute } from '../members/join-route.ts';
import type { MemberChanges } from '../members/member-changes.ts';
import type { WorkerAccess } from './access/worker-access.ts';
import type { Callers } from './callers.ts';
import { ClientListener } from './client-listener.ts';
import { ClientHttp1, type Http1Options } from './http1/http1-server.ts';
import { guardUpgrades } from './http1/upgrades.ts';
import type { KeepAlive } from './http2/connection.ts';
import { HttpStreams } from './http2/exchange.ts';
import { H2RpcEngine } from './http2/rpc-engine.ts';
import { LargeResponses } from './limits/large-responses.ts';
import { type OverloadWatch, watchOverload } from './overload.ts';
import { RefusedConnections } from './refused-connections.ts';

export interface FrontEndOptions {
	readonly listenUrls: readonly string[];
	/** URLs that serve only HTTP. If there are any, `listenUrls` serve only gRPC. */
	readonly listenHttpUrls: readonly string[];
	/** URLs that serve only metrics and health checks. */
	readonly listenMetricsUrls: readonly string[];
	/** For https and unixs URLs. */
	readonly tls: TlsMaterial | null;
	/** The peer port's certificates, for the expiry metric. */
	readonly peerTls?: TlsMaterial | null;
	readonly reusePort: boolean;
	readonly access: AccessSettings;
	/** --client-cert-auth: the common name of a verified client certificate is the user name. Defaults to false. */
	readonly namesByCertificate?: boolean;
	/** Whether to serve the JSON gateway. Defaults to true. */
	readonly gateway?: boolean;
	readonly keepAlive?: KeepAlive;
	readonly connectionsMax: number;
	readonly addressConnectionsMax: number;
	readonly maxRequestBytes: number;
	readonly maxTxnOps: number;
	readonly quotaBytes: number;
	/** Defaults to 'off'. */
	readonly overloadGuard?: OverloadWatch;
	/** The member's memory, and parts of its budget (config/memory-budget.ts). If omitted, the fixed limits apply. */
	readonly memory?: Readonly<Record<'total' | 'results' | 'unsent' | 'unread' | 'arriving', number>>;
	readonly maxConcurrentStreams: number;
	readonly minLeaseTtlSeconds: number;
	/** 64-bit IDs in hex. */
	readonly memberId: string;
	readonly clusterId: string;
	/** Options of this member that are passed on to joining members (base/invitations.ts). Defaults to none. */
	readonly optionsOfAll?: Readonly<Record<string, string>>;
	readonly joinSecurity?: JoinPorts['security'];
}

export interface FrontEndPorts extends Omit<ServicePorts, 'later' | 'randomId'> {
	/** Authentication and authorization. Null disables all checks. */
	readonly account: WorkerAccess | null;
	/** Tracks the large responses in flight on this thread. Defaults to a new instance. */
	readonly loads?: LargeResponses;
	/** Counts requests per address. If absent, nothing is counted. */
	readonly callers?: Callers;
	/** All API workers of the member, which must share one `clock`. Defaults to a group of only this worker. */
	readonly workers?: WorkerGroup;
	readonly changes: MemberChanges;
	readonly snapshots: SnapshotExports;
	/** Renders the metrics of the whole member. If absent, /metrics is not served. */
	readonly scrape?: (scope: MetricsScope) => Promise<string>;
	/** Called once with all methods, so that diagnostics can attach observers to their calls. */
	readonly watchCalls?: (methods: readonly MeteredMethod[]) => void;
	/** Additional HTTP/1.1 routes, such as /v2/. */
	readonly routes: readonly HttpRoute[];
	readonly logger: Logger;
}

export interface FrontEnd {
	/** The bound URLs, with their actual ports. */
	readonly urls: readonly string[];
	/** The client URLs, each with etcd's name for the traffic that it serves. */
	readonly served: readonly { readonly traffic: string; readonly url: string }[];
	metrics(): readonly Metric[];
	/** Returns null if no requests are being shed. */
	overload(): OverloadState | null;
	/** Rejects new connections, and new calls on existing ones. Calls in flight continue. */
	stopAccepting(): void;
	/** Closes the remaining connections after a bounded grace period. */
	close(): Promise<void>;
}

/** etcd allows a gRPC message to exceed the maximum request size by this much. */
const MESSAGE_OVERHEAD_BYTES = 512 * 2 ** 10;
/** The ALPN preference order, as in etcd. h2 comes first, because gRPC requires it and all other requests also work over it. */
const ALPN_PROTOCOLS = ['h2', 'http/1.1'];
const UNDECIDED_MAX = 8_192;
const SNIFF_TIMEOUT_MILLISECONDS = 10_000;
const REQUEST_MILLISECONDS = 60_000;
const HTTP1_LIMITS = { headersMilliseconds: 10_000, requestMilliseconds: REQUEST_MILLISECONDS };

export async function openApiFrontEnd(options: FrontEndOptions, ports: FrontEndPorts): Promise<FrontEnd> {
	const { worker, changes, snapshots, account, loads: largeResponses = new LargeResponses() } = ports;
	account?.begin();
	const context = makeContext(options, ports);
	const services = createServices(context, { changes, access: account, snapshots, workers: ports.workers });
	ports.watchCalls?.(services.metered);
	const origins = new OriginRules(options.access, hostname());
	const audit = account?.audit ?? null;
	const messageBytesMax = options.maxRequestBytes + MESSAGE_OVERHEAD_BYTES;
	const gate = makeGate(options, ports);
	const blame = gate.blame.bind(gate);
	const refused = refusalReporter(ports.logger, audit, new RefusedConnections(blame));
	const shared = { origins, callers: ports.callers, largeResponses, blame, refused, unsentMax: options.memory?.unsent };
	const engine = openHttp2(options, shared, { services, audit, messageBytesMax, isReady: readinessOf(worker) });
	const httpPorts = { ...shared, changeArriving: engine.changeArriving };
	const checks = new HealthChecks(worker, ports.migration?.worker);
	const monitoringRoutes = [...healthRoutes(checks), ...(ports.scrape === undefined ? [] : [metricsRoute(ports.scrape)])];
	const guard = (routes: readonly HttpRoute[]) => (account === null ? routes : gateRoutes(account, routes));
	const gateway = openGateway(
		{ enabled: options.gateway ?? true, messageBytesMax },
		{ services, loadOf: (socket) => largeResponses.of(socket) },
		worker,
	);
	const joining = openJoining(httpPorts, context, {
		options: options.optionsOfAll ?? {},
		security: options.joinSecurity ?? null,
		logger: ports.logger,
	});
	const http1 = openHttp1(
		httpPorts,
		guard([versionRoute, ...monitoringRoutes, ...ports.routes, joining.route, ...gateway.routes]),
		gateway.handleUpgrade,
	);
	const metrics = openHttp1({ ...httpPorts, origins: new OriginRules(accessOfMetrics(options.access), hostname()) }, guard(monitoringRoutes), null);
	const groups = listenerGroupsOf(options, { engine, http1, metrics, gate });
	const servers = [engine, http1, metrics, joining.server];
	const sniffers: ProtocolSniffer[] = [];
	const listeners: ClientListener[] = [];
	const stopAccepting = (): void => {
		for (const listener of listeners) {
			listener.stopAccepting();
		}
		for (const sniffer of sniffers) {
			sniffer.close();
		}
		for (const server of servers) {
			server.stopAccepting();
		}
	};
	const stopSampling = watchOverload(
		options.overloadGuard ?? 'off',
		options.memory?.total ?? Number.POSITIVE_INFINITY,
		services.overload,
		() => worker.fullness,
	);
	const close = async (): Promise<void> => {
		stopSampling();
		stopAccepting();
		await Promise.all(servers.map((server) => server.close()));
	};
	try {
		for (const { targets, ...group } of groups) {
			const bounds = { decideMilliseconds: SNIFF_TIMEOUT_MILLISECONDS, undecidedMax: UNDECIDED_MAX };
			const sniffer = new ProtocolSniffer({ ...bounds, silent: (socket) => gate.silent(socket) }, targets);
			sniffers.push(sniffer);
			const listen = { ...group, acceptAnonymous: joining.take, reusePort: options.reusePort, tls: options.tls, logger: ports.logger, gate };
			listeners.push(await ClientListener.open(listen, (socket, tls) => sniffer.accept(socket, tls)));
		}
	} catch (error) {
		await close();
		throw error;
	}
	return {
		urls: listeners.flatMap(({ urls }) => urls),
		served: listeners.flatMap(({ urls }, i) => servedAt(urls, groups[i]?.traffic ?? null)),
		metrics: () => [...serviceMetrics(services), ...checks.metrics(), memberSlots(worker), ...certificateMetrics(options)],
		overload: () => services.overload.state(),
		stopAccepting,
		close,
	};
}

interface Http2Parts {
	readonly services: ReturnType<typeof createServices>;
	readonly audit: Parameters<typeof auditRejectedOrigin>[0];
	readonly messageBytesMax: number;
	readonly isReady: () => boolean;
}

function openHttp2(options: FrontEndOptions, httpPorts: HttpPorts, { services, audit, messageBytesMax, isReady }: Http2Parts): H2RpcEngine {
	const { origins, callers, largeResponses, blame, unsentMax } = httpPorts;
	return new H2RpcEngine(
		{
			messageBytesMax,
			maxConcurrentStreams: options.maxConcurrentStreams,
			readMilliseconds: REQUEST_MILLISECONDS,
			handshakeMilliseconds: SNIFF_TIMEOUT_MILLISECONDS,
			origins,
			refused: (from, path, text) => auditRejectedOrigin(audit, { from, what: path }, text),
			namesByCertificate: options.namesByCertificate === true,
			largeResponses,
			unsentMax,
			unreadBytesMax: options.memory?.unread,
			bufferedBytesMax: options.memory?.arriving,
			blame,
			callers,
			keepAlive: options.keepAlive,
			isReady,
		},
		services,
	);
}

/** A member is ready once it has caught up with the cluster. If there is no leader to catch up with, it serves the data that it has. */
function readinessOf(worker: ApiWorker): () => boolean {
	let isLeaderless = false;
	worker.onLeaderless(() => {
		isLeaderless = true;
	});
	return () => isLeaderless || worker.isServing;
}

/** Sets up the join route. A joining member has no certificate yet, so while a join token is outstanding, this one route requires none. */
function openJoining(httpPorts: HttpPorts, context: ServiceContext, ports: JoinPorts) {
	const route = joinRoute(context, ports);
	const server = openHttp1(httpPorts, [route], null);
	const take = (socket: Socket, decline: () => void): void =>
		context.worker.awaitApplied(() => (hasInvitations(context) && !socket.destroyed ? server.accept(socket) : decline()));
	return { route, server, take };
}

function serviceMetrics({ metered, tenants, overload }: MeteredServices): readonly Metric[] {
	return [...callMetrics(metered), ...outcomeMetrics(metered), ...requestMetrics(metered), ...tenants.metrics(), ...overload.metrics()];
}

function certificateMetrics({ tls, peerTls = null }: FrontEndOptions): readonly Metric[] {
	return expiryMetrics([...expiryOf('client', tls), ...expiryOf('peer', peerTls)]);
}

function servedAt(urls: readonly string[], traffic: string | null): FrontEnd['served'] {
	return traffic === null ? [] : urls.map((url) => ({ traffic, url }));
}

function makeContext(options: FrontEndOptions, { worker, storeSizes, account, clock, migration, loads }: FrontEndPorts): ServiceContext {
	const { maxRequestBytes, maxTxnOps, minLeaseTtlSeconds, quotaBytes } = options;
	const ids = makeHeaderIds(hexToId(options.clusterId), hexToId(options.memberId));
	return {
		worker,
		tables: account?.tables ?? new AuthTableCache(),
		storeSizes,
		migration,
		changeResponseBytes: loads?.changeTotal,
		randomId: () => randomBytes(8).readBigUInt64BE() >> 1n || 1n,
		later: fairQueue.later,
		clock: clock ?? (() => performance.now() / MILLISECONDS_PER_SECOND),
		options: { ids, maxRequestBytes, maxTxnOps, minLeaseTtlSeconds, quotaBytes, resultBytesMax: options.memory?.results },
	};
}

/** Listeners that serve the same traffic, with the flag that configures them and the servers that take over their connections. */
interface ListenerGroup {
	readonly option: string;
	readonly urls: readonly string[];
	/** The kind of client traffic, or null for the metrics listeners. */
	readonly traffic: string | null;
	readonly protocols: readonly string[];
	readonly targets: SnifferTargets;
}

/** Some metrics identify a member only by its slot (its number in the Raft core). This metric maps slots to IDs and names. */
function memberSlots({ reader }: ServicePorts['worker']): Metric {
	const values = reader.read(list).map(({ slot, id, name }) => ({ labels: { slot: String(slot), id, name }, value: 1 }));
	return gauge('quorate_member_slot', 'Always 1. The labels map each slot (Raft member number) to a member ID and name.', values, 'max');
}

function expiryOf(endpoint: 'client' | 'peer', tls: TlsMaterial | null): readonly CertificateExpiry[] {
	return tls === null ? [] : [{ endpoint, notAfter: tls.current().notAfter }];
}

interface GroupServers {
	readonly engine: H2RpcEngine;
	readonly http1: ClientHttp1;
	/** Serves only metrics and health checks. */
	readonly metrics: ClientHttp1;
	readonly gate: ConnectionGate;
}

function listenerGroupsOf(
	{ listenUrls, listenHttpUrls, listenMetricsUrls }: FrontEndOptions,
	{ engine, http1, metrics, gate }: GroupServers,
): readonly ListenerGroup[] {
	const refuse = (socket: Socket): void => {
		socket.destroy();
	};
	const grpc = (socket: Socket): void => engine.accept(socket);
	/** As in etcd, HTTP/2 without TLS carries only gRPC. */
	const http2 = (server: ClientHttp1, isHttpOnly: boolean, plaintext: (socket: Socket) => void) => (socket: Socket) => {
		// Each stream counts as one connection toward the connection limits, because over HTTP/1.1 it would need its own connection.
		const accept = (stream: Socket): void => {
			if (gate.admit(stream)) {
				server.accept(stream);
			}
		};
		if (secureSocketOf(socket) === null) {
			plaintext(socket);
		} else {
			engine.accept(socket, new HttpStreams(socket, accept, isHttpOnly));
		}
	};
	const httpOnly = (server: ClientHttp1): SnifferTargets => ({ http1: (socket) => server.accept(socket), http2: http2(server, true, refuse) });
	const hasHttpUrls = listenHttpUrls.length > 0;
	const first = hasHttpUrls
		? { protocols: ['h2'], targets: { http1: refuse, http2: grpc } }
		: { protocols: ALPN_PROTOCOLS, targets: { ...httpOnly(http1), http2: http2(http1, false, grpc) } };
	return [
		{ option: '--listen-client-urls', urls: listenUrls, traffic: hasHttpUrls ? 'grpc' : 'grpc+http', ...first },
		{ option: '--listen-client-http-urls', urls: listenHttpUrls, traffic: 'http', protocols: ALPN_PROTOCOLS, targets: httpOnly(http1) },
		{ option: '--listen-metrics-urls', urls: listenMetricsUrls, traffic: null, protocols: ALPN_PROTOCOLS, targets: httpOnly(metrics) },
	];
}

interface HttpPorts extends Pick<Http1Options, 'changeArriving'> {
	readonly origins: OriginRules;
	readonly callers: Callers | undefined;
	readonly largeResponses: LargeResponses;
	readonly blame: (socket: Socket) => void;
	readonly refused: OnRefused;
	readonly unsentMax: number | undefined;
}

function openHttp1({ origins, callers, refused, ...limits }: HttpPorts, routes: readonly HttpRoute[], take: UpgradeHandler | null): ClientHttp1 {
	const takeUpgrade = take === null ? null : guardUpgrades(origins, take, refused);
	const handle = guardOrigins(origins, createHttpHandler(routes), refused);
	return new ClientHttp1({ ...HTTP1_LIMITS, ...limits, handleUpgrade: takeUpgrade }, (request, response) => {
		callers?.add(addressOf(request.socket), 1);
		handle(request, response);
	});
}

/** As in etcd, --host-whitelist does not apply to metrics URLs, since Prometheus scrapes by IP address. The cross-origin rules still apply. */
function accessOfMetrics({ hosts, ownHosts, origins }: AccessSettings): AccessSettings {
	return { hosts: hosts.includes(ANY) ? [ANY] : [], ownHosts: [...hosts, ...ownHosts], origins };
}

function refusalReporter(logger: Logger, audit: Audit | null, connections: RefusedConnections): OnRefused {
	const refusals = new RefusalLog(logger, 'client');
	return (request, reason) => {
		const { method = 'GET', url = '/', socket } = request;
		refusals.log({ remote: addressOf(socket), serverName: '', reason });
		auditRejectedOrigin(audit, { from: addressOf(socket), what: `${method} ${pathOf(url)}` }, reason);
		return connections.add(socket);
	};
}

function makeGate({ connectionsMax, addressConnectionsMax }: FrontEndOptions, { logger, workers }: FrontEndPorts): ConnectionGate {
	const affordable = affordableConnections(connectionsMax, 1);
	if (affordable < connectionsMax) {
		const fields = { 'lane-connections-max': connectionsMax, connections: affordable };
		logger.log('warn', 'client connection limit reduced to fit the open file limit of the process', fields);
	}
	// Scale the per-address limit as well, so that one address still cannot use up all connections.
	const share = affordable < connectionsMax ? Math.ceil((affordable * addressConnectionsMax) / connectionsMax) : addressConnectionsMax;
	return new ConnectionGate(
		{ endpoint: 'client', connectionsMax: affordable, addressConnectionsMax: share, counts: workers?.counts('connections') },
		logger,
	);
}
