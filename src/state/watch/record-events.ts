/** Converts a history record into a watch event. The record's checksums must already have been verified. */
import { assert } from '../../base/assert.ts';
import type { ReadView } from '../../base/engine.ts';
import {
	HEADER_BYTES,
	headerOf,
	isCompressedAt,
	isTombstoneAt,
	keyValueSizeAt,
	peekBody,
	peekHistory,
	readBody,
	readHeader,
} from '../mvcc/history.ts';
import { encodeEvent, eventSize, type WatchEvent } from './event-encoding.ts';
import type { RecentHistory } from './recent-history.ts';

/** The whole history: the records in LMDB, followed by those that are not yet committed to it. */
export interface HistoryView {
	readonly view: ReadView;
	readonly recent: RecentHistory;
}

export interface Change {
	readonly main: number;
	readonly sub: number;
	readonly record: Uint8Array;
}

/** The encodings of an event that its watchers need. */
export interface Encodings {
	readonly withoutPrevious: boolean;
	readonly withPrevious: boolean;
}

/** Guards against an endless loop in findPrevious(). The number of changes to a key in one revision is bounded by the size of a txn. */
const STEPS_MAX = 1_000_000;

export function encodeChange(history: HistoryView, change: Change, needed: Encodings): WatchEvent {
	const { main: revision, sub, record } = change;
	const kv = isCompressedAt(record, 0) ? readBody(history.view, revision, sub, record) : record.subarray(HEADER_BYTES);
	const isDelete = isTombstoneAt(record, 0);
	const withoutPrevious = needed.withoutPrevious ? encodeEvent({ revision, isDelete, kv, previous: null }) : null;
	const found = needed.withPrevious ? findPrevious(history, change) : null;
	const previous = found === null ? null : peekBody(history.view, found.main, found.sub, found.record);
	const withPrevious = needed.withPrevious ? encodeEvent({ revision, isDelete, kv, previous }) : null;
	return { revision, isDelete, withoutPrevious, withPrevious };
}

/** Returns the size of the encoded event, without decompressing any value. */
export function measureChange(history: HistoryView, change: Change, withPrevious: boolean): number {
	const previous = withPrevious ? findPrevious(history, change) : null;
	return eventSize({
		revision: change.main,
		isDelete: isTombstoneAt(change.record, 0),
		kvBytes: keyValueSizeOf(change),
		previousBytes: previous === null ? null : keyValueSizeOf(previous),
	});
}

function keyValueSizeOf({ record }: Change): number {
	return keyValueSizeAt(record, 0, record.length);
}

/**
 * Returns the key's record as of the previous revision, as etcd does, or null if the key did not exist or that record was compacted. The result is
 * not verified, and is valid until the next read.
 */
function findPrevious({ view, recent }: HistoryView, change: Change): Change | null {
	let header = headerOf(change.record);
	for (let step = 0; step < STEPS_MAX; step++) {
		const { previousMain: main, previousSub: sub } = header;
		// A put after a deletion creates the key, even if the deletion is in the same revision.
		if (main === 0 || header.previousIsTombstone) {
			return null;
		}
		const record = main >= recent.first ? recent.get(main, sub) : peekHistory(view, main, sub);
		if (record === null) {
			return null;
		}
		if (main < change.main) {
			return { main, sub, record };
		}
		header = readHeader(main, sub, record);
	}
	assert(false, `more than ${STEPS_MAX} changes of one key at revision ${change.main}`);
}
