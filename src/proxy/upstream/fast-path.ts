/** Maintains a fast-path connection (fast-link.ts) to a reachable member. Whenever the connection closes, the next endpoint is tried. */
import type { ConnectionOptions } from 'node:tls';
import { backoffMs } from '../../base/duration.ts';
import type { RpcPeer } from '../../protocol/interfaces/rpc-engine.ts';
import { type Cancelable, FastLink, type UpstreamResponse } from './fast-link.ts';
import { HeaderBlocks } from './header-blocks.ts';

const BACKOFF = { firstMs: 50, maxMs: 2_000 };

export class FastPath {
	readonly #endpoints: readonly URL[];
	readonly #tls: ConnectionOptions | null;
	#at = 0;
	#link: FastLink | null = null;
	#heads: HeaderBlocks | null = null;
	#retryAt = 0;
	#retries = 0;
	#isClosed = false;

	/** Unix socket endpoints do not use the fast path. */
	constructor(endpoints: readonly string[], tls: ConnectionOptions | null) {
		this.#endpoints = endpoints.filter((each) => /^https?:/.test(each)).map((each) => new URL(each));
		this.#tls = tls;
		this.#open();
	}

	/** Returns null if the call must use the regular channel. If `cancelable` is canceled, so is the call. */
	tryUnary(path: string, request: Uint8Array, caller: RpcPeer, cancelable: Cancelable | null, mayRelay: boolean): Promise<UpstreamResponse> | null {
		if (this.#link === null || this.#heads === null) {
			this.#open();
			return null;
		}
		const response = this.#link.tryUnary(this.#heads.of(path, caller), request, cancelable, mayRelay);
		this.#retries = response === null ? this.#retries : 0;
		return response;
	}

	/** Abandons the current member after an error, so that later calls go to another member. */
	failOver(): void {
		this.#link?.retire();
	}

	close(): void {
		this.#isClosed = true;
		this.#link?.close();
	}

	/** Connects to the current endpoint, unless the backoff after the previous connection is still running. */
	#open(): void {
		const endpoint = this.#endpoints[this.#at % this.#endpoints.length];
		if (endpoint === undefined || performance.now() < this.#retryAt || this.#isClosed) {
			return;
		}
		this.#heads = new HeaderBlocks(endpoint);
		this.#link = new FastLink(endpoint, this.#tls, () => {
			this.#link = null;
			this.#at += 1;
			this.#retryAt = performance.now() + backoffMs(this.#retries++, BACKOFF);
		});
	}
}
