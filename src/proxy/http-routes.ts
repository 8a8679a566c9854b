/** The proxy's HTTP routes, which use etcd's paths. /metrics and /health describe the cluster. The routes under /proxy describe the proxy. */
import type { IncomingMessage } from 'node:http';
import type { ConnectionOptions } from 'node:tls';
import { counter, gauge, type Metric } from '../base/metric.ts';
import { formatMetricsPage } from '../base/metric-page.ts';
import { reasonOf } from '../base/reason.ts';
import { QUORATE_VERSION } from '../base/version.ts';
import type { Channel } from '../clients/library/channel.ts';
import { GRPC, RpcError } from '../clients/library/rpc-error.ts';
import { type Page, readPage, sendRequest } from '../net/http1/client.ts';
import { etcdserverpb } from '../protocol/etcdpb/generated/messages.js';
import { metricsRoute } from '../server/http/metrics-route.ts';
import { type HttpRoute, sendText } from '../server/http/router.ts';

export interface HttpRoutesPorts {
	readonly channel: Channel;
	readonly tls: ConnectionOptions | null;
	readonly isWatching: () => boolean;
	readonly metrics: () => readonly Metric[];
}

const HEALTH_MILLISECONDS = 1_000;
const PAGE_MILLISECONDS = 5_000;
const PAGE_BYTES_MAX = 16 * 2 ** 20;
const NOT_FOUND = 404;
const UNAVAILABLE = 503;
const BAD_GATEWAY = 502;
const MICROSECONDS = 1_000_000;

export function proxyRoutes(ports: HttpRoutesPorts): readonly HttpRoute[] {
	const health = (path: string, isHealthy: () => boolean): HttpRoute => ({
		path,
		handle: (request, response) => {
			request.resume();
			void checkHealth(ports.channel).then((reason) => {
				const why = reason === '' && !isHealthy() ? 'WATCH: not connected to the cluster' : reason;
				sendText(response, why === '' ? 200 : UNAVAILABLE, JSON.stringify({ health: String(why === ''), reason: why }));
			});
		},
	});
	const own = metricsRoute(async () => formatMetricsPage([[...processMetrics(), ...ports.metrics()]]));
	return [
		health('/health', () => true),
		health('/proxy/health', ports.isWatching),
		{ ...own, path: '/proxy/metrics' },
		{
			path: '/metrics',
			handle: (request, response) => {
				request.resume();
				fetchFromMember(ports, request, '/metrics').then(
					(page) => sendText(response, page.status, page.text),
					(error: unknown) => sendText(response, BAD_GATEWAY, `failed to fetch metrics from any member: ${reasonOf(error)}\n`),
				);
			},
		},
		...['/backups', '/backups/'].map((path) => ({ path, handle: backupStatus(ports) })),
	];
}

/** Forwards only the backup status. Downloads are refused, because a backup exposes keys outside --namespace and is too large to buffer. */
function backupStatus(ports: HttpRoutesPorts): HttpRoute['handle'] {
	return (request, response) => {
		request.resume();
		if (request.method !== 'GET' || request.url !== '/backups') {
			sendText(response, NOT_FOUND, 'this is a gRPC proxy, which forwards only `backup status`: set --endpoints to the URL of a member\n');
			return;
		}
		fetchFromMember(ports, request, '/backups').then(
			(page) => sendText(response, page.status, page.text),
			(error: unknown) => sendText(response, BAD_GATEWAY, `failed to fetch the backup status from any member: ${reasonOf(error)}\n`),
		);
	};
}

/** Returns the reason for a failure, or an empty string if the cluster is healthy. An authentication error counts as healthy. */
async function checkHealth(channel: Channel): Promise<string> {
	try {
		const request = etcdserverpb.RangeRequest.encode({ key: Buffer.from('a') } as never).finish();
		await channel.unary('/etcdserverpb.KV/Range', request, { timeoutMs: HEALTH_MILLISECONDS });
		return '';
	} catch (error) {
		const isAuthError = error instanceof RpcError && (error.code === GRPC.permissionDenied || error.message === 'etcdserver: user name is empty');
		return isAuthError ? '' : `GET ERROR:${reasonOf(error)}`;
	}
}

/** Fetches `path` from the first member that responds, forwarding the caller's credentials. */
async function fetchFromMember({ channel, tls }: HttpRoutesPorts, { headers: { authorization } }: IncomingMessage, path: string): Promise<Page> {
	const request = { tls: tls ?? {}, headers: authorization === undefined ? {} : { authorization }, timeoutMs: PAGE_MILLISECONDS };
	let failure: unknown = new Error('no endpoint has an HTTP address');
	for (const endpoint of channel.endpoints.filter((each) => each.startsWith('http'))) {
		try {
			return await readPage(await sendRequest(new URL(path, endpoint), request), { bytesMax: PAGE_BYTES_MAX });
		} catch (error) {
			failure = error;
		}
	}
	throw failure;
}

function processMetrics(): readonly Metric[] {
	const { user, system } = process.cpuUsage();
	return [
		gauge('process_resident_memory_bytes', 'Resident memory size in bytes.', process.memoryUsage.rss()),
		counter('process_cpu_seconds_total', 'Total user and system CPU time spent in seconds.', (user + system) / MICROSECONDS),
		gauge('quorate_version', 'Always 1. The labels give the versions of quorate and Node.', [
			{ labels: { version: QUORATE_VERSION, node: process.version }, value: 1 },
		]),
	];
}
