/**
 * Makes the proxy send progress notifications at the cluster's --watch-progress-notify-interval, a setting that it cannot query. While any client
 * wants notifications, the proxy keeps an upstream watcher that filters out all events. Because it is always idle, it is notified at every interval.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { BoundedMap } from '../../base/bounded-map.ts';
import type { Channel } from '../../clients/library/channel.ts';
import { GRPC, RpcError } from '../../clients/library/rpc-error.ts';
import { etcdserverpb } from '../../protocol/etcdpb/generated/messages.js';

const { WatchCreateRequest, WatchRequest, WatchResponse } = etcdserverpb;

const WATCH = '/etcdserverpb.Watch/Watch';
const FILTERS = [WatchCreateRequest.FilterType.NOPUT, WatchCreateRequest.FilterType.NODELETE];
const RETRY_MILLISECONDS = 500;
const TOKENS_MAX = 64;

export class ProgressPacer {
	readonly #channel: Channel;
	readonly #beat: () => void;
	/** Maps recent clients' tokens, oldest first, to a key that each may read. The upstream watcher uses one, as the proxy has no credentials. */
	readonly #keys = new BoundedMap<string, Uint8Array>(TOKENS_MAX);
	#running: AbortController | null = null;

	/** `beat` is called for each progress notification from the member. */
	constructor(channel: Channel, beat: () => void) {
		this.#channel = channel;
		this.#beat = beat;
	}

	/** `key` includes the namespace prefix. */
	start(token: string, key: Uint8Array): void {
		this.#keys.set(token, new Uint8Array(key));
		if (this.#running === null) {
			this.#running = new AbortController();
			void this.#run(this.#running.signal);
		}
	}

	stop(): void {
		this.#running?.abort();
		this.#running = null;
		this.#keys.clear();
	}

	async #run(signal: AbortSignal): Promise<void> {
		while (!signal.aborted) {
			const newest = [...this.#keys].at(-1);
			if (newest === undefined) {
				this.stop();
				return;
			}
			const [token, key] = newest;
			if ((await this.#listen(token, key, signal)) === 'broken') {
				await pause(RETRY_MILLISECONDS, undefined, { signal }).catch(() => {});
			} else if (this.#keys.get(token) === key) {
				this.#keys.delete(token);
			}
		}
	}

	async #listen(token: string, key: Uint8Array, signal: AbortSignal): Promise<'broken' | 'refused'> {
		try {
			const call = await this.#channel.stream(WATCH, { signal, metadata: { hasleader: 'true', ...(token === '' ? {} : { token }) } });
			call.write(WatchRequest.encode({ create_request: { key, progress_notify: true, filters: FILTERS } }).finish());
			for await (const message of call.messages) {
				const { created, canceled, compact_revision: compacted } = WatchResponse.decode(message);
				if (canceled) {
					return Number(compacted) > 0 ? 'broken' : 'refused';
				}
				if (!created && !signal.aborted) {
					this.#beat();
				}
			}
			return 'broken';
		} catch (error) {
			return error instanceof RpcError && error.code === GRPC.unauthenticated ? 'refused' : 'broken';
		}
	}
}
