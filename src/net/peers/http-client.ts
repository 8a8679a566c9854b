/**
 * The HTTP client for the peer port. Except in ConnectionPool, each request uses its own undici Client, because
 * the caller takes ownership of the socket after an HTTP upgrade.
 */
import type { Socket } from 'node:net';
import type { Duplex, Readable } from 'node:stream';
import { LEASE_BATCHES_MAX } from '../../base/limits.ts';
import { splitUrl } from '../../config/urls.ts';
import { UPGRADE_REFUSED, UPGRADE_REMEDY } from '../../protocol/upgrade-refusal.ts';
import { type buildConnector, Client, type Dispatcher, makeConnector, Pool } from '../http1/client.ts';
import { lookupPeer } from '../lookups.ts';
import { lowerMinimumRto } from '../tcp-options.ts';
import { dialOptions, type TlsMaterial } from '../tls/tls-material.ts';

/** TLS configuration for https URLs. Null selects Node's defaults. */
export type PeerTls = TlsMaterial | null;

export interface PeerRequest {
	/** An http, https or unix URL. As in etcd, the path of an http or https URL is ignored. */
	readonly url: string;
	readonly path: string;
	readonly headers: Readonly<Record<string, string>>;
	/** Headers, with lowercase names, that an upgrade response must have. They confirm that the right member was reached. */
	readonly expected: Readonly<Record<string, string>>;
	readonly tls: PeerTls;
	readonly timeoutMilliseconds: number;
	/** If present, supplies the connection, and `url` is not dialed. */
	readonly takeSocket?: () => Promise<Duplex | null>;
}

/** `status` is null if there was no response. `reason` is the first line of the response body, or the error message. */
export interface PeerRefusal {
	readonly ok: false;
	readonly status: number | null;
	readonly reason: string;
}
/** `headers` are those of the response. */
export type UpgradeRefusal = PeerRefusal & { readonly headers?: Readonly<Record<string, unknown>> };
export type UpgradeResult = { readonly ok: true; readonly socket: Duplex; readonly headers: Readonly<Record<string, unknown>> } | UpgradeRefusal;

interface Endpoint {
	readonly origin: string;
	readonly socketPath: string | null;
	/** Replaces the origin's host. undici uses Node's URL parser, which takes a name such as `etcd.2` for an invalid IPv4 address. */
	readonly target: { readonly hostname: string; readonly host: string } | null;
}

/** From this status on, a proxy reports that it cannot reach the member. */
const BAD_GATEWAY = 502;
/** Long enough for a refusal that names two restored states. */
const REASON_CHARACTERS_MAX = 600;
const RESPONSE_BYTES_MAX = 256 * 1024;
/** ConnectionPool's limits on the number of pools, which is enough for 16 peer URLs with four timeouts each, and on the connections per pool. */
const POOLS_MAX = 64;
const POOLED_CONNECTIONS = 2 * LEASE_BATCHES_MAX;
/** Try a host's next address after this fraction of the connect timeout. Node's default of 250 ms can be shorter than an intercontinental RTT. */
const ADDRESS_SHARE = 1 / 3;

/**
 * Opens a connection and performs an HTTP upgrade. `done` is called once, and never synchronously. The socket already has an error listener. Returns
 * a function that cancels the attempt, in which case `done` is not called.
 */
export function dialUpgrade(request: PeerRequest, protocol: string, done: (result: UpgradeResult) => void): () => void {
	const client = openClient(request);
	let isCancelled = false;
	let result: UpgradeResult | null = null;
	const finish = (first: UpgradeResult): void => {
		if (result !== null) {
			return;
		}
		result = first;
		queueMicrotask(() => {
			// An upgraded socket is detached from the client, so this does not close it.
			client.destroy().catch(() => {});
			if (!isCancelled) {
				done(first);
			} else if (first.ok) {
				first.socket.destroy();
			}
		});
	};
	let status: number | null = null;
	let responseHeaders: Readonly<Record<string, unknown>> = {};
	let response = '';
	let isUpgradeRefused = false;
	const explain = (): string =>
		isUpgradeRefused ? `${firstLine(response).trim()} (${UPGRADE_REFUSED}: ${UPGRADE_REMEDY})`.trim() : firstLine(response);
	const options = { path: request.path, method: 'GET' as const, headers: headersOf(request), upgrade: protocol };
	client.dispatch(options, {
		onRequestStart() {},
		onRequestUpgrade(_controller, code, headers, socket) {
			socket.on('error', () => {});
			const wrong = Object.entries(request.expected).find(([name, value]) => headers[name] !== value);
			if (code === 101 && wrong === undefined) {
				lowerMinimumRto(socket);
				finish({ ok: true, socket, headers });
			} else {
				socket.destroy();
				finish({ ok: false, status: code, reason: `response from an unexpected peer: ${wrong?.[0]} is ${headers[wrong?.[0] ?? '']}` });
			}
		},
		onResponseStart(_controller, code, headers) {
			status = code;
			responseHeaders = headers;
			// A member sets this header whenever it refuses an upgrade. If a proxy has removed the upgrade, the member responds with a plain 404.
			isUpgradeRefused = headers['x-server-version'] === undefined && code < BAD_GATEWAY;
		},
		onResponseData(_controller, chunk) {
			response = (response + chunk.toString('latin1')).slice(0, REASON_CHARACTERS_MAX);
		},
		onResponseEnd() {
			finish({ ok: false, status, reason: explain(), headers: responseHeaders });
		},
		onResponseError(_controller, error) {
			finish({ ok: false, status, reason: status === null ? describe(error) : explain() });
		},
	});
	return () => {
		isCancelled = true;
		client.destroy().catch(() => {});
	};
}

/** POSTs a streamed body of known length. Returns null if the status is 200. A large chunk is fully written before the next is requested. */
export async function postStream(request: PeerRequest, body: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<PeerRefusal | null> {
	const client = openClient(request);
	// undici accepts an async iterable, although its typings do not. A Readable would read ahead.
	const response = await exchange(client, request, 'POST', body as Readable, signal).catch(noResponse);
	client.destroy().catch(() => {});
	return response.ok ? null : response;
}

export type PeerResponse = { readonly ok: true; readonly body: string; readonly headers: Readonly<Record<string, unknown>> } | PeerRefusal;

/** Sends a request and reads its response, which must be short. `ok` means status 200. The caller must check the `expected` headers itself. */
export async function fetchText(request: PeerRequest, method: 'GET' | 'POST' = 'GET', body = ''): Promise<PeerResponse> {
	let client: Client | null = null;
	try {
		client = openClient(request);
		return await exchange(client, request, method, body);
	} catch (error) {
		return noResponse(error);
	} finally {
		client?.destroy().catch(() => {});
	}
}

/**
 * Keep-alive connections for frequent short requests. A new connection per request would exhaust the ephemeral ports of a busy member. Only
 * idempotent requests may use the pool, because the peer may close an idle connection just as a request is sent on it.
 */
export class ConnectionPool {
	readonly #pools = new Map<string, Pool>();

	async post(request: PeerRequest, body: string): Promise<PeerResponse> {
		try {
			return await exchange(this.#pool(request), request, 'POST', body);
		} catch (error) {
			return noResponse(error);
		}
	}

	close(): void {
		for (const pool of this.#pools.values()) {
			pool.destroy().catch(() => {});
		}
		this.#pools.clear();
	}

	/** A pool's timeouts, including the one for connecting, are fixed when it is created. Each timeout therefore needs its own pool. */
	#pool(request: PeerRequest): Pool {
		const { origin } = endpointOf(request.url);
		return this.#pools.getOrInsertComputed(`${request.timeoutMilliseconds} ${request.url}`, () => {
			if (this.#pools.size >= POOLS_MAX) {
				this.close();
			}
			return new Pool(origin, { ...clientOptions(request), connections: POOLED_CONNECTIONS });
		});
	}
}

async function exchange(
	client: Dispatcher,
	request: PeerRequest,
	method: 'GET' | 'POST',
	body: string | Readable,
	signal = AbortSignal.timeout(request.timeoutMilliseconds),
): Promise<PeerResponse> {
	const response = await client.request({ path: request.path, method, headers: headersOf(request), body, signal });
	const text = await response.body.text();
	return response.statusCode === 200
		? { ok: true, body: text, headers: response.headers }
		: { ok: false, status: response.statusCode, reason: firstLine(text) };
}

function noResponse(error: unknown): PeerRefusal {
	return { ok: false, status: null, reason: describe(error) };
}

function openClient(request: PeerRequest): Client {
	return new Client(endpointOf(request.url).origin, clientOptions(request));
}

function clientOptions({ url, tls, timeoutMilliseconds, takeSocket }: PeerRequest) {
	const endpoint = endpointOf(url);
	const isPlaintext = endpoint.socketPath === null && !url.startsWith('https:');
	return {
		connect: takeSocket === undefined ? connector(isPlaintext ? null : tls, endpoint, timeoutMilliseconds) : connectorFrom(takeSocket),
		allowH2: false,
		pipelining: 1,
		connectTimeout: timeoutMilliseconds,
		headersTimeout: timeoutMilliseconds,
		bodyTimeout: timeoutMilliseconds,
		maxResponseSize: RESPONSE_BYTES_MAX,
	} as const;
}

/** Returns a connector that rereads the TLS options for each connection, because the certificates may have been rotated. */
function connector(tls: PeerTls, { socketPath, target }: Endpoint, timeout: number): buildConnector.connector {
	return (options, done) => {
		const path = socketPath === null ? {} : { socketPath };
		const serials: string[] = [];
		const secure = tls === null ? { anchors: null } : dialOptions(tls, (chain) => serials.push(...chain));
		const addresses = { lookup: lookupPeer, autoSelectFamily: true, autoSelectFamilyAttemptTimeout: Math.ceil(ADDRESS_SHARE * timeout) };
		makeConnector({ timeout, ...addresses, ...path, ...secure })({ ...options, ...target }, (...result) => {
			const [, socket] = result;
			if (socket) {
				tls?.closeWhenRevoked(socket, serials);
			}
			done(...result);
		});
	};
}

function connectorFrom(takeSocket: () => Promise<Duplex | null>): buildConnector.connector {
	return (_options, done) => {
		void takeSocket().then((socket) =>
			socket === null ? done(new Error('the peer opened no reverse connection'), null) : done(null, socket as Socket),
		);
	};
}

function endpointOf(url: string): Endpoint {
	const unix = /^unix(s?):\/\/(.+)$/.exec(url);
	if (unix !== null) {
		return { origin: `http${unix[1]}://localhost`, socketPath: unix[2] ?? '', target: null };
	}
	const parts = URL.canParse(url) ? null : splitUrl(url);
	if (parts === null) {
		return { origin: new URL(url).origin, socketPath: null, target: null };
	}
	const { scheme, host, port } = parts;
	return { origin: `${scheme}://placeholder.invalid:${port}`, socketPath: null, target: { hostname: host, host: `${host}:${port}` } };
}

function headersOf({ url, headers }: PeerRequest): Record<string, string> {
	const { target } = endpointOf(url);
	return target === null ? { ...headers } : { ...headers, host: target.host };
}

function firstLine(text: string): string {
	return (text.split('\n', 1)[0] ?? '').slice(0, REASON_CHARACTERS_MAX);
}

/** Returns a one-line description of the error. Uses the error code if the message is empty, as it is when all of a host's addresses fail. */
function describe(error: unknown): string {
	if (!(error instanceof Error)) {
		return String(error);
	}
	const code = 'code' in error && typeof error.code === 'string' ? error.code : error.name;
	return firstLine(error.message === '' ? code : error.message);
}
