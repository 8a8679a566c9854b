/**
 * One upstream Watch stream, shared by all sources (upstream watchers, see source.ts) with the same auth token. If the stream breaks, it is reopened
 * and the sources resume where they left off. Clients are unaffected, unless the cluster was restored from a backup in the meantime (continuity.ts).
 */
import { setTimeout as pause } from 'node:timers/promises';
import { backoffMs } from '../../base/duration.ts';
import type { Channel } from '../../clients/library/channel.ts';
import type { Call } from '../../clients/library/connection.ts';
import { isStaleLogin, RpcError } from '../../clients/library/rpc-error.ts';
import { etcdserverpb } from '../../protocol/etcdpb/generated/messages.js';
import { REVISION_TOO_LARGE } from '../../protocol/etcdpb/watch-responses.ts';
import { findRestore, RESTORED_REASON } from './continuity.ts';
import type { Source } from './source.ts';
import { readUpstreamResponse, type UpstreamResponse } from './upstream-response.ts';

export interface LinkOptions {
	readonly channel: Channel;
	readonly keyspace: Keyspace;
}

/** Maps a client's keys to cluster keys by adding the namespace prefix. */
export interface Keyspace {
	/** The length of the namespace prefix. */
	readonly bytes: number;
	key(key: Uint8Array): Uint8Array;
	rangeEnd(rangeEnd: Uint8Array): Uint8Array;
}

export interface LinkEvents {
	/** `source` is null for a progress response, which applies to the whole stream. */
	response(link: WatchLink, source: Source | null, response: UpstreamResponse): void;
	/** The cluster rejected the creation of these sources. */
	refused(sources: readonly Source[], reason: string): void;
	/** The stream has ended and will be reopened. */
	broken(error: unknown): void;
	/** Returns the highest revision that the cluster is known to have reached. */
	newest(): number;
	/** The cluster was restored and is now at this revision. */
	restored(revision: number): void;
}

const WATCH = '/etcdserverpb.Watch/Watch';
const BACKOFF = { firstMs: 50, maxMs: 2_000 };
/** The maximum number of past revisions that a source requests again when it resumes (see #resume). It bounds the member's history scan. */
const RECHECKED_REVISIONS_MAX = 1_000;

const { WatchRequest } = etcdserverpb;

export class WatchLink {
	readonly sources = new Map<number, Source>();
	readonly #token: string;
	/** All sources have received every event up to this revision. Infinity until the first progress response. */
	floor = Number.POSITIVE_INFINITY;
	/** True while a progress request awaits its response. */
	isProgressPending = false;
	/** True if progress was requested again while a request was pending. The pending response may be stale, so a second request is sent after it. */
	#needsAnotherProgress = false;
	/** Sources added since the last progress request was sent. The response may not apply to them. */
	readonly #added = new Set<Source>();
	readonly #options: LinkOptions;
	readonly #events: LinkEvents;
	/** Sources whose creation on this stream has not been confirmed yet. */
	readonly #creating = new Set<Source>();
	/** The source of each create request without a response, oldest first, even if it was closed since. A refusal has no watch ID, but comes in order. */
	#unanswered: Source[] = [];
	/** Sources that have received at least one response from the cluster. */
	readonly #known = new WeakSet<Source>();
	/** The sources that have met a revision too large for one response. They request fragments, which are collected here until the last one. */
	readonly #fragments = new WeakMap<Source, UpstreamResponse[]>();
	readonly #end = new AbortController();
	#call: Call | null = null;
	/** The last encoded response with events. */
	#lastEvents: Uint8Array | null = null;

	constructor(token: string, options: LinkOptions, events: LinkEvents) {
		this.#options = options;
		this.#events = events;
		this.#token = token;
		void this.#run();
	}

	get isOpen(): boolean {
		return this.#call !== null;
	}

	add(source: Source): void {
		this.sources.set(source.id, source);
		this.#added.add(source);
		this.#create(source);
	}

	remove(source: Source): void {
		this.#creating.delete(source);
		this.#added.delete(source);
		if (this.sources.delete(source.id)) {
			this.#call?.write(WatchRequest.encode({ cancel_request: { watch_id: source.id } } as never).finish());
		}
	}

	/** Requests a progress notification for all sources. */
	requestProgress(): void {
		this.#needsAnotherProgress = this.isProgressPending;
		if (!this.isProgressPending) {
			this.isProgressPending = true;
			this.#added.clear();
			this.resendProgressRequest();
		}
	}

	resendProgressRequest(): void {
		if (this.isProgressPending) {
			this.#call?.write(WatchRequest.encode({ progress_request: {} }).finish());
		}
	}

	/**
	 * Handles a progress response by advancing the sources to `revision`. Sources created since the progress request are not advanced: they may still
	 * be waiting for older events, which their watchers would miss.
	 */
	progressed(revision: number): void {
		for (const source of this.sources.values()) {
			if (!this.#added.has(source) && !this.#creating.has(source)) {
				source.position = Math.max(source.position, revision);
			} else if (this.isProgressPending) {
				this.#needsAnotherProgress = true;
			}
		}
		this.floor = this.floor === Number.POSITIVE_INFINITY ? revision : Math.max(this.floor, revision);
		this.isProgressPending = false;
		if (this.#needsAnotherProgress) {
			this.requestProgress();
		}
	}

	close(): void {
		this.#end.abort();
	}

	/**
	 * Recreates the upstream watcher, starting at or before `source.position`. If a revision that had no event now has one, the cluster was restored.
	 * Starting early also avoids a bug in etcd before 3.4.34 and 3.5.16: a watch that starts at the compacted revision misses a deletion at that
	 * revision. With an earlier start revision, the watch fails as compacted instead.
	 */
	#resume(source: Source): void {
		const { position, quietSince } = source;
		source.resumedAt = position;
		this.#create(source, Math.max(1, Math.min(position, quietSince + 1), position + 1 - RECHECKED_REVISIONS_MAX));
	}

	#create(source: Source, start = source.position + 1): void {
		const { id, keys, withPrevious } = source;
		const { keyspace } = this.#options;
		const key = Buffer.from(keys.lo, 'latin1');
		const rangeEnd = keys.single ? Buffer.alloc(0) : keys.hi === null ? Buffer.alloc(1) : Buffer.from(keys.hi, 'latin1');
		const create_request = {
			watch_id: id,
			key: keyspace.key(key),
			range_end: keyspace.rangeEnd(rangeEnd),
			start_revision: start,
			prev_kv: withPrevious,
			fragment: this.#fragments.has(source),
		};
		this.#fragments.get(source)?.splice(0);
		if (this.#call !== null) {
			this.#creating.add(source);
			this.#unanswered.push(source);
			this.#call.write(WatchRequest.encode({ create_request } as never).finish());
		}
	}

	async #run(): Promise<void> {
		const { signal } = this.#end;
		const metadata = { hasleader: 'true', ...(this.#token === '' ? {} : { token: this.#token }) };
		let isFirst = true;
		for (let retries = 0; !signal.aborted; retries++) {
			let reason: unknown = 'the member closed the stream';
			try {
				const call = await this.#options.channel.stream(WATCH, { signal, metadata });
				if (!isFirst) {
					await this.#checkHistory(call);
				}
				this.#call = call;
				this.#creating.clear();
				this.#unanswered = [];
				for (const source of [...this.sources.values()]) {
					// Do not rewind a source that has had no response yet. It has no past events to compare, and rewinding could reach a compacted revision.
					if (this.#known.has(source)) {
						this.#resume(source);
					} else {
						this.#create(source);
					}
				}
				for await (const message of call.messages) {
					retries = 0;
					this.#onMessage(message);
				}
			} catch (error) {
				reason = error;
			}
			isFirst = false;
			this.#call = null;
			if (!signal.aborted) {
				this.#events.broken(reason);
				if (reason instanceof RpcError && isStaleLogin(reason.message)) {
					// A member may reject the whole stream. The proxy cannot renew the token, so every retry would fail too.
					this.#events.refused([...this.sources.values()], reason.message);
				}
			}
			await pause(backoffMs(retries, BACKOFF), undefined, { signal }).catch(() => {});
		}
	}

	/** Checks for a restore. Runs after the stream is opened, so that any later restore breaks the stream and triggers another check. */
	async #checkHistory(call: Call): Promise<void> {
		const { channel, keyspace } = this.#options;
		const [source] = this.sources.values();
		const key = keyspace.key(Buffer.from(source?.keys.lo || '\0', 'latin1'));
		try {
			const revision = await findRestore(channel, { token: this.#token, key, revision: this.#events.newest(), response: this.#lastEvents });
			if (revision !== null && !this.#end.signal.aborted) {
				this.#events.restored(revision);
			}
		} catch (error) {
			call.cancel();
			throw error;
		}
	}

	#onMessage(message: Uint8Array): void {
		if (this.#end.signal.aborted) {
			return;
		}
		const response = readUpstreamResponse(message, this.#options.keyspace.bytes);
		if (response === null) {
			throw new Error('malformed watch response from the cluster');
		}
		const answered = response.created ? this.#unanswered.shift() : undefined;
		if (response.watchId === null) {
			if (!response.canceled) {
				this.#events.response(this, null, response);
			} else if (answered !== undefined && this.sources.has(answered.id)) {
				this.#events.refused([answered], response.reason);
			}
			return;
		}
		const source = this.sources.get(response.watchId);
		// Ignore responses that were in flight when their source was closed.
		if (source !== undefined) {
			this.#creating.delete(source);
			this.#known.add(source);
			this.#lastEvents = response.events.length > 0 ? message : this.#lastEvents;
			this.#collect(source, response);
		}
	}

	/** A revision that is too large for a source may still fit the watchers of fewer keys, so the source reads it again in fragments. */
	#collect(source: Source, response: UpstreamResponse): void {
		const fragments = this.#fragments.get(source);
		if (fragments !== undefined) {
			fragments.push(response);
			if (!response.fragment) {
				this.#forward(source, { ...response, events: fragments.splice(0).flatMap(({ events }) => events) });
			}
		} else if (response.reason.startsWith(REVISION_TOO_LARGE)) {
			this.#fragments.set(source, []);
			this.add(source);
		} else {
			this.#forward(source, response);
		}
	}

	/** Forwards a response. If the source has resumed, drops the events that it had already received, and checks for signs of a restore. */
	#forward(source: Source, response: UpstreamResponse): void {
		const { resumedAt, quietSince } = source;
		const events = resumedAt === null ? response.events : response.events.filter(({ event }) => event.revision > quietSince);
		const isUnexpected = resumedAt !== null && (events[0]?.event.revision ?? Number.POSITIVE_INFINITY) <= resumedAt;
		if (isUnexpected || response.reason === RESTORED_REASON) {
			this.#events.restored(isUnexpected ? response.revision : response.compactRevision);
		} else if (events.length > 0 || response.events.length === 0) {
			source.quietSince = events.at(-1)?.event.revision ?? quietSince;
			this.#events.response(this, source, events === response.events ? response : { ...response, events });
		}
	}
}
