/**
 * The watch actor serves v3 watchers. It reads history from LMDB. Changes that are applied but not yet committed to LMDB arrive from the store actor.
 * History is read in batches (slices), each of which is shared by all live (synced) watchers. This file handles the watch requests, feed.ts schedules
 * the watchers, and delivery.ts fans out the events.
 *
 *   changed ------> [visible] --end of iteration--> a slice of history --> one response per event set and watch ID --> API workers
 *   watch_create -> live, or lagging: a catch-up reads the history, one slice per iteration
 *   watch_acked --> watchers that were paused by flow control resume
 *   watch_read ---> the next page of a large revision (streamed-responses.ts)
 */
import { unreachable } from '../../base/assert.ts';
import { CODES } from '../../base/error-codes.ts';
import type { Metric } from '../../base/metric.ts';
import type { HeaderIds } from '../../protocol/etcdpb/response-header.ts';
import {
	encodeWatchCanceled,
	encodeWatchCreated,
	encodeWatchProgress,
	encodeWatchRefused,
	NO_WATCH_ID,
} from '../../protocol/etcdpb/watch-responses.ts';
import type { Clock } from '../../protocol/interfaces/clock.ts';
import { type Executor, schedulerOf } from '../../protocol/interfaces/executor.ts';
import type { ReaderProvider } from '../../protocol/interfaces/reader-provider.ts';
import type { Inbox } from '../../protocol/routes.ts';
import type { WatchAcked, WatchCancel, WatchClose, WatchCreate, WatchProgress, WatchRead } from '../../protocol/watch-messages.ts';
import { isEmpty, toWatchedKeys, type WatchedKeys } from '../../state/watch/watched-keys.ts';
import { toWatchId, WATCH_FLAG, Watcher, type WatchId, type WatchStream } from '../../state/watch/watcher.ts';
import type { Actor } from '../actor.ts';
import { type DeliveryOptions, SharedResponse, WatchDelivery, type WatchOutbox } from './delivery.ts';
import { type FeedOptions, type FeedParts, WatchFeed, type WatchHistory, type WatchPins } from './feed.ts';
import { RevisionTimes, WatchMeter } from './metrics.ts';
import { WatchProgressTimer } from './progress.ts';
import { StreamCleanup } from './stream-cleanup.ts';
import { WatchStreams } from './streams.ts';
import { type NotifyStore, Subscription, type WatchRequest } from './subscription.ts';

export interface WatchOptions extends FeedOptions, DeliveryOptions {
	readonly ids: HeaderIds;
	readonly apiWorkers: number;
	/** The number of the store directory (generation) to open at startup. */
	readonly generation: number;
	/** Ticks between progress notifications for an idle `progress_notify` watcher. */
	readonly progressTicks: number;
	/** From the memory budget. */
	readonly unackedBytesMax: number;
}

export interface WatchPorts {
	readonly outbox: WatchOutbox;
	/** Sends messages to the store actor. If null, the caller must send a `changed` message for every revision. */
	readonly notifyStore: NotifyStore | null;
	/** Delays the compaction sweep while large revisions are streamed. */
	readonly pins: WatchPins | null;
	readonly readers: ReaderProvider;
	/** Runs the tasks that serve lagging watchers. */
	readonly executor: Executor;
	/** Runs its work after BATCH_INTERVAL_MILLISECONDS (batching.ts). If null, events are never held. */
	readonly batchTimer: Executor | null;
	readonly clock: Clock;
	/** The source of events. If null, it is the store's history. */
	readonly history: ((parts: FeedParts) => WatchHistory) | null;
}

/** Error strings in etcd's format. Clients may match on them. */
const REASONS = {
	emptyRange: 'mvcc: watcher range is empty',
	duplicateId: 'mvcc: duplicate watch ID provided on the WatchStream',
	tooManyStreams: 'etcdserver: too many watch streams on the member',
} as const;

export class WatchActor implements Actor<'watch'> {
	readonly #options: WatchOptions;
	readonly #ports: WatchPorts;
	readonly #clock: Clock;
	readonly #streams: WatchStreams;
	readonly #revisionTimes = new RevisionTimes();
	readonly #feed: WatchHistory;
	readonly #delivery: WatchDelivery;
	readonly #progress: WatchProgressTimer;
	readonly #cleanup = new StreamCleanup((watcher) => this.#remove(watcher));
	readonly #meter: WatchMeter;
	readonly #subscription: Subscription | null;
	readonly #scheduleCatchUp: () => void;
	/** The last compaction that the store has announced. A watch from the current revision must not start before it. */
	#compactRevision = 0;

	constructor(options: WatchOptions, ports: WatchPorts) {
		this.#options = options;
		this.#ports = ports;
		this.#clock = ports.clock;
		this.#streams = new WatchStreams(this.#clock, options.unackedBytesMax);
		this.#meter = new WatchMeter(this.#clock);
		const header = { ids: options.ids, revision: 0, term: 0 };
		this.#delivery = new WatchDelivery(options, header, { streams: this.#streams, batchTimer: ports.batchTimer });
		this.#progress = new WatchProgressTimer(options.progressTicks);
		this.#subscription = ports.notifyStore === null ? null : new Subscription(options.apiWorkers, ports.notifyStore);
		const parts = { readers: ports.readers, streams: this.#streams, delivery: this.#delivery, meter: this.#meter };
		this.#feed = ports.history?.(parts) ?? new WatchFeed(options, parts, ports.pins);
		this.#scheduleCatchUp = schedulerOf(ports.executor, () => {
			// This task serves only the lagging watchers. endIteration() serves the live ones.
			this.#feed.catchUp();
			this.#cleanup.step();
		});
	}

	start(): void {
		this.#feed.start(this.#options.generation);
		this.#delivery.header = { ...this.#delivery.header, revision: this.#feed.visibleRevision };
	}

	receive(message: Inbox<'watch'>): void {
		switch (message.kind) {
			case 'changed':
				this.#feed.changed(message);
				this.#compactRevision = message.compactRevision;
				this.#delivery.header = { ...this.#delivery.header, revision: this.#feed.visibleRevision };
				break;
			case 'role_changed':
				this.#delivery.header = { ...this.#delivery.header, term: message.term };
				break;
			case 'store_moved':
				// The preceding `changed` message has opened the new generation.
				this.#ports.notifyStore?.('store_move_seen');
				break;
			case 'watch_read':
				this.#requestPage(message);
				break;
			case 'subscribed':
				for (const request of this.#subscription?.confirmed() ?? []) {
					this.#serve(request);
				}
				break;
			default:
				if (this.#subscription?.defer(message) !== true) {
					this.#serve(message);
				}
		}
	}

	#serve(message: WatchRequest): void {
		switch (message.kind) {
			case 'watch_create':
				this.#meter.timeControl(() => this.#create(message));
				break;
			case 'watch_cancel':
				this.#meter.timeControl(() => this.#cancel(message));
				break;
			case 'watch_progress':
				this.#requestProgress(message);
				break;
			case 'watch_acked':
				this.#acked(message);
				break;
			case 'watch_close':
				this.#close(message);
				break;
			default:
				unreachable(message);
		}
	}

	tick(): void {
		this.#ports.pins?.tick();
		if (this.#streams.watchers === 0) {
			this.#subscription?.maybeEnd();
		}
		this.#revisionTimes.record(this.#delivery.header.revision, this.#clock());
		this.#tickProgress();
	}

	/** Sends progress notifications immediately, for callers that schedule them on their own timer. Returns false if no watcher wants them. */
	notifyProgress(): boolean {
		this.#progress.makeAllDue();
		this.#tickProgress();
		return !this.#progress.isIdle;
	}

	/** True while a client's progress request awaits its response. */
	get hasProgressRequests(): boolean {
		return this.#progress.hasRequests;
	}

	/** Without watchers, the store's reports of LMDB commits can wait for the next request or tick. */
	awaitsProgress(): boolean {
		return this.#streams.watchers > 0;
	}

	endIteration(): void {
		this.#subscription?.flush();
		this.#feed.advance();
		if (this.#feed.isUpToDate) {
			this.#progress.serveRequests((stream) => this.#respondProgress(stream));
		}
		this.#delivery.flush(this.#ports.outbox);
		if (this.#feed.hasPendingWork || !this.#cleanup.isIdle) {
			this.#scheduleCatchUp();
		}
	}

	metrics(): readonly Metric[] {
		const { visibleRevision, liveRevision, liveWatchers } = this.#feed;
		const { size, watchers } = this.#streams;
		const { events } = this.#delivery;
		const lag = { revisionsBehind: visibleRevision - liveRevision, oldestUndeliveredSeconds: this.#oldestUndeliveredSeconds() };
		return this.#meter.metrics({ streams: size, watchers, live: liveWatchers, events, ...lag });
	}

	/** Uses the undelivered events rather than the flow-control state, so that it also detects a stream that was never resumed. */
	#oldestUndeliveredSeconds(): number {
		const now = this.#clock();
		const backlog = this.#streams.oldestBacklog();
		const revision = Math.min(backlog.revision, this.#feed.oldestUnreadRevision ?? backlog.revision);
		return now - Math.min(now, backlog.since, this.#revisionTimes.visibleAt(revision) ?? now);
	}

	/** Releases the store reader, so that the store can be closed. Called after the last iteration. */
	close(): void {
		this.#feed.close();
	}

	#create(message: WatchCreate): void {
		const stream = this.#streams.open(message.workerId, message.stream);
		if (stream === null) {
			this.#delivery.respondUntracked(message.workerId, message.stream, encodeWatchRefused(this.#delivery.header, REASONS.tooManyStreams));
			return;
		}
		const requestedId = toWatchId(message.watchId);
		const keys = toWatchedKeys(message.key, message.rangeEnd);
		const reason = this.#rejectionReason(stream, requestedId, keys, message.startRevision);
		if (reason !== null) {
			this.#delivery.respond(stream, encodeWatchRefused(this.#delivery.header, reason));
			return;
		}
		const now = Math.max(message.stamp, message.hasWaited ? this.#compactRevision : this.#feed.visibleRevision);
		const next = message.startRevision > 0 ? message.startRevision : now + 1;
		const watcher = new Watcher(stream, requestedId === 0 ? stream.freeId() : requestedId, keys, flagsOf(message), next);
		this.#streams.add(watcher);
		if (message.progressNotify) {
			this.#progress.include(stream);
		}
		this.#delivery.respond(stream, encodeWatchCreated({ ...this.#delivery.header, revision: now }, watcher.id));
		this.#feed.attach(watcher);
	}

	/** The checks are in the same order as etcd's. */
	#rejectionReason(stream: WatchStream, requestedId: WatchId, keys: WatchedKeys, startRevision: number): string | null {
		if (startRevision < 0) {
			return CODES.compacted.text;
		}
		if (isEmpty(keys)) {
			return REASONS.emptyRange;
		}
		return requestedId !== 0 && stream.watchers.has(requestedId) ? REASONS.duplicateId : this.#streams.rejectionReason(stream);
	}

	/** As in etcd, canceling an unknown watcher produces no response. */
	#cancel(message: WatchCancel): void {
		const stream = this.#streams.find(message.workerId, message.stream);
		const id = toWatchId(message.watchId);
		const watcher = stream?.watchers.get(id);
		if (watcher !== undefined) {
			this.#remove(watcher);
		}
		if (stream !== null && (watcher !== undefined || stream.compacted?.delete(id) === true)) {
			this.#delivery.respond(stream, encodeWatchCanceled(this.#delivery.header, id));
		}
	}

	#acked({ workerId, streams, bytes }: WatchAcked): void {
		for (let i = 0; i < streams.length; i++) {
			const stream = this.#streams.find(workerId, streams[i] as number);
			if (stream !== null) {
				this.#streams.acked(stream, bytes[i] as number);
				this.#streams.maybeResume(stream, this.#feed);
			}
		}
	}

	#requestPage(message: WatchRead): void {
		const stream = this.#streams.find(message.workerId, message.stream);
		if (stream !== null) {
			this.#feed.streamed?.requestPage(stream, message.isPreview);
		}
	}

	#close(message: WatchClose): void {
		const stream = this.#streams.find(message.workerId, message.stream);
		if (stream !== null) {
			this.#progress.forget(stream);
			this.#streams.close(stream);
			this.#feed.streamed?.forget(stream);
			this.#cleanup.add(stream);
		}
	}

	#remove(watcher: Watcher): void {
		this.#feed.remove(watcher);
		this.#streams.remove(watcher);
	}

	#requestProgress(message: WatchProgress): void {
		const stream = this.#streams.find(message.workerId, message.stream);
		if (stream !== null && stream.watchers.size > 0) {
			this.#progress.request(stream);
		}
	}

	/**
	 * Answers the stream's progress requests with one response. Clients resume every watcher after its revision, so they would miss events if it were
	 * too high (etcd-io/etcd#15220), and receive events twice if it were too low. Returns false while no revision suits all watchers of the stream.
	 */
	#respondProgress(stream: WatchStream): boolean {
		if (stream.watchers.size === 0) {
			return true;
		}
		if (stream.parked !== null || !this.#streams.hasCredit(stream)) {
			return false;
		}
		let revision = Number.POSITIVE_INFINITY;
		let revisionMin = stream.sentRevision;
		for (const watcher of stream.watchers.values()) {
			const position = this.#feed.isSynced(watcher) ? this.#feed.positionOf(watcher) : null;
			if (position === null) {
				return false;
			}
			revision = Math.min(revision, position);
			revisionMin = Math.max(revisionMin, watcher.next - 1);
		}
		if (revision < revisionMin) {
			return false;
		}
		stream.sentRevision = revision;
		this.#delivery.respond(stream, encodeWatchProgress({ ...this.#delivery.header, revision }, NO_WATCH_ID));
		return true;
	}

	#tickProgress(): void {
		const byRevision = new Map<number, SharedResponse>();
		const responseAt = (revision: number): SharedResponse =>
			byRevision.getOrInsertComputed(revision, () => new SharedResponse((id) => encodeWatchProgress({ ...this.#delivery.header, revision }, id)));
		this.#meter.reportProgress(() => this.#progress.tick((stream) => this.#reportProgress(stream, responseAt)));
	}

	/** Notifies the `progress_notify` watchers that had no events in the last interval. Returns false if the stream has no such watchers. */
	#reportProgress(stream: WatchStream, responseAt: (revision: number) => SharedResponse): boolean {
		let wantsProgress = false;
		for (const watcher of stream.watchers.values()) {
			if (watcher.has(WATCH_FLAG.progress)) {
				wantsProgress = true;
				const revision = watcher.has(WATCH_FLAG.quiet) && this.#streams.hasCredit(stream) ? this.#feed.positionOf(watcher) : null;
				if (revision !== null) {
					stream.sentRevision = Math.max(stream.sentRevision, revision);
					this.#delivery.send(responseAt(revision), watcher);
				}
				watcher.flags |= WATCH_FLAG.quiet;
			}
		}
		return wantsProgress;
	}
}

function flagsOf(message: WatchCreate): number {
	return (
		(message.noPut ? WATCH_FLAG.noPut : 0) |
		(message.noDelete ? WATCH_FLAG.noDelete : 0) |
		(message.prevKv ? WATCH_FLAG.prevKv : 0) |
		(message.fragment ? WATCH_FLAG.fragment : 0) |
		(message.progressNotify ? WATCH_FLAG.progress | WATCH_FLAG.quiet : 0)
	);
}
