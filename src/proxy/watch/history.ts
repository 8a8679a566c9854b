/**
 * Coalesces the proxy's watchers. One upstream watcher, called a source (source.ts), feeds all client watchers that have its token, and whose keys
 * lie within its range. The proxy runs the same watch actor as a member, but the actor reads events from this class instead of from a store
 * (actors/watch/feed.ts).
 *
 * A new watcher joins an existing source if that source covers its keys and has buffered the events that it needs. Otherwise a new source is opened
 * at the watcher's start revision. Once the new source has caught up, it is merged into any other source that covers the same keys.
 */

import type { FeedParts, WatchHistory } from '../../actors/watch/feed.ts';
import { assert } from '../../base/assert.ts';
import { CODES } from '../../base/error-codes.ts';
import { isMissingLogin, isStaleLogin } from '../../clients/library/rpc-error.ts';
import { etcdserverpb } from '../../protocol/etcdpb/generated/messages.js';
import { longFromBigint } from '../../protocol/etcdpb/long-id.ts';
import type { HeaderIds } from '../../protocol/etcdpb/response-header.ts';
import { encodeWatchCanceled, encodeWatchCompacted } from '../../protocol/etcdpb/watch-responses.ts';
import { WatchIndex } from '../../state/watch/watch-index.ts';
import { WATCH_FLAG, type Watcher } from '../../state/watch/watcher.ts';
import { RESTORED_REASON } from './continuity.ts';
import type { WatchLink } from './link.ts';
import type { Links } from './links.ts';
import { gather, Source, sizeOf } from './source.ts';
import { Sources } from './sources.ts';
import type { KeyedEvent, UpstreamResponse } from './upstream-response.ts';

export interface HistoryPorts {
	readonly links: Links;
	/** Returns the highest revision that the cluster is known to have reached. */
	newest(): number;
	/** Returns the watcher's auth token, or an empty string if it has none. */
	tokenOf(watcher: Watcher): string;
	/** Ends the watcher's stream because its token was rejected, so that the client logs in and reconnects. */
	refuse(watcher: Watcher): void;
}

/** Limits on the buffered events of all sources together. */
const BUFFERED_BYTES_MAX = 16 * 2 ** 20;
const BUFFERED_EVENTS_MAX = 65_536;
/** Maximum number of watchers assigned to sources per actor loop iteration. */
const ASSIGNED_PER_ITERATION = 1_000;
/** A source is closed once this many consecutive `upkeep` calls find that none of its watchers needs its entire key range. */
const IDLE_ROUNDS = 2;

export class ProxyHistory implements WatchHistory {
	readonly #parts: FeedParts;
	readonly #ports: HistoryPorts;
	readonly #sources = new Sources();
	/** Sources whose key range may lie within that of another source, and that could therefore be merged. */
	readonly #mergeCandidates = new Set<Source>();
	/** Watchers that will be assigned to a source in a later iteration. */
	readonly #waiting = new Set<Watcher>();
	/** The source of each buffered event, oldest first. */
	#buffered: Source[] = [];
	#evicted = 0;
	#bufferedBytes = 0;
	#lastId = 0;
	#liveWatchers = 0;
	#received = 0;

	constructor(parts: FeedParts, ports: HistoryPorts) {
		this.#parts = parts;
		this.#ports = ports;
	}

	get liveWatchers(): number {
		return this.#liveWatchers;
	}

	/** The number of events received from the cluster. */
	get received(): number {
		return this.#received;
	}

	get upstreamWatchers(): number {
		return this.#sources.all.size;
	}

	/** The number of events sent to watchers. */
	get delivered(): number {
		return this.#parts.delivery.events;
	}

	get visibleRevision(): number {
		return this.#ports.links.floor;
	}

	get liveRevision(): number {
		return this.visibleRevision;
	}

	/** True if no upstream progress request is pending. */
	get isUpToDate(): boolean {
		return !this.#ports.links.isProgressPending;
	}

	get hasPendingWork(): boolean {
		return this.#waiting.size > 0;
	}

	start(): void {}

	changed(): void {
		assert(false, 'a proxy has no store');
	}

	advance(): void {}

	close(): void {
		this.#ports.links.close();
	}

	attach(watcher: Watcher): void {
		const wantsPrevious = watcher.has(WATCH_FLAG.prevKv);
		const wanted = { token: this.#ports.tokenOf(watcher), keys: watcher.keys };
		const source = this.#sources.find(wanted, (each) => each.canServe(watcher.next, wantsPrevious)) ?? this.#open(watcher, wantsPrevious);
		if (watcher.next <= source.position && !this.#replay(source, watcher)) {
			return;
		}
		source.add(watcher);
		source.wide += source.isAsWideAs(watcher) ? 1 : 0;
		this.#liveWatchers += 1;
	}

	remove(watcher: Watcher): void {
		if (watcher.interest !== null) {
			this.#detach(watcher);
		} else if (!watcher.stream.unpark(watcher)) {
			assert(this.#waiting.delete(watcher), () => `watcher ${watcher.id} is not live, parked or waiting`);
		}
	}

	reschedule(watcher: Watcher, from: number): void {
		this.#detach(watcher);
		watcher.next = Math.max(watcher.next, from);
		if (this.#parts.streams.hasCredit(watcher.stream)) {
			this.#waiting.add(watcher);
		} else {
			watcher.stream.park(watcher);
		}
	}

	isSynced(watcher: Watcher): boolean {
		const index = watcher.interest?.index;
		return index instanceof Source && index.position >= this.visibleRevision;
	}

	/** Returns null if the watcher has no source, or starts at a future revision. */
	positionOf(watcher: Watcher): number | null {
		const index = watcher.interest?.index;
		const position = index instanceof Source ? Math.max(index.position, watcher.next - 1) : null;
		return position !== null && position <= this.#ports.newest() ? position : null;
	}

	catchUp(): void {
		let left = ASSIGNED_PER_ITERATION;
		for (const watcher of this.#waiting) {
			if (left-- === 0) {
				return;
			}
			this.#waiting.delete(watcher);
			this.attach(watcher);
		}
	}

	onResponse(link: WatchLink, source: Source | null, response: UpstreamResponse): void {
		const { revision, term } = response;
		if (source === null) {
			this.#progressed(link, revision);
		} else if (response.canceled) {
			this.#canceled(source, response);
		} else if (response.events.length > 0) {
			this.#deliver(source, response);
		} else if (!response.created) {
			source.position = Math.max(source.position, revision);
		}
		const { delivery } = this.#parts;
		delivery.header = { ...delivery.header, revision: this.visibleRevision, term };
	}

	/** Sets the cluster and member IDs and the term for the headers of all responses. */
	identify(ids: HeaderIds, term: number): void {
		const { delivery } = this.#parts;
		delivery.header = { ids, revision: this.visibleRevision, term };
	}

	/** Called periodically. Closes each source whose full key range is no longer needed by any watcher, and requests upstream progress. */
	upkeep(): void {
		for (const source of this.#sources.all) {
			const isNeeded = source.size > 0 && (source.keys.single || source.wide > 0);
			source.idle = isNeeded ? 0 : source.idle + 1;
			if (source.idle >= IDLE_ROUNDS) {
				this.#dissolve(source);
			}
		}
		this.#ports.links.requestProgress();
	}

	/** Drops buffered events after an upstream stream ends, in case the cluster was restored. New watchers must then read from the cluster. */
	dropBuffers(): void {
		for (const source of this.#sources.all) {
			source.clearBuffer();
		}
		this.#buffered = [];
		this.#evicted = 0;
		this.#bufferedBytes = 0;
	}

	/** Handles a restore to `revision`. Every watcher is canceled as compacted, which makes clients read their keys again. */
	abandon(revision: number): void {
		const { streams, delivery } = this.#parts;
		const canceled = { header: { revision }, canceled: true, compact_revision: Math.max(1, revision), cancel_reason: RESTORED_REASON };
		for (const watcher of streams.allWatchers()) {
			this.remove(watcher);
			streams.removeCompacted(watcher);
			delivery.respond(
				watcher.stream,
				etcdserverpb.WatchResponse.encode({ ...canceled, watch_id: longFromBigint(BigInt(watcher.id)) } as never).finish(),
			);
		}
		this.dropBuffers();
		for (const source of [...this.#sources.all]) {
			this.#dissolve(source);
		}
		this.#ports.links.restart();
	}

	/** Closes sources that the cluster has rejected or canceled. If the reason is their token, the clients must reconnect, so that they can log in again. */
	onPermissionLost(sources: readonly Source[], reason: string): void {
		const isTokenRejected = isStaleLogin(reason) || isMissingLogin(reason);
		// After a denial, the watchers of fewer keys may still be permitted. They move to sources of their own, which the cluster checks.
		const isDenied = reason.includes(CODES.permission_denied.text);
		for (const source of sources) {
			for (const watcher of source.watchers()) {
				if (isTokenRejected) {
					this.#ports.refuse(watcher);
				} else if (!isDenied || source.isAsWideAs(watcher)) {
					this.#cancel(watcher, reason);
				}
			}
			this.#dissolve(source);
		}
	}

	#cancel(watcher: Watcher, reason: string): void {
		const { streams, delivery } = this.#parts;
		this.#detach(watcher);
		streams.remove(watcher);
		delivery.respond(watcher.stream, encodeWatchCanceled(delivery.header, watcher.id, reason));
	}

	#open(watcher: Watcher, withPrevious: boolean): Source {
		this.#lastId += 1;
		const { keys, next } = watcher;
		const source = new Source({ id: this.#lastId, keys, withPrevious, token: this.#ports.tokenOf(watcher), from: next });
		if (this.#sources.find(source, () => true) !== null) {
			this.#mergeCandidates.add(source);
		}
		if (!keys.single) {
			// Sources that start within the new range may be merged into it.
			for (const other of this.#sources.withToken(source.token)) {
				if (other.keys.lo >= keys.lo && (keys.hi === null || other.keys.lo < keys.hi)) {
					this.#mergeCandidates.add(other);
				}
			}
		}
		this.#sources.add(source);
		this.#ports.links.add(source);
		return source;
	}

	/** Sends buffered events to the watcher. Returns false if backpressure interrupted the replay and the watcher was rescheduled. */
	#replay(source: Source, watcher: Watcher): boolean {
		const alone = new WatchIndex();
		alone.add(watcher);
		this.#liveWatchers += 1;
		// Some clients resume after the header's revision, so it must not be below the events.
		const { delivery } = this.#parts;
		delivery.header = { ...delivery.header, revision: Math.max(this.visibleRevision, source.position) };
		this.#send(alone, source.since(watcher.next));
		if (watcher.interest?.index !== alone) {
			return false;
		}
		this.#detach(watcher);
		watcher.next = source.position + 1;
		return true;
	}

	#deliver(source: Source, { events, revision, term }: UpstreamResponse): void {
		const { delivery } = this.#parts;
		delivery.header = { ...delivery.header, revision, term };
		source.position = Math.max(source.position, events.at(-1)?.event.revision ?? 0);
		this.#received += events.length;
		this.#buffer(source, events);
		this.#send(source, events);
	}

	#send(index: WatchIndex, events: Iterable<KeyedEvent>): void {
		const { meter, delivery } = this.#parts;
		for (const interest of gather(index, events)) {
			meter.sendEvents(() => delivery.deliver(interest, this));
		}
	}

	#buffer(source: Source, events: UpstreamResponse['events']): void {
		for (const event of events) {
			source.buffer(event);
			this.#buffered.push(source);
			this.#bufferedBytes += sizeOf(event);
		}
		while (this.#bufferedBytes > BUFFERED_BYTES_MAX || this.#buffered.length - this.#evicted > BUFFERED_EVENTS_MAX) {
			this.#bufferedBytes -= this.#buffered[this.#evicted]?.evictOldest() ?? 0;
			this.#evicted += 1;
		}
		if (2 * this.#evicted > BUFFERED_EVENTS_MAX) {
			this.#buffered = this.#buffered.slice(this.#evicted);
			this.#evicted = 0;
		}
	}

	/** Called when all sources on this upstream stream have received every event up to `revision`. */
	#progressed(link: WatchLink, revision: number): void {
		this.#ports.links.progressed(link, revision);
		for (const source of this.#mergeCandidates) {
			this.#maybeMerge(source);
		}
	}

	/** Merges `source` into another source that covers its keys and can supply all events after `source.position`, if there is one. */
	#maybeMerge(source: Source): void {
		const next = source.position + 1;
		const other = this.#sources.find(source, (each) => each !== source && each.canServe(next, source.withPrevious));
		if (other !== null) {
			this.#dissolve(source);
		} else if (this.#sources.find(source, (each) => each !== source) === null) {
			this.#mergeCandidates.delete(source);
		}
	}

	/** Closes the source. Its watchers are reassigned to other sources and continue where they left off. */
	#dissolve(source: Source): void {
		for (const watcher of source.watchers()) {
			this.#detach(watcher);
			watcher.next = Math.max(watcher.next, source.position + 1);
			this.#waiting.add(watcher);
		}
		this.#sources.remove(source);
		this.#mergeCandidates.delete(source);
		this.#ports.links.remove(source);
	}

	#canceled(source: Source, { compactRevision, reason }: UpstreamResponse): void {
		if (compactRevision === 0) {
			this.onPermissionLost([source], reason);
			return;
		}
		const { streams, delivery } = this.#parts;
		for (const watcher of source.watchers()) {
			// A resumed source may have missed a deletion at exactly `compactRevision`, so that revision counts as compacted too (see #resume in link.ts).
			if (Math.max(watcher.next, source.position + 1) < compactRevision + (source.resumedAt === null ? 0 : 1)) {
				this.#detach(watcher);
				streams.removeCompacted(watcher);
				delivery.respond(watcher.stream, encodeWatchCompacted(delivery.header, watcher.id, compactRevision));
			}
		}
		this.#dissolve(source);
	}

	#detach(watcher: Watcher): void {
		const index = watcher.interest?.index;
		assert(index !== undefined, () => `watcher ${watcher.id} is in no index`);
		if (index instanceof Source) {
			index.wide -= index.isAsWideAs(watcher) ? 1 : 0;
		}
		index.remove(watcher);
		this.#liveWatchers -= 1;
	}
}
