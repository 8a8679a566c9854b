/**
 * Advances the watchers of a watch actor through the store's history. Each iteration of the actor's loop reads one batch of history records (a slice)
 * for all live (synced) watchers. catch-ups.ts serves the lagging watchers. Events are never buffered for a slow client. Instead, a watcher whose
 * stream has no flow-control credit is paused (parked), and later reads the events that it missed from the history.
 */
import { assert } from '../../base/assert.ts';
import type { EngineReader, ReadView } from '../../base/engine.ts';
import { WATCH_REVISION_BYTES_MAX, WATCH_REVISION_RECORDS_MAX, WATCH_SLICE_BYTES } from '../../base/limits.ts';
import { encodeWatchCompacted } from '../../protocol/etcdpb/watch-responses.ts';
import type { ReaderProvider } from '../../protocol/interfaces/reader-provider.ts';
import { MESSAGE_PAGE_BYTES } from '../../protocol/interfaces/streamed-message.ts';
import type { Changed } from '../../protocol/messages.ts';
import { isHistoryComplete, isUntouched } from '../../state/mvcc/compaction.ts';
import { readHistoryGap } from '../../state/mvcc/history-gap.ts';
import { readStoreState } from '../../state/mvcc/store-state.ts';
import { readSlice, type Slice } from '../../state/watch/history-slice.ts';
import type { Interest } from '../../state/watch/interest.ts';
import { RecentHistory } from '../../state/watch/recent-history.ts';
import type { HistoryView } from '../../state/watch/record-events.ts';
import type { StepLimits } from '../../state/watch/revision-span.ts';
import { WatchIndex } from '../../state/watch/watch-index.ts';
import type { Watcher } from '../../state/watch/watcher.ts';
import { type CatchUpFeed, CatchUps } from './catch-ups.ts';
import type { WatchDelivery } from './delivery.ts';
import { LargeRevision } from './large-revision.ts';
import type { WatchMeter } from './metrics.ts';
import { type StreamedPorts, StreamedResponses } from './streamed-responses.ts';
import type { WatchStreams } from './streams.ts';

export interface FeedOptions {
	/** History records per slice. */
	readonly sliceRecords: number;
	/** The size above which a revision is streamed, and the size of its pages. Only tests override the defaults. */
	readonly revisionLimits?: StepLimits;
	readonly pageLimits?: StepLimits;
}

/** Implemented by actors/api/revision-pins.ts. */
export interface WatchPins {
	pin(revision: number, progressOf?: () => number): () => void;
	tick(): void;
}

export interface FeedParts {
	readonly readers: ReaderProvider;
	readonly streams: WatchStreams;
	readonly delivery: WatchDelivery;
	readonly meter: WatchMeter;
}

/** The source of a watch actor's events. */
export interface WatchHistory {
	/** The latest revision that the store actor has announced. */
	readonly visibleRevision: number;
	readonly liveRevision: number;
	readonly liveWatchers: number;
	readonly isUpToDate: boolean;
	/** True if work remains that needs another iteration. */
	readonly hasPendingWork: boolean;
	/** The lowest revision that an unparked watcher has yet to read. Infinity or undefined if these watchers have read everything. */
	readonly oldestUnreadRevision?: number;
	/** Absent if the source has its events in memory, and so streams no responses. */
	readonly streamed?: StreamedResponses;
	start(generation: number): void;
	changed(message: Changed): void;
	/** Starts sending events to a new watcher, or to a parked watcher whose stream has credit again. */
	attach(watcher: Watcher): void;
	/** Removes the watcher, whatever its state. */
	remove(watcher: Watcher): void;
	/** True if the watcher has been sent all of its events up to `visibleRevision`. */
	isSynced(watcher: Watcher): boolean;
	/** Returns the revision up to which the watcher has been sent all of its events and no later one, or null if that cannot be reported yet. */
	positionOf(watcher: Watcher): number | null;
	/** Sends the next slice to the live watchers. Called once per iteration. */
	advance(): void;
	/** Sends the next slice to some of the lagging watchers. Runs as its own task, separately from advance(). */
	catchUp(): void;
	close(): void;
}

const REVISION_LIMITS: StepLimits = { recordsMax: WATCH_REVISION_RECORDS_MAX, bytesMax: WATCH_REVISION_BYTES_MAX };
const PAGE_LIMITS: StepLimits = { recordsMax: 2_000, bytesMax: MESSAGE_PAGE_BYTES };

export class WatchFeed implements CatchUpFeed, WatchHistory {
	readonly recent = new RecentHistory();
	readonly revisionLimits: StepLimits;
	readonly streamed: StreamedResponses;
	readonly #pageLimits: StepLimits;
	readonly #streamedPorts: StreamedPorts;
	readonly #sliceRecords: number;
	readonly #parts: FeedParts;
	/** The live watchers. Invariant: each has been sent all of its events up to #live, apart from those of a large revision in progress. */
	readonly #index = new WatchIndex();
	readonly #catchUps: CatchUps;
	/** Set while revision #live is large and is being distributed to the live watchers. */
	#large: LargeRevision | null = null;
	#reader: EngineReader | null = null;
	#generation = -1;
	/** #visible is the latest revision that the store has announced. #live is the position of the live watchers, and never exceeds #visible. */
	#visible = 0;
	#live = 0;
	#compactRevision = -1;

	constructor({ sliceRecords, revisionLimits, pageLimits }: FeedOptions, parts: FeedParts, pins: WatchPins | null) {
		this.revisionLimits = revisionLimits ?? REVISION_LIMITS;
		this.#pageLimits = pageLimits ?? PAGE_LIMITS;
		// The preceding revision has the values for prev_kv.
		const pinEvents = (revision: number, progressOf?: () => number): (() => void) => pins?.pin(revision - 1, progressOf) ?? (() => {});
		this.#streamedPorts = { feed: this, streams: parts.streams, delivery: parts.delivery, pinEvents };
		this.streamed = new StreamedResponses(this.#pageLimits, this.#streamedPorts);
		this.#sliceRecords = sliceRecords;
		this.#parts = parts;
		this.#catchUps = new CatchUps(sliceRecords, this);
	}

	get visibleRevision(): number {
		return this.#visible;
	}

	get liveWatchers(): number {
		return this.#index.size;
	}

	get liveRevision(): number {
		return this.#live;
	}

	get isUpToDate(): boolean {
		return this.#live === this.#visible && this.#large === null;
	}

	get hasPendingWork(): boolean {
		return !this.isUpToDate || !this.#catchUps.isIdle || !this.streamed.isIdle;
	}

	get oldestUnreadRevision(): number {
		const live = this.isUpToDate ? Number.POSITIVE_INFINITY : (this.#large?.revision ?? this.#live + 1);
		return Math.min(live, this.#catchUps.oldestRevision, this.streamed.oldestRevision);
	}

	start(generation: number): void {
		this.#open(generation);
		const { revision, compactRevision } = this.read(readStoreState);
		this.#visible = revision;
		this.#live = revision;
		this.#compactRevision = compactRevision;
	}

	close(): void {
		this.#reader?.close();
		this.#reader = null;
	}

	changed({ generation, revision, compactRevision, records }: Changed): void {
		if (generation > this.#generation) {
			this.#open(generation);
		}
		if (records.length === 0) {
			this.recent.clear();
		} else {
			assert(
				revision - records.length === this.#visible,
				() => `${records.length} revisions ending at ${revision} do not follow revision ${this.#visible}`,
			);
			this.recent.add(this.#visible + 1, records);
		}
		// A message that was queued before start() may carry an older revision than the one that start() read from LMDB.
		this.#visible = Math.max(this.#visible, revision);
		this.#compactRevision = Math.max(this.#compactRevision, compactRevision);
	}

	attach(watcher: Watcher): void {
		if (watcher.next < this.#compactRevision) {
			this.#cancel(watcher, this.#compactRevision);
		} else {
			this.#catchUps.attach(watcher);
		}
	}

	remove(watcher: Watcher): void {
		if (watcher.interest !== null) {
			watcher.interest.index.remove(watcher);
		} else if (!watcher.stream.unpark(watcher)) {
			assert(this.#catchUps.forget(watcher), () => `watcher ${watcher.id} is not indexed, parked or queued`);
		}
	}

	reschedule(watcher: Watcher, from: number): void {
		assert(watcher.interest !== null, 'rescheduled a watcher that is in no index');
		watcher.interest.index.remove(watcher);
		watcher.next = Math.max(watcher.next, from);
		if (this.#parts.streams.hasCredit(watcher.stream)) {
			this.#catchUps.attach(watcher);
		} else {
			watcher.stream.park(watcher);
		}
	}

	maybePark(watcher: Watcher, from: number): void {
		if (!this.#parts.streams.hasCredit(watcher.stream)) {
			this.reschedule(watcher, from);
		}
	}

	/** A watcher that starts at a future revision is not synced until the store reaches that revision (etcd-io/etcd#20221). */
	isSynced(watcher: Watcher): boolean {
		return this.isUpToDate && watcher.interest?.index === this.#index && watcher.next <= this.#live + 1;
	}

	positionOf(watcher: Watcher): number | null {
		return this.isSynced(watcher) ? this.#visible : null;
	}

	advance(): void {
		if (this.isUpToDate) {
			return;
		}
		if (this.#large !== null) {
			this.#large = this.#large.step() ? null : this.#large;
			return;
		}
		if (this.#index.size === 0) {
			this.#live = this.#visible;
			return;
		}
		const slice = this.read((view) => this.#readLive(view));
		// Update #live before sending, so that a watcher that is rescheduled during delivery counts as lagging.
		this.#live = slice.upTo;
		this.#large = slice.endsLarge ? this.beginLarge(slice.upTo, this.#index) : null;
		for (const interest of slice.touched) {
			this.deliver(interest);
		}
	}

	/** Does nothing once the reader is closed, because this task may still be queued at shutdown. */
	catchUp(): void {
		if (this.#reader !== null) {
			this.#catchUps.step();
			this.streamed.step();
		}
	}

	read<T>(work: (view: ReadView) => T): T {
		assert(this.#reader !== null, 'the store reader is not open');
		return this.#reader.read(work);
	}

	readHistory<T>(work: (history: HistoryView) => T): T {
		return this.read((view) => work({ view, recent: this.recent }));
	}

	beginLarge(revision: number, index: WatchIndex): LargeRevision {
		return new LargeRevision(revision, index, this.#pageLimits, { ...this.#streamedPorts, streamed: this.streamed });
	}

	deliver(interest: Interest): void {
		const { meter, delivery } = this.#parts;
		meter.sendEvents(() => delivery.deliver(interest, this));
	}

	makeLive(watcher: Watcher): void {
		this.#index.add(watcher);
	}

	cancelCompacted(watcher: Watcher, compactRevision: number): void {
		this.remove(watcher);
		this.#cancel(watcher, compactRevision);
	}

	/** Cancels a compacted watcher that has already been removed from the feed. */
	#cancel(watcher: Watcher, compactRevision: number): void {
		const { streams, delivery } = this.#parts;
		streams.removeCompacted(watcher);
		delivery.respond(watcher.stream, encodeWatchCompacted(delivery.header, watcher.id, compactRevision));
	}

	/** Installing a snapshot creates a new store directory (generation). Its history extends the old one, so watchers resume (etcd-io/etcd#15271). */
	#open(generation: number): void {
		this.#reader?.close();
		this.#reader = this.#parts.readers.openGeneration(generation);
		this.#generation = generation;
	}

	#readLive(view: ReadView): Slice {
		const from = this.#live + 1;
		// Compaction does not affect the records cached in `recent`, so the check is needed only when reading from the store.
		const isWhole = from >= this.recent.first || this.#checkCompaction(view, from);
		return readSlice(view, this.#index, {
			from,
			upTo: this.#visible,
			recordsMax: this.#sliceRecords,
			bytesMax: WATCH_SLICE_BYTES,
			revisionLimits: this.revisionLimits,
			isWhole,
			recent: this.recent,
		});
	}

	/** Cancels the live watchers whose next revision is compacted. Returns true if the history is complete from revision `from`. */
	#checkCompaction(view: ReadView, from: number): boolean {
		const state = readStoreState(view);
		const gap = readHistoryGap(view);
		if (!isHistoryComplete(state, from) || from < gap) {
			const oldest = Math.max(state.compactRevision, gap);
			for (const watcher of this.#index.watchers()) {
				if (watcher.next < oldest) {
					this.cancelCompacted(watcher, oldest);
				}
			}
		}
		return isUntouched(state, from) && from > gap;
	}
}
