/**
 * The state of the Keys view, as pure functions: one page of rows, the total of the prefix, the open key, and the recent changes.
 *
 * One watch, which starts at the revision of the first listing, marks the parts that a change affects as stale. Stale parts are then read again
 * (session.ts). A gap in the watch, from a compaction, a restart or too many changes, simply marks everything. Stale parts remain visible meanwhile.
 *
 * Invariant: a part that is neither stale nor being read equals the store at the revision that the watch has reached.
 */
import type { KeyHistory, ListedRow, PrefixTotal, ReadResult } from '../../../protocol/interfaces/key-browser.ts';
import type { TailBatch, TailRow } from '../../../protocol/interfaces/key-tail.ts';
import type { Bytes } from './bytes.ts';
import type { Query } from './place.ts';

/** The rows of one page. */
export const PAGE_ROWS = 5_000;
/** Rows beyond the page replace deleted ones, and show where the next page starts. */
const HELD_ROWS_MAX = PAGE_ROWS + 1_000;
const CHANGES_MAX = 50;

/** `hi` is exclusive, and null if the range is unbounded. */
export interface Range {
	readonly lo: Bytes;
	readonly hi: Bytes | null;
}

/** `denied`: the user lacks the permission. `final`: repeating the read is pointless until the page has reconnected. */
export interface Failure {
	readonly failure: 'denied' | 'final' | 'temporary';
	readonly message: string;
}

/** Like KeyListing, with keys as bytes. */
export interface Listing extends ReadResult {
	readonly rows: readonly ListedRow[];
	readonly next: Bytes | null;
	readonly mayWrite: boolean;
}

/** Like KeyHistory, with values as bytes. */
export interface History extends KeyHistory {
	/** When a v2 key expires, on the clock of `performance.now`. */
	readonly expiresAt: number | null;
}

export interface RowList {
	/** Sorted by key. */
	readonly rows: readonly ListedRow[];
	/** The rows cover the keys before this one. Null if they reach the end of the prefix. */
	readonly end: Bytes | null;
	/** Covers all changes that no read has taken up yet. */
	readonly stale: Range | null;
	/** What is left of the stale range that is being read, in several requests. */
	readonly sweep: Range | null;
	readonly mayWrite: boolean;
	readonly problem: Failure | null;
}

/** A part that one request reads. */
export interface Part<T extends ReadResult> {
	readonly value: T | null;
	readonly isStale: boolean;
	readonly problem: Failure | null;
}

export interface Change extends TailRow {
	/** Counts the changes since the watch started. */
	readonly number: number;
}

export interface Model {
	readonly query: Query;
	/** The revision that the watch has reached, or 0 before the first listing. */
	readonly revision: number;
	readonly list: RowList;
	readonly total: Part<PrefixTotal>;
	/** The open key, or empty. */
	readonly key: Bytes;
	readonly history: Part<History>;
	/** Newest first, with keys and values as bytes. */
	readonly changes: readonly Change[];
	/** True if some changes are missing from `changes`. */
	readonly hasGap: boolean;
	/** Why the watch has ended, or empty. */
	readonly watchProblem: string;
}

const UNREAD = { value: null, isStale: true, problem: null } as const;
const ALL_KEYS: Range = { lo: '', hi: null };

export function newModel(query: Query, key: Bytes): Model {
	const list = { rows: [], end: startOf(query), stale: null, sweep: null, mayWrite: false, problem: null };
	return { query, revision: 0, list, total: UNREAD, key, history: UNREAD, changes: [], hasGap: false, watchProblem: '' };
}

export function withOpenKey(model: Model, key: Bytes): Model {
	return key === model.key ? model : { ...model, key, history: UNREAD };
}

/** The keys and values of `batch` are bytes. */
export function withBatch(model: Model, { rows, revision, hasGap, problem }: TailBatch): Model {
	const count = model.changes[0]?.number ?? 0;
	const added = rows.map((row, i) => ({ ...row, number: count + i + 1 })).reverse();
	const next = {
		...rows.reduce(withChange, model),
		revision: revision === 0 ? model.revision : revision,
		changes: added.length === 0 ? model.changes : [...added, ...model.changes].slice(0, CHANGES_MAX),
		hasGap: model.hasGap || hasGap,
		watchProblem: problem,
	};
	return hasGap ? allStale(next) : next;
}

export function allStale(model: Model): Model {
	return { ...model, list: withStale(model.list, ALL_KEYS), total: stale(model.total), history: stale(model.history) };
}

/** The watch truncates long keys, so a change stands for all keys that start with its key. */
function withChange(model: Model, { key, keyBytes }: TailRow): Model {
	const { query, list, total, history } = model;
	const isTruncated = key.length < keyBytes;
	const range = wholeRows({ lo: key, hi: isTruncated ? endOfPrefix(key) : `${key}\0` }, query);
	const isListed = (isTruncated || key.includes(query.find)) && isBefore(startOf(query), range.hi);
	const isOpen = isTruncated ? model.key.startsWith(key) : model.key === key;
	return { ...model, list: isListed ? withStale(list, range) : list, total: stale(total), history: isOpen ? stale(history) : history };
}

/** Chooses the range to list next: missing rows first, then stale ones. `range` is null if the list is current. */
export function startListing(model: Model): { readonly model: Model; readonly range: Range | null } {
	const { list, query } = model;
	if (isLoading(list) && list.end !== null) {
		return { model, range: { lo: list.end, hi: null } };
	}
	// `end` may have cut the sweep short inside a folder, and have moved on since.
	const sweep = within(list.sweep && { ...wholeRows(list.sweep, query), lo: list.sweep.lo }, query, list);
	const range = sweep ?? within(list.stale, query, list);
	return { model: { ...model, list: { ...list, sweep: range, stale: sweep === null ? null : list.stale } }, range };
}

/** `revision` is that of the model when the read started. An older result may lack a change that the watch had already reported. */
export function finishListing(model: Model, read: { readonly range: Range; readonly revision: number }, result: Listing | Failure): Model {
	const { list } = model;
	if ('failure' in result) {
		const kept = result.failure === 'denied' ? { ...newModel(model.query, model.key), history: model.history } : model;
		// A user may be allowed to read the open key but not its prefix. The key is then read again with each failed listing.
		return { ...kept, list: { ...kept.list, problem: result }, history: stale(kept.history) };
	}
	const covered = { lo: read.range.lo, hi: result.next ?? read.range.hi };
	// If the range starts inside a folder, the folder's row sorts before the range.
	const first = minOf(covered.lo, result.rows[0]?.key ?? covered.lo);
	const rows = [...list.rows.filter(({ key }) => key < first), ...result.rows, ...list.rows.filter(({ key }) => !isBefore(key, covered.hi))];
	const isAppended = read.range.lo === list.end;
	const merged: RowList = {
		rows: rows.slice(0, HELD_ROWS_MAX),
		end: rows[HELD_ROWS_MAX]?.key ?? (isAppended ? result.next : list.end),
		stale: list.stale,
		sweep: isAppended ? list.sweep : result.next === null ? null : { lo: result.next, hi: read.range.hi },
		mayWrite: result.mayWrite,
		problem: null,
	};
	const next = { ...model, list: isCurrent(result, read.revision) ? merged : withStale(merged, wholeRows(covered, model.query)) };
	// The watch starts at this listing, so it does not report what has changed since the earlier reads.
	return model.revision === 0 ? { ...next, revision: result.revision, total: stale(next.total), history: stale(next.history) } : next;
}

/** `revision` is as in `finishListing`. The part's `isStale` must have been cleared when the read started. */
export function finishPart<T extends ReadResult>(part: Part<T>, revision: number, result: T | Failure): Part<T> {
	if ('failure' in result) {
		return { value: result.failure === 'denied' ? null : part.value, isStale: true, problem: result };
	}
	return { value: result, isStale: part.isStale || !isCurrent(result, revision), problem: null };
}

/** True until the page is full or has reached the end of the prefix. */
export function isLoading({ rows, end }: RowList): boolean {
	return end !== null && rows.length <= PAGE_ROWS;
}

function isCurrent(result: ReadResult, revision: number): boolean {
	return result.revision >= revision && !result.isProvisional;
}

function stale<T extends ReadResult>(part: Part<T>): Part<T> {
	return part.isStale ? part : { ...part, isStale: true };
}

function withStale(list: RowList, { lo, hi }: Range): RowList {
	const before = list.stale ?? { lo, hi };
	return { ...list, stale: { lo: minOf(lo, before.lo), hi: hi !== null && isBefore(hi, before.hi) ? before.hi : hi } };
}

/** Widens the range to the ends of the folders in which it starts and ends. A part of a folder does not show whether the folder exists. */
function wholeRows({ lo, hi }: Range, { prefix, find }: Query): Range {
	const folderAround = (key: Bytes | null): Bytes | null => {
		const slash = key === null || find !== '' ? -1 : key.indexOf('/', prefix.length);
		return key === null || slash === -1 ? null : key.slice(0, slash + 1);
	};
	const last = folderAround(hi);
	return { lo: folderAround(lo) ?? lo, hi: last === null ? hi : endOfPrefix(last) };
}

/** Returns the part of the range that the rows cover, or null if there is none. */
function within(range: Range | null, query: Query, { end }: RowList): Range | null {
	if (range === null) {
		return null;
	}
	const lo = maxOf(range.lo, startOf(query));
	const hi = range.hi !== null && isBefore(range.hi, end) ? range.hi : end;
	return isBefore(lo, hi) ? { lo, hi } : null;
}

function startOf({ prefix, from }: Query): Bytes {
	return maxOf(prefix, from);
}

function isBefore(key: Bytes, hi: Bytes | null): boolean {
	return hi === null || key < hi;
}

function minOf(a: Bytes, b: Bytes): Bytes {
	return a < b ? a : b;
}

function maxOf(a: Bytes, b: Bytes): Bytes {
	return a < b ? b : a;
}

/** Returns the smallest key above all keys with this prefix, or null if there is none. */
function endOfPrefix(prefix: Bytes): Bytes | null {
	const stem = prefix.replace(/\xff+$/, '');
	return stem === '' ? null : stem.slice(0, -1) + String.fromCharCode(stem.charCodeAt(stem.length - 1) + 1);
}
