/**
 * Brings lagging (etcd's "unsynced") watchers up to date. A catch-up is a group of watchers that read the history together. It reads one batch of
 * records (a slice) per iteration, so that writes and live (synced) watchers never wait long. Its watchers become live when no history is left.
 *
 * A limited number of catch-ups run round-robin. Part of that capacity is reserved for watchers that are only slightly behind, so that a reconnecting
 * client does not wait for clients that read the whole history. If no catch-up is available, the watcher is queued.
 */
import { assert } from '../../base/assert.ts';
import type { ReadView } from '../../base/engine.ts';
import { WATCH_CATCH_UP_WATCHERS_MAX, WATCH_CATCH_UPS_MAX, WATCH_FAR_CATCH_UPS_MAX, WATCH_SLICE_BYTES } from '../../base/limits.ts';
import { readHistoryGap } from '../../state/mvcc/history-gap.ts';
import { readStoreState } from '../../state/mvcc/store-state.ts';
import { readSlice, type Slice } from '../../state/watch/history-slice.ts';
import type { Interest } from '../../state/watch/interest.ts';
import type { RecentHistory } from '../../state/watch/recent-history.ts';
import type { StepLimits } from '../../state/watch/revision-span.ts';
import { WatchIndex } from '../../state/watch/watch-index.ts';
import type { Watcher } from '../../state/watch/watcher.ts';
import type { LargeRevision } from './large-revision.ts';

export interface CatchUpFeed {
	/** All events up to this revision have been sent to the live watchers. */
	readonly liveRevision: number;
	read<T>(work: (view: ReadView) => T): T;
	readonly recent: RecentHistory;
	readonly revisionLimits: StepLimits;
	beginLarge(revision: number, index: WatchIndex): LargeRevision;
	deliver(interest: Interest): void;
	/** Pauses (parks) the watcher if its stream has no flow-control credit. The watcher later resumes at revision `from`. */
	maybePark(watcher: Watcher, from: number): void;
	/** Adds a caught-up watcher to the WatchIndex of live watchers. The watcher must not be in any WatchIndex. */
	makeLive(watcher: Watcher): void;
	/** Cancels a watcher whose next revision has been compacted. */
	cancelCompacted(watcher: Watcher, compactRevision: number): void;
}

interface CatchUp {
	readonly index: WatchIndex;
	readonly isFar: boolean;
	/** The first revision of the next slice. */
	position: number;
	/** Set while the revision before `position` is large and is being distributed. */
	large: LargeRevision | null;
}

/** How many queued watchers are reconsidered when a catch-up ends. */
const WAITING_RETRIED_MAX = WATCH_CATCH_UP_WATCHERS_MAX;

/** Only catch-ups with at most this many watchers check for credit before reading. In a larger catch-up, some stream usually has credit. */
const CREDIT_CHECK_WATCHERS_MAX = 4;

export class CatchUps {
	readonly #sliceRecords: number;
	readonly #feed: CatchUpFeed;
	/** In round-robin order. */
	readonly #catchUps: CatchUp[] = [];
	readonly #waiting = new Set<Watcher>();

	constructor(sliceRecords: number, feed: CatchUpFeed) {
		this.#sliceRecords = sliceRecords;
		this.#feed = feed;
	}

	get isIdle(): boolean {
		return this.#catchUps.length === 0;
	}

	/** The lowest revision that a catch-up or a queued watcher has yet to read, or infinity if there is none. */
	get oldestRevision(): number {
		let oldest = Math.min(...this.#catchUps.map(({ position }) => position));
		for (const watcher of this.#waiting) {
			oldest = Math.min(oldest, watcher.next);
		}
		return oldest;
	}

	/** Makes the watcher live, adds it to a catch-up, or queues it, depending on its next revision. The watcher must not be in any WatchIndex. */
	attach(watcher: Watcher): void {
		const { liveRevision } = this.#feed;
		if (watcher.next > liveRevision) {
			this.#feed.makeLive(watcher);
			return;
		}
		const catchUp = this.#catchUps.find((each) => this.#canJoin(each, watcher.next)) ?? this.#begin(watcher.next, liveRevision);
		if (catchUp === null) {
			this.#waiting.add(watcher);
		} else {
			catchUp.index.add(watcher);
		}
	}

	/** Removes the watcher from the queue. Returns false if it was not queued. */
	forget(watcher: Watcher): boolean {
		return this.#waiting.delete(watcher);
	}

	step(): void {
		const catchUp = this.#catchUps.shift();
		if (catchUp === undefined) {
			return;
		}
		this.#advance(catchUp);
		if (catchUp.large !== null || (catchUp.index.size > 0 && catchUp.position <= this.#feed.liveRevision)) {
			this.#catchUps.push(catchUp);
			return;
		}
		for (const watcher of catchUp.index.watchers()) {
			catchUp.index.remove(watcher);
			// The live watchers may still be receiving a large revision that this watcher already has.
			watcher.next = Math.max(watcher.next, catchUp.position);
			this.#feed.makeLive(watcher);
		}
		this.#attachWaiting();
	}

	#advance(catchUp: CatchUp): void {
		if (catchUp.large !== null) {
			catchUp.large = catchUp.large.step() ? null : catchUp.large;
			return;
		}
		const slice = this.#feed.read((view) => this.#slice(view, catchUp));
		catchUp.large = slice.endsLarge ? this.#feed.beginLarge(slice.upTo, catchUp.index) : null;
		for (const interest of slice.touched) {
			this.#feed.deliver(interest);
		}
	}

	#begin(position: number, liveRevision: number): CatchUp | null {
		const isFar = liveRevision - position >= this.#sliceRecords;
		const isFull = isFar && this.#catchUps.filter((each) => each.isFar).length >= WATCH_FAR_CATCH_UPS_MAX;
		if (isFull || this.#catchUps.length >= WATCH_CATCH_UPS_MAX) {
			return null;
		}
		const catchUp = { index: new WatchIndex(), isFar, position, large: null };
		this.#catchUps.push(catchUp);
		return catchUp;
	}

	/** Reads the next slice. Advances `position` before any event is sent, so that a watcher that must reread the slice cannot rejoin this catch-up. */
	#slice(view: ReadView, catchUp: CatchUp): Slice {
		const from = catchUp.position;
		this.#cancelCompacted(catchUp, Math.max(readStoreState(view).compactRevision, readHistoryGap(view)));
		if (catchUp.index.size <= CREDIT_CHECK_WATCHERS_MAX) {
			// First park the watchers whose streams have no credit: anything read for them now would have to be read again.
			for (const watcher of catchUp.index.watchers()) {
				this.#feed.maybePark(watcher, from);
			}
		}
		if (catchUp.index.size === 0) {
			return { upTo: from - 1, endsLarge: false, touched: [] };
		}
		const { liveRevision } = this.#feed;
		assert(from <= liveRevision, () => `catch-up position ${from} is beyond the live revision ${liveRevision}`);
		const bounds = {
			recordsMax: this.#sliceRecords,
			bytesMax: WATCH_SLICE_BYTES,
			revisionLimits: this.#feed.revisionLimits,
		};
		const slice = readSlice(view, catchUp.index, { from, upTo: liveRevision, ...bounds, isWhole: false, recent: this.#feed.recent });
		catchUp.position = slice.upTo + 1;
		return slice;
	}

	/** Cancels the watchers whose next revision is compacted. They would otherwise silently miss events (etcd-io/etcd#17529). */
	#cancelCompacted(catchUp: CatchUp, compactRevision: number): void {
		if (catchUp.position >= compactRevision) {
			return;
		}
		for (const watcher of catchUp.index.watchers()) {
			if (watcher.next < compactRevision) {
				this.#feed.cancelCompacted(watcher, compactRevision);
			}
		}
	}

	#attachWaiting(): void {
		let left = WAITING_RETRIED_MAX;
		for (const watcher of this.#waiting) {
			if (left-- === 0) {
				return;
			}
			this.#waiting.delete(watcher);
			this.attach(watcher);
		}
	}

	/** True if the catch-up has capacity and will reach `position` within a few slices. */
	#canJoin(catchUp: CatchUp, position: number): boolean {
		return position >= catchUp.position && position < catchUp.position + this.#sliceRecords && catchUp.index.size < WATCH_CATCH_UP_WATCHERS_MAX;
	}
}
