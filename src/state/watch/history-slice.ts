/**
 * Reads a slice (batch) of revisions from the history, and adds each event to the matching interests (groups of watchers of one key or range). A
 * slice ends at the first revision boundary after it reaches its record or byte limit, so a revision is never split.
 */
import { assert } from '../../base/assert.ts';
import { type ReadView, skim, type Visit } from '../../base/engine.ts';
import { TREE } from '../../base/store-trees.ts';
import {
	getHistory,
	HEADER_BYTES,
	type HistoryHeader,
	headerOf,
	isCompressedAt,
	isTombstoneAt,
	peekBody,
	peekHistory,
	readBody,
	readHeader,
	readMainAt,
	readSubAt,
	revisionKey,
	verifyRecord,
} from '../mvcc/history.ts';
import { locateKey } from '../mvcc/stored-key-value.ts';
import { encodeEvent, releaseEvents, type WatchEvent } from './event-encoding.ts';
import { lengthOf } from './event-memory.ts';
import type { Interest } from './interest.ts';
import type { RecentHistory } from './recent-history.ts';
import type { WatchIndex } from './watch-index.ts';

export interface SliceRequest {
	/** Both bounds are inclusive. */
	readonly from: number;
	readonly upTo: number;
	readonly recordsMax: number;
	readonly bytesMax: number;
	/** True if all records of these revisions are still present (none were compacted). */
	readonly isWhole: boolean;
	/** Revisions that are applied but not yet committed to LMDB. They may be missing from the LMDB view. */
	readonly recent: RecentHistory;
}

export interface Slice {
	/** All events up to this revision have been collected. */
	readonly upTo: number;
	/** The interests that received events. */
	readonly touched: readonly Interest[];
}

type GetRecord = (main: number, sub: number) => Uint8Array | null;

/** Guards against an endless loop in readPrevious(). The number of changes to a key in one revision is bounded by the size of a txn. */
const STEPS_MAX = 1_000_000;
/** Slices with at most this many revisions use point lookups, because starting a scan costs as much as twenty lookups. */
const POINT_LOOKUPS_MAX = 4;

/** The events stay valid until the next slice is read anywhere on this thread. */
export function readSlice(view: ReadView, index: WatchIndex, request: SliceRequest): Slice {
	releaseEvents();
	const { recent } = request;
	const get: GetRecord = (main, sub) => (main >= recent.first ? recent.get(main, sub) : getHistory(view, main, sub));
	const collector = new EventCollector(view, recent, index);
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
		collector.take(main, readSubAt(key, 0), record);
		return true;
	};
	skim(view, TREE.history, revisionKey(request.from, 0), revisionKey(upTo + 1, 0), visit);
	return { upTo: isCut ? last : upTo, touched: collector.touched };
}

/** Reads the slice with point lookups. This relies on the records of each revision being numbered consecutively from 0. */
function lookUp(get: GetRecord, collector: EventCollector, { from, upTo, recordsMax, bytesMax }: SliceRequest): Slice {
	let records = 0;
	let main = from;
	for (; main <= upTo && records < recordsMax && collector.bytes < bytesMax; main++) {
		let sub = 0;
		for (let record = get(main, sub); record !== null; record = get(main, sub)) {
			collector.take(main, sub, record);
			sub++;
		}
		records += sub;
	}
	return { upTo: main - 1, touched: collector.touched };
}

class EventCollector {
	readonly touched: Interest[] = [];
	/** Total size of the encoded events. */
	bytes = 0;
	readonly #view: ReadView;
	readonly #recent: RecentHistory;
	readonly #index: WatchIndex;
	/** The first `#hitCount` elements are the interests that match the current record. */
	readonly #hits: Interest[] = [];
	#hitCount = 0;
	readonly #hit = (interest: Interest): void => {
		this.#hits[this.#hitCount++] = interest;
	};

	constructor(view: ReadView, recent: RecentHistory, index: WatchIndex) {
		this.#view = view;
		this.#recent = recent;
		this.#index = index;
	}

	take(main: number, sub: number, record: Uint8Array): void {
		verifyRecord(main, sub, record, 0, record.length);
		this.#hitCount = 0;
		this.#index.match(locateKey(record, HEADER_BYTES), this.#hit);
		if (this.#hitCount === 0) {
			return;
		}
		const kv = isCompressedAt(record, 0) ? readBody(this.#view, main, sub, record) : record.subarray(HEADER_BYTES);
		const event = this.#encode(main, record, kv);
		for (let i = 0; i < this.#hitCount; i++) {
			const interest = this.#hits[i] as Interest;
			if (interest.push(event)) {
				this.touched.push(interest);
			}
		}
	}

	#encode(main: number, record: Uint8Array, kv: Uint8Array): WatchEvent {
		let wantsWithoutPrevious = false;
		let wantsPrevious = false;
		for (let i = 0; i < this.#hitCount; i++) {
			const { watchers, prevKvs } = this.#hits[i] as Interest;
			wantsWithoutPrevious ||= prevKvs < watchers.length;
			wantsPrevious ||= prevKvs > 0;
		}
		const isDelete = isTombstoneAt(record, 0);
		const withoutPrevious = wantsWithoutPrevious ? encodeEvent({ revision: main, isDelete, kv, previous: null }) : null;
		const previous = wantsPrevious ? readPrevious(this.#view, this.#recent, main, headerOf(record)) : null;
		const withPrevious = wantsPrevious ? encodeEvent({ revision: main, isDelete, kv, previous }) : null;
		this.bytes += lengthOf(withoutPrevious) + lengthOf(withPrevious);
		return { revision: main, isDelete, withoutPrevious, withPrevious };
	}
}

/**
 * Returns the key-value as of the previous revision, as etcd does, or null if the key did not exist or that record was compacted. The result is valid
 * until the next read.
 */
function readPrevious(view: ReadView, recent: RecentHistory, main: number, header: HistoryHeader): Uint8Array | null {
	let { previousIsTombstone, previousMain, previousSub } = header;
	for (let step = 0; step < STEPS_MAX; step++) {
		// A put after a deletion creates the key, even if the deletion is in the same revision.
		if (previousMain === 0 || previousIsTombstone) {
			return null;
		}
		const record = previousMain >= recent.first ? recent.get(previousMain, previousSub) : peekHistory(view, previousMain, previousSub);
		if (record === null) {
			return null;
		}
		if (previousMain < main) {
			return peekBody(view, previousMain, previousSub, record);
		}
		({ previousIsTombstone, previousMain, previousSub } = readHeader(previousMain, previousSub, record));
	}
	assert(false, `more than ${STEPS_MAX} changes of one key at revision ${main}`);
}
