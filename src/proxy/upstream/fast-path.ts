/**
 * Maintains a fast-path connection (fast-link.ts) to a reachable member. Whenever the connection closes, the next endpoint is tried.
 *
 * A member caps the memory of each connection. Lists that wait for a slow client would use up the cap of the shared connection, so they get a
 * *dedicated* connection, one for each client connection.
 */
import type { ConnectionOptions } from 'node:tls';
import { backoffMs } from '../../base/duration.ts';
import type { RpcPeer } from '../../protocol/interfaces/rpc-engine.ts';
import { type Cancelable, FastLink, type UpstreamResponse } from './fast-link.ts';
import { HeaderBlocks } from './header-blocks.ts';
import type { RangeMemory } from './range-memory.ts';

interface DedicatedLink {
	readonly link: FastLink;
	readonly heads: HeaderBlocks;
	/** The client's calls that keep the connection open. */
	calls: number;
}

const BACKOFF = { firstMs: 50, maxMs: 2_000 };

export class FastPath {
	readonly #endpoints: readonly URL[];
	readonly #tls: ConnectionOptions | null;
	/** Keyed by the client's connection. Each has a call with a reservation, so the output pool bounds their number. */
	readonly #dedicated = new Map<object, DedicatedLink>();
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
	tryUnary(
		path: string,
		request: Uint8Array,
		caller: RpcPeer,
		cancelable: Cancelable | null,
		memory: RangeMemory | null,
	): Promise<UpstreamResponse> | null {
		const dedicated = memory?.isPaced === true ? this.#dedicated.get(caller.connection) : undefined;
		const paced = dedicated?.link.tryUnary(dedicated.heads.of(path, caller), request, cancelable, memory) ?? null;
		if (paced !== null) {
			return paced;
		}
		if (this.#link === null || this.#heads === null) {
			this.#open();
			return null;
		}
		const response = this.#link.tryUnary(this.#heads.of(path, caller), request, cancelable, memory);
		this.#retries = response === null ? this.#retries : 0;
		return response;
	}

	/** Opens the client's dedicated connection, and keeps it until `released` resolves. If it cannot connect, the shared connection is used. */
	async dedicate({ connection }: RpcPeer, released: Promise<void>): Promise<void> {
		const endpoint = this.#endpoints[this.#at % this.#endpoints.length];
		if (endpoint === undefined || this.#isClosed) {
			return;
		}
		const dedicated = this.#dedicated.getOrInsertComputed(connection, () => ({
			link: new FastLink(endpoint, this.#tls, () => this.#dedicated.delete(connection)),
			heads: new HeaderBlocks(endpoint),
			calls: 0,
		}));
		dedicated.calls += 1;
		void released.then(() => {
			dedicated.calls -= 1;
			if (dedicated.calls === 0) {
				dedicated.link.retire();
			}
		});
		await dedicated.link.opened;
	}

	recall(connection: object): void {
		this.#link?.recall(connection);
	}

	/** Abandons the current member after an error, so that later calls go to another member. */
	failOver(): void {
		this.#link?.retire();
	}

	close(): void {
		this.#isClosed = true;
		this.#link?.close();
		for (const { link } of this.#dedicated.values()) {
			link.close();
		}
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
