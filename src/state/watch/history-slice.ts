/**
 * Reads a slice (batch) of revisions from the history, and adds each event to the matching interests (groups of watchers of one key or range). A
 * slice ends at the first revision boundary after it reaches its record or byte limit, so a revision is never split. A slice also ends at
 * a large revision, whose events it leaves out (actors/watch/large-revision.ts).
 */
import { type ReadView, skim, type Visit } from '../../base/engine.ts';
import { TREE } from '../../base/store-trees.ts';
import { getHistory, HEADER_BYTES, readMainAt, readSubAt, revisionKey, verifyRecord } from '../mvcc/history.ts';
import { locateKey } from '../mvcc/stored-key-value.ts';
import { releaseEvents, type WatchEvent } from './event-encoding.ts';
import { lengthOf } from './event-memory.ts';
import type { Interest } from './interest.ts';
import type { RecentHistory } from './recent-history.ts';
import { type Change, encodeChange, type HistoryView } from './record-events.ts';
import type { StepLimits } from './revision-span.ts';
import type { WatchIndex } from './watch-index.ts';

export interface SliceRequest {
	/** Both bounds are inclusive. */
	readonly from: number;
	readonly upTo: number;
	readonly recordsMax: number;
	readonly bytesMax: number;
	/** A revision that continues beyond these limits is large. */
	readonly revisionLimits: StepLimits;
	/** True if all records of these revisions are still present (none were compacted). */
	readonly isWhole: boolean;
	/** Revisions that are applied but not yet committed to LMDB. They may be missing from the LMDB view. */
	readonly recent: RecentHistory;
}

export interface Slice {
	/** All events up to this revision have been collected. */
	readonly upTo: number;
	/** True if revision `upTo` is large. None of its events were collected. */
	readonly endsLarge: boolean;
	/** The interests that received events. */
	readonly touched: readonly Interest[];
}

type GetRecord = (main: number, sub: number) => Uint8Array | null;

/** Slices with at most this many revisions use point lookups, because starting a scan costs as much as twenty lookups. */
const POINT_LOOKUPS_MAX = 4;

/** The events stay valid until the next slice is read anywhere on this thread. */
export function readSlice(view: ReadView, index: WatchIndex, request: SliceRequest): Slice {
	releaseEvents();
	const { recent } = request;
	const get: GetRecord = (main, sub) => (main >= recent.first ? recent.get(main, sub) : getHistory(view, main, sub));
	const collector = new EventCollector({ view, recent }, index, request.revisionLimits);
	if (request.from >= recent.first || (request.isWhole && request.upTo - request.from < POINT_LOOKUPS_MAX)) {
		return lookUp(get, collector, request);
	}
	const upTo = Math.min(request.upTo, recent.first - 1);
	let records = 0;
	let last = request.from - 1;
	let isCut = false;
	const visit: Visit = (key, record) => {
		const main = readMainAt(key, 0);
		if (main !== last && (records >= request.recordsMax || collector.bytes >= request.bytesMax)) {
			isCut = true;
			return false;
		}
		last = main;
		records++;
		isCut = !collector.take(main, readSubAt(key, 0), record);
		return !isCut;
	};
	skim(view, TREE.history, revisionKey(request.from, 0), revisionKey(upTo + 1, 0), visit);
	return collector.finish(isCut ? last : upTo);
}

/** Reads the slice with point lookups. This relies on the records of each revision being numbered consecutively from 0. */
function lookUp(get: GetRecord, collector: EventCollector, { from, upTo, recordsMax, bytesMax }: SliceRequest): Slice {
	let records = 0;
	let main = from;
	for (; main <= upTo && records < recordsMax && collector.bytes < bytesMax; main++) {
		let sub = 0;
		for (let record = get(main, sub); record !== null; record = get(main, sub)) {
			if (!collector.take(main, sub, record)) {
				return collector.finish(main);
			}
			sub++;
		}
		records += sub;
	}
	return collector.finish(main - 1);
}

class EventCollector {
	/** Total size of the encoded events. */
	bytes = 0;
	readonly #touched: Interest[] = [];
	readonly #history: HistoryView;
	readonly #revisionLimits: StepLimits;
	/** The current revision, and the value of `bytes` at its start. */
	#revision = 0;
	#bytesBefore = 0;
	#isLarge = false;
	readonly #index: WatchIndex;
	/** The first `#hitCount` elements are the interests that match the current record. */
	readonly #hits: Interest[] = [];
	#hitCount = 0;
	readonly #hit = (interest: Interest): void => {
		this.#hits[this.#hitCount++] = interest;
	};

	constructor(history: HistoryView, index: WatchIndex, revisionLimits: StepLimits) {
		this.#history = history;
		this.#index = index;
		this.#revisionLimits = revisionLimits;
	}

	/** Returns false if the record's revision is large, which ends the slice. */
	take(main: number, sub: number, record: Uint8Array): boolean {
		if (main !== this.#revision) {
			this.#revision = main;
			this.#bytesBefore = this.bytes;
		}
		this.#isLarge = sub >= this.#revisionLimits.recordsMax || this.bytes - this.#bytesBefore >= this.#revisionLimits.bytesMax;
		if (!this.#isLarge) {
			this.#collect(main, sub, record);
		}
		return !this.#isLarge;
	}

	finish(upTo: number): Slice {
		if (this.#isLarge) {
			for (const interest of this.#touched) {
				interest.dropEvents(upTo);
			}
		}
		return { upTo, endsLarge: this.#isLarge, touched: this.#touched };
	}

	#collect(main: number, sub: number, record: Uint8Array): void {
		verifyRecord(main, sub, record);
		this.#hitCount = 0;
		this.#index.match(locateKey(record, HEADER_BYTES), this.#hit);
		if (this.#hitCount === 0) {
			return;
		}
		const event = this.#encode({ main, sub, record });
		for (let i = 0; i < this.#hitCount; i++) {
			const interest = this.#hits[i] as Interest;
			if (interest.push(event)) {
				this.#touched.push(interest);
			}
		}
	}

	#encode(change: Change): WatchEvent {
		let wantsWithoutPrevious = false;
		let wantsPrevious = false;
		for (let i = 0; i < this.#hitCount; i++) {
			const { watchers, prevKvs } = this.#hits[i] as Interest;
			wantsWithoutPrevious ||= prevKvs < watchers.length;
			wantsPrevious ||= prevKvs > 0;
		}
		const event = encodeChange(this.#history, change, { withoutPrevious: wantsWithoutPrevious, withPrevious: wantsPrevious });
		this.bytes += lengthOf(event.withoutPrevious) + lengthOf(event.withPrevious);
		return event;
	}
}
