/**
 * The HTTP/1.1 client, and the only file that imports undici. The peer port needs
 * upgrades, Unix sockets and rotating certificates, so peers/http-client.ts uses undici's classes directly.
 */
import type { Readable } from 'node:stream';
import type { ConnectionOptions, TLSSocket } from 'node:tls';
import { Agent, buildConnector, type Dispatcher, interceptors, Pool, ProxyAgent } from 'undici';
import { enableKeepAlive } from '../tcp-options.ts';
import type { TrustAnchors } from '../trust/anchors.ts';
import { anchorsOf, useAnchors, withDialDefaults } from '../trust/dial.ts';

export { type buildConnector, Client, type Dispatcher, Pool } from 'undici';

export interface HttpOptions {
	/** The longest wait for the connection, for the headers, and for each part of the body. undici's timers can fire up to a second late. */
	readonly timeoutMs: number;
	/** For https URLs. Without `ca`, the system's CAs are trusted. */
	readonly tls?: ConnectionOptions;
	/** The URL of an HTTP proxy, or empty. */
	readonly proxy?: string;
	/** By default, a redirect is returned like any other response. */
	readonly redirectsMax?: number;
}

export type HttpRequest = Partial<Pick<Dispatcher.RequestOptions, 'method' | 'body' | 'signal'>> & { readonly headers?: Record<string, string> };

export interface HttpResponse {
	readonly status: number;
	readonly headers: Dispatcher.ResponseData['headers'];
	/** The caller must read it to the end, or destroy it. */
	readonly body: Readable;
}

export interface Page {
	readonly status: number;
	readonly text: string;
}

export interface SizeLimit {
	readonly bytesMax: number;
	/** If true, a longer body is truncated. By default, it is an error. */
	readonly truncates?: boolean;
}

/** undici's default of 4 s is shorter than the interval of most polls. */
const KEEP_ALIVE_MILLISECONDS = 600_000;

/** Sends requests to one URL, one at a time, over a keep-alive connection. It reconnects when necessary, but never repeats a request. */
export class HttpClient {
	readonly #url: URL;
	readonly #timeoutMs: number;
	readonly #dispatcher: Dispatcher;

	constructor(url: URL, { timeoutMs, tls = {}, proxy = '', redirectsMax = 0 }: HttpOptions) {
		if (!/^https?:$/.test(url.protocol)) {
			throw new Error(`Protocol "${url.protocol}" not supported. Expected "http:"`);
		}
		const connect = (url.protocol === 'https:' ? withDialDefaults(tls) : {}) as NonNullable<ProxyAgent.Options['requestTls']>;
		const options = { allowH2: false, connections: 1, connectTimeout: timeoutMs, keepAliveTimeout: KEEP_ALIVE_MILLISECONDS };
		const direct = makeConnector({ ...connect, timeout: timeoutMs, anchors: url.protocol === 'https:' ? anchorsOf(tls) : null });
		// Like curl, send http requests to the proxy without a CONNECT tunnel. https requests are always tunneled.
		const agent = proxy === '' ? new Agent({ ...options, connect: direct }) : makeProxyAgent({ uri: proxy, proxyTunnel: false, requestTls: connect });
		this.#url = url;
		this.#timeoutMs = timeoutMs;
		this.#dispatcher = redirectsMax === 0 ? agent : agent.compose(interceptors.redirect({ maxRedirections: redirectsMax }));
	}

	/** Resolves for any status code. */
	async send({ method = 'GET', headers = {}, body = null, signal = null }: HttpRequest = {}): Promise<HttpResponse> {
		const { origin, pathname, search, username, password } = this.#url;
		const user = username === '' ? {} : { authorization: `Basic ${Buffer.from(decodeURIComponent(`${username}:${password}`)).toString('base64')}` };
		const request = { origin, path: pathname + search, method, headers: { ...user, ...headers }, body, signal };
		try {
			const response = await this.#dispatcher.request({ ...request, headersTimeout: this.#timeoutMs, bodyTimeout: this.#timeoutMs });
			// Destroying an unfinished body emits an error, which would be uncaught without a listener.
			return { status: response.statusCode, headers: response.headers, body: response.body.on('error', () => {}) };
		} catch (error) {
			const { code = '' } = error as NodeJS.ErrnoException;
			if (/^UND_ERR_\w+_TIMEOUT$/.test(code)) {
				throw new Error(`no response within ${this.#timeoutMs} ms`);
			}
			// A port that serves only gRPC closes the connection, or with TLS rejects the protocol in the handshake.
			throw code === 'UND_ERR_SOCKET' || code === 'ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL' ? new Error('socket hang up') : error;
		}
	}

	close(): void {
		this.#dispatcher.destroy().catch(() => {});
	}
}

/** Returns undici's connector, extended by the verification against `anchors`. It resumes no TLS sessions, because they carry no chain to verify. */
export function makeConnector({
	anchors,
	...options
}: buildConnector.BuildOptions & { readonly anchors: TrustAnchors | null }): buildConnector.connector {
	const connect = buildConnector({ ...options, allowH2: false, maxCachedSessions: 0, keepAlive: false });
	return (target, done) => {
		// The connector returns its socket, although its declared type does not.
		const socket = connect(target, done) as unknown as TLSSocket;
		socket.once('connect', () => enableKeepAlive(socket));
		if (target.protocol === 'https:') {
			useAnchors(socket, anchors, target.servername || (options as ConnectionOptions).servername || target.hostname);
		}
		return socket;
	};
}

/**
 * undici passes the proxy's host as the TLS server name, which Node refuses if it is an IP address. Without a given name, undici's connector takes the
 * host only if that is a name.
 */
function makeProxyAgent(options: ProxyAgent.Options): ProxyAgent {
	const factory = (origin: string | URL, poolOptions: object): Pool => {
		const { connect } = poolOptions as { readonly connect: buildConnector.connector };
		return new Pool(origin, { ...poolOptions, connect: (target, done) => connect({ ...target, servername: '' }, done) });
	};
	return new ProxyAgent({ ...options, factory, clientFactory: factory });
}

/** Sends one request on a new connection, which is closed together with the response's body. */
export async function sendRequest(url: URL, request: HttpOptions & HttpRequest): Promise<HttpResponse> {
	const client = new HttpClient(url, request);
	try {
		const response = await client.send(request);
		response.body.once('close', () => client.close());
		return response;
	} catch (error) {
		client.close();
		throw error;
	}
}

/**
 * Returns the options that make Node's `fetch` use HTTP/1.1, and the proxy if there is one. Over HTTP/2, it takes a body that was cut off without an
 * error code for complete. Requests that share these options also share their connections.
 */
export function fetchOptions(proxy: URL | null): RequestInit {
	const dispatcher = proxy === null ? new Agent({ allowH2: false }) : makeProxyAgent({ uri: proxy.href, allowH2: false });
	return { dispatcher } as unknown as RequestInit;
}

export async function readPage({ status, body }: HttpResponse, limit: SizeLimit): Promise<Page> {
	return { status, text: (await readBounded(body, limit)).toString() };
}

/** Closes the stream as soon as it exceeds the limit. */
export async function readBounded(stream: AsyncIterable<Uint8Array>, { bytesMax, truncates = false }: SizeLimit): Promise<Buffer> {
	const chunks: Uint8Array[] = [];
	let bytes = 0;
	for await (const chunk of stream) {
		chunks.push(chunk);
		bytes += chunk.length;
		if (bytes > bytesMax) {
			if (truncates) {
				return Buffer.concat(chunks, bytesMax);
			}
			throw new Error(`the response exceeds ${bytesMax} bytes`);
		}
	}
	return Buffer.concat(chunks);
}
