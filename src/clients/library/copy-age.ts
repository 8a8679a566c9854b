/**
 * Measures the age of a `follow` copy. A quiet watch proves nothing, so a periodic linearizable read fetches the cluster's revision. The copy was
 * current when that read was sent if it reaches the revision, or if its watch was open at the same member and had nothing to deliver before and during
 * the read. A watch at another member may lag, so the copy is then compared with the cluster, and the watch is reopened if they differ.
 */
import { CHECK_MILLISECONDS, CHECK_TIMEOUT_MILLISECONDS, waitInBackground } from './backoff.ts';
import { now, since, type Timestamp } from './keep-alive.ts';
import type { WatchTransport } from './resumed-watch.ts';
import { GRPC, RpcError } from './rpc-error.ts';
import { Scope } from './scope.ts';
import type { TransportOptions } from './transport.ts';
import { numberOf, type WatchCreateRequest, type WatchResponse, type WireRange } from './wire.ts';

/** A watch that has delivered nothing for this long counts as caught up. */
const QUIET_MILLISECONDS = 1_000;

export class CopyAge implements WatchTransport {
	readonly call: WatchTransport['call'];
	readonly #transport: WatchTransport;
	#confirmed: Timestamp | null = null;
	#revision = 0;
	/** The oldest read whose revision the copy has not reached. */
	#awaited: { readonly sent: Timestamp; readonly revision: number } | null = null;
	/** On the performance.now() clock. Infinity unless the consumer is waiting for an established watch. */
	#quietSince = Number.POSITIVE_INFINITY;
	/** The member that sent the watch's last response. */
	#member = '';
	#closeWatch = (): void => {};

	constructor(transport: WatchTransport) {
		this.#transport = transport;
		this.call = transport.call.bind(transport);
	}

	get milliseconds(): number {
		return this.#confirmed === null ? Number.POSITIVE_INFINITY : since(this.#confirmed);
	}

	/** Called when the copy reaches a revision. `read` is the start of the read that has produced it, or null for a watch event. */
	reached(revision: number, read: Timestamp | null): void {
		this.#revision = revision;
		if (read !== null) {
			this.#confirm(read);
		} else if (this.#awaited !== null && revision >= this.#awaited.revision) {
			this.#confirm(this.#awaited.sent);
		}
	}

	async *watch(request: WatchCreateRequest, signal: AbortSignal): AsyncGenerator<WatchResponse, void, undefined> {
		const stream = new Scope().begin(signal);
		this.#closeWatch = () => stream.end();
		try {
			for await (const response of this.#transport.watch(request, stream.signal)) {
				this.#quietSince = Number.POSITIVE_INFINITY;
				this.#member = String(response.header?.member_id);
				yield response;
				this.#quietSince = performance.now();
			}
		} catch (error) {
			throw stream.signal.aborted && !signal.aborted ? new RpcError(GRPC.unavailable, 'the watch has fallen behind') : error;
		} finally {
			this.#quietSince = Number.POSITIVE_INFINITY;
			stream.end();
		}
	}

	/** `copy` has the keys of `range` as of the last call of `reached`. */
	async checkUntil(signal: AbortSignal, range: WireRange, copy: { readonly size: number }): Promise<void> {
		while (await waitInBackground(CHECK_MILLISECONDS, signal)) {
			// A failed check only lets the age grow.
			await this.#check(range, copy, { signal, timeoutMs: CHECK_TIMEOUT_MILLISECONDS }).catch(() => {});
		}
	}

	async #check(range: WireRange, copy: { readonly size: number }, options: TransportOptions): Promise<void> {
		const sent = now();
		const isQuiet = (): boolean => this.#quietSince + QUIET_MILLISECONDS <= sent.monotonic;
		const { header } = await this.call('KV/Range', { key: range.key, count_only: true }, options);
		const revision = numberOf(header?.revision);
		if (revision === this.#revision || (isQuiet() && String(header?.member_id) === this.#member)) {
			return this.#confirm(sent);
		}
		this.#awaited ??= { sent, revision };
		if (!isQuiet()) {
			return;
		}
		const { size } = copy;
		// The count includes the keys that the filter excludes, so it shows a deletion.
		const { kvs, count } = await this.call('KV/Range', { ...range, min_mod_revision: this.#revision + 1, keys_only: true, limit: 1 }, options);
		if ((kvs ?? []).length === 0 && numberOf(count) === size) {
			this.#confirm(sent);
		} else if (isQuiet()) {
			this.#closeWatch();
		}
	}

	#confirm(at: Timestamp): void {
		this.#confirmed = at;
		this.#awaited = null;
	}
}
