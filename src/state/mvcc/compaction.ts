/**
 * The sweep is the physical part of a compaction. It deletes old versions in slices (short steps) to keep transactions short. The sweep's position is
 * saved in the store state, so that it can resume after a restart.
 *
 * A compaction at revision R drops every record that is superseded by another at or below R. It also drops every tombstone below R. If that tombstone
 * is the key's newest version, the key is removed from the `latest` tree too. A tombstone exactly at R stays until the next compaction, because a
 * watch that starts at R must see it. The store's newest record is therefore never dropped.
 * The sweep visits only the records from the previous compaction's revision up to R, so its cost does not depend on the store size. For each record,
 * it drops the preceding version of the key. It drops the record itself only if that is a tombstone below R. Only in a small store are the surviving
 * records then read, to complete the hash (compaction-hash.ts).
 */
import { assert } from '../../base/assert.ts';
import { copyBytes } from '../../base/bytes.ts';
import { type ReadView, skim, type WriteView } from '../../base/engine.ts';
import { TREE } from '../../base/store-trees.ts';
import { type BasePage, SweepHash } from './compaction-hash.ts';
import { headerOf, keyOf, readRevisionKey, removeHistory, revisionKey, verifyRecord } from './history.ts';
import { LATEST, type LatestTree } from './latest-tree.ts';
import type { StoreState } from './store-state.ts';

interface SweptRecord {
	readonly main: number;
	readonly sub: number;
	readonly previousMain: number;
	readonly previousSub: number;
	/** The key, if this record is a tombstone that must be dropped. */
	readonly deadKey: Uint8Array | null;
}

const PAGE_RECORDS = 32;
const PAGE_BYTES = 128 * 2 ** 10;
const DEFAULTS = { heldAt: Number.MAX_SAFE_INTEGER, latest: LATEST, pageRecords: PAGE_RECORDS, hashesBase: true };

export function isSweepPending(state: StoreState): boolean {
	return state.sweptRevision < state.compactRevision;
}

/**
 * Returns true if history still holds every change from revision `from` on, except changes overwritten within the same revision. This is always true
 * at or above the compaction revision. For a lower `from`, it is true until the sweep reaches `from`.
 */
export function isHistoryComplete(state: StoreState, from: number): boolean {
	if (from >= state.compactRevision) {
		return true;
	}
	return isSweepPending(state) && (from > state.sweepMain || (from === state.sweepMain && state.sweepSub === 0));
}

/** Returns true if history still holds every record from revision `from` on, including those overwritten within the same revision. */
export function isUntouched(state: StoreState, from: number): boolean {
	return from > state.compactRevision || (isSweepPending(state) && from > state.sweepMain);
}

/**
 * Returns true if a read at `revision` that started before a compaction can continue. Records that are visible at `revision` are not dropped until
 * the sweep has passed that revision.
 */
export function isStillReadable(state: StoreState, revision: number): boolean {
	return revision >= state.compactRevision || (isSweepPending(state) && state.sweepMain <= revision);
}

/** Makes earlier revisions unreadable immediately. If a sweep is in progress, it continues up to the new revision. */
export function beginCompaction(state: StoreState, revision: number): void {
	assert(revision > state.compactRevision, () => `compaction revision ${revision} is not above the previous one, ${state.compactRevision}`);
	if (state.compactRevision >= 0 && state.sweepMain >= state.compactRevision) {
		// Rewind: the sweep kept any tombstones exactly at the old compaction revision, and must now drop them.
		state.sweepMain = state.compactRevision;
		state.sweepSub = 0;
	}
	state.compactRevision = revision;
}

/** Bounds the work of one slice. The sweep checks the budget every few records, so that it never delays other requests for long. */
export interface SliceBudget {
	/** `records` is the number of records visited since the last call. */
	isSpent(records: number): boolean;
}

export interface SliceOptions {
	/** The oldest revision pinned by a read in progress. The sweep does not go beyond this revision. */
	readonly heldAt: number;
	/** If false, the compaction's hash is completed only on request. */
	readonly hashesBase: boolean;
	/** Only tests override `latest` and `pageRecords`. */
	readonly latest: LatestTree;
	readonly pageRecords: number;
	/** Incremented for each dropped history record. */
	readonly tally: { dropped: number };
}

/**
 * Sweeps pages (batches of records) until the budget is spent. Updates `state`, which the caller must write in the same transaction. Must be called
 * only while a sweep is pending. Returns false if the sweep is blocked by a read that has pinned a revision.
 */
export function compactSlice(view: WriteView, state: StoreState, budget: SliceBudget, options: Partial<SliceOptions> = {}): boolean {
	const { heldAt, latest, pageRecords, tally, hashesBase } = { ...DEFAULTS, tally: { dropped: 0 }, ...options };
	assert(isSweepPending(state), 'no sweep is pending');
	const end = Math.min(state.compactRevision, heldAt);
	const hash = new SweepHash(view, state);
	let isDone = false;
	let isSpent = false;
	while (!isDone && !isSpent) {
		const page = nextPage(view, state, { end, records: pageRecords, hash });
		for (const record of page.records) {
			tally.dropped += dropSuperseded(view, state, record, latest);
		}
		const last = page.records.at(-1);
		if (last !== undefined) {
			state.sweepMain = last.main;
			state.sweepSub = last.sub + 1;
		}
		isDone = page.isLast;
		isSpent = !isDone && budget.isSpent(page.records.length);
	}
	const isBlocked = isDone && end < state.compactRevision;
	if (isDone && !isBlocked && finishHash(view, state, hash, budget, hashesBase ? { records: pageRecords, bytes: PAGE_BYTES } : null)) {
		state.sweptRevision = state.compactRevision;
		state.sweepMain = state.compactRevision;
		state.sweepSub = 0;
	}
	hash.write(view);
	return !isBlocked;
}

/** Returns false if the budget ran out before the hash was complete. */
function finishHash(view: ReadView, state: StoreState, hash: SweepHash, budget: SliceBudget, page: BasePage | null): boolean {
	while (!hash.addBase(view, state.compactRevision, page)) {
		if (budget.isSpent(page?.records ?? 0)) {
			return false;
		}
	}
	return true;
}

interface PageOptions {
	readonly end: number;
	readonly records: number;
	readonly hash: SweepHash;
}

/** Collects the records without deleting any, because a tree must not be modified during a scan. */
function nextPage(
	view: ReadView,
	state: StoreState,
	{ end, records: pageRecords, hash }: PageOptions,
): { readonly records: readonly SweptRecord[]; readonly isLast: boolean } {
	const records: SweptRecord[] = [];
	let read = 0;
	let isLast = true;
	const lo = revisionKey(state.sweepMain, state.sweepSub);
	const hi = revisionKey(end + 1, 0);
	skim(view, TREE.history, lo, hi, (key, bytes) => {
		const { main, sub } = readRevisionKey(key);
		verifyRecord(main, sub, bytes);
		const header = headerOf(bytes);
		hash.addChange(main, sub, bytes);
		const dead = header.tombstone && main < state.compactRevision;
		const deadKey = dead ? copyBytes(keyOf(bytes)) : null;
		records.push({ main, sub, previousMain: header.previousMain, previousSub: header.previousSub, deadKey });
		read += bytes.length;
		isLast = records.length < pageRecords && read < PAGE_BYTES;
		return isLast;
	});
	return { records, isLast };
}

/** Returns the number of history records dropped. */
function dropSuperseded(view: WriteView, state: StoreState, record: SweptRecord, latest: LatestTree): number {
	const superseded = record.previousMain > 0 ? 1 : 0;
	if (superseded > 0) {
		removeHistory(view, record.previousMain, record.previousSub, state);
	}
	if (record.deadKey === null) {
		return superseded;
	}
	removeHistory(view, record.main, record.sub, state);
	const newest = latest.get(view, record.deadKey);
	if (newest !== null && newest.main === record.main && newest.sub === record.sub) {
		latest.remove(view, record.deadKey);
	}
	return superseded + 1;
}
