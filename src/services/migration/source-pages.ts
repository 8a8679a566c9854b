/** Fetches pages from the source's members over HTTP/1.1. Connections are reused, because a TLS handshake costs etcd more than most pages. */
import type { ConnectionOptions } from 'node:tls';
import { HttpClient, type HttpOptions, type Page, readPage } from '../../net/http1/client.ts';

const PAGE_BYTES_MAX = 16 * 2 ** 20;

export class SourcePages {
	readonly #options: HttpOptions;
	/** By URL, so that a slow page does not delay another page of the same member. */
	readonly #clients = new Map<string, HttpClient>();
	#isClosed = false;

	constructor(tls: ConnectionOptions, timeoutMs: number) {
		this.#options = { tls, timeoutMs };
	}

	/** Returns null if the member does not serve HTTP, or does not respond. */
	async fetch(url: URL): Promise<Page | null> {
		if (this.#isClosed) {
			return null;
		}
		const reused = this.#clients.get(url.href);
		const client = reused ?? new HttpClient(url, this.#options);
		this.#clients.set(url.href, client);
		try {
			const response = await client.send({ signal: AbortSignal.timeout(this.#options.timeoutMs) });
			return await readPage(response, { bytesMax: PAGE_BYTES_MAX, truncates: true });
		} catch {
			client.close();
			if (this.#clients.get(url.href) === client) {
				this.#clients.delete(url.href);
			}
			// An idle connection can break while the member is healthy. Retry on a new one, because the caller skips its check if it gets no page.
			return reused === undefined ? null : this.fetch(url);
		}
	}

	close(): void {
		this.#isClosed = true;
		for (const client of this.#clients.values()) {
			client.close();
		}
	}
}
