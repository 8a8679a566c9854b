/** Fetches pages from the source's members over HTTP/1.1. Connections are reused, because a TLS handshake costs etcd more than most pages. */
import { type ClientRequest, get as getHttp, Agent as HttpAgent, type IncomingMessage } from 'node:http';
import { get as getHttps, Agent as HttpsAgent } from 'node:https';
import type { ConnectionOptions } from 'node:tls';
import { withSystemCas } from '../../net/trust/system-cas.ts';

export interface Page {
	readonly status: number;
	readonly text: string;
}

const PAGE_BYTES_MAX = 16 * 2 ** 20;

export class SourcePages {
	readonly #tls: ConnectionOptions;
	readonly #timeoutMs: number;
	readonly #http = new HttpAgent({ keepAlive: true });
	readonly #https = new HttpsAgent({ keepAlive: true });
	#isClosed = false;

	constructor(tls: ConnectionOptions, timeoutMs: number) {
		this.#tls = tls;
		this.#timeoutMs = timeoutMs;
	}

	/** Returns null if the member does not serve HTTP, or does not respond. */
	fetch(url: URL): Promise<Page | null> {
		return this.#attempt(url, url.protocol === 'https:' ? this.#https : this.#http);
	}

	close(): void {
		this.#isClosed = true;
		this.#http.destroy();
		this.#https.destroy();
	}

	/** With `agent` false, the request has a new connection. */
	async #attempt(url: URL, agent: HttpAgent | false): Promise<Page | null> {
		if (this.#isClosed) {
			return null;
		}
		const options = { agent, signal: AbortSignal.timeout(this.#timeoutMs) };
		let request: ClientRequest | undefined;
		try {
			const response = await new Promise<IncomingMessage>((resolve, reject) => {
				request = url.protocol === 'https:' ? getHttps(url, { ...withSystemCas(this.#tls), ...options }, resolve) : getHttp(url, options, resolve);
				request.on('error', reject);
			});
			let text = '';
			for await (const part of response.setEncoding('utf8')) {
				text += part;
				if (text.length > PAGE_BYTES_MAX) {
					break;
				}
			}
			return { status: response.statusCode ?? 0, text };
		} catch {
			// A missing page blocks no cutover, so a broken old connection must not pass for a member that is down.
			return request?.reusedSocket === true ? this.#attempt(url, false) : null;
		}
	}
}
