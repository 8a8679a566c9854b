/**
 * Caches the number of live (not deleted) keys in spans (subranges) of the keyspace, so that counting a range need not scan every key. A span is
 * cached when it is first scanned. The cache catches up with the store by replaying creations and deletions from history. It retains the most recent
 * of these changes to serve counts at older revisions. Each API worker has its own cache, in memory only.
 */
import { compareBytes, copyBytes, equalBytes } from '../../base/bytes.ts';
import { type ReadView, skim } from '../../base/engine.ts';
import { partitionPoint } from '../../base/partition-point.ts';
import { TREE } from '../../base/store-trees.ts';
import { isUntouched } from './compaction.ts';
import { keyOf, readHeader, readRevisionKey, revisionKey, verifyRecord } from './history.ts';
import { keyAfter } from './key-range.ts';
import type { LatestTree } from './latest-tree.ts';
import type { StoreState } from './store-state.ts';
import { findVisible } from './visible.ts';

/** Covers the keys with lo <= key < hi. */
interface Span {
	readonly lo: Uint8Array;
	readonly hi: Uint8Array;
	keys: number;
}

interface Change {
	readonly revision: number;
	readonly key: Uint8Array;
	/** 1 for a creation, -1 for a deletion. */
	readonly delta: number;
}

export interface CountTask {
	/** Where counting resumes. */
	readonly lo: Uint8Array;
	/** Null if unbounded. */
	readonly hi: Uint8Array | null;
	/** The revision at which to count live keys. */
	readonly revision: number;
	readonly latest: LatestTree;
	/** The work limit for this call, in the cost units of range-reader.ts (about a microsecond each). */
	readonly costMax: number;
	/** The cache catches up only if that costs no more than this. The caller passes the cost of the keys that it has already scanned. */
	readonly catchUpCostMax: number;
}

export interface CountedPart {
	readonly keys: number;
	readonly cost: number;
	/** Where counting resumes, or null if it is complete. */
	readonly next: Uint8Array | null;
}

export interface KeyCountsOptions {
	/** Records per span. Spans that are only partly inside the requested range must be scanned key by key. */
	readonly spanKeys: number;
	readonly spansMax: number;
	/** Memory limit for the retained changes. */
	readonly changeBytesMax: number;
	/** Maximum length of a span's boundary keys, which are kept in memory. */
	readonly edgeBytesMax: number;
}

const DEFAULTS: KeyCountsOptions = { spanKeys: 512, spansMax: 32_768, changeBytesMax: 2 * 2 ** 20, edgeBytesMax: 512 };
/** Approximate memory overhead of a change, excluding its key. */
const CHANGE_BYTES = 128;
const COST_CHANGE = 2;
const COST_OLD = 4;
const COST_SPANS_SHIFT = 8;
/** The last, partial span of a range is cached if it has at least this fraction of `spanKeys` records, because ranges are often counted again. */
const TAIL_FRACTION_MIN = 1 / 16;

export class KeyCounts {
	readonly #options: KeyCountsOptions;
	#spanKeys: number;
	/** The revision at which the span counts are valid. */
	#revision = 0;
	/** Sorted and disjoint. Keys in the gaps have no cached count. Invariant: if two spans touch, `hi` and `lo` are the same array object. */
	#spans: Span[] = [];
	/** All creations and deletions after revision #changesSince, oldest first. */
	#changes: Change[] = [];
	#changesSince = 0;
	#changeBytes = 0;
	/** The changes of this revision did not fit, so counts at earlier revisions must scan. */
	#oversizedRevision = 0;

	constructor(options: Partial<KeyCountsOptions> = {}) {
		this.#options = { ...DEFAULTS, ...options };
		this.#spanKeys = this.#options.spanKeys;
	}

	/** True if the cached spans can be used for a count at `revision` without catching up first. */
	isReadyFor(state: StoreState, revision: number): boolean {
		return this.#spans.length > 0 && this.#revision === state.revision && revision >= this.#changesSince;
	}

	/** Counts part of the range, first updating the cache if necessary. Returns null if a direct scan is currently cheaper than using the cache. */
	count(view: ReadView, state: StoreState, task: CountTask): CountedPart | null {
		let cost = this.#catchUp(view, state, task);
		if (cost === 0 && this.#revision === state.revision) {
			cost = this.#loadOlderChanges(view, state, task);
		}
		if (this.#revision !== state.revision || task.revision < this.#changesSince) {
			return cost === 0 ? null : { keys: 0, cost, next: task.lo };
		}
		let keys = 0;
		let next: Uint8Array | null = task.lo;
		while (next !== null && cost < task.costMax) {
			const part: CountedPart = this.#countCached(next, task) ?? this.#scan(view, next, task);
			keys += part.keys;
			cost += part.cost;
			next = part.next;
		}
		return { keys, cost, next };
	}

	/** Applies new changes and returns the cost. It may stop early or do nothing if the work is too expensive, so the caller must check #revision. */
	#catchUp(view: ReadView, state: StoreState, { costMax, catchUpCostMax }: CountTask): number {
		const lag = state.revision - this.#revision;
		if (lag === 0) {
			return 0;
		}
		if (lag < 0 || lag > this.#spans.length * this.#spanKeys || !isUntouched(state, this.#revision + 1)) {
			this.#reset(state.revision);
			return 0;
		}
		if (COST_CHANGE * lag > catchUpCostMax) {
			return 0;
		}
		let cost = 0;
		let isDone = true;
		skim(view, TREE.history, revisionKey(this.#revision + 1, 0), revisionKey(state.revision + 1, 0), (key, record) => {
			const { main, sub } = readRevisionKey(key);
			// Never stop in the middle of a revision.
			isDone = main === this.#revision || cost < costMax;
			if (isDone) {
				this.#revision = main;
				cost += COST_CHANGE;
				this.#applyChange(main, sub, record);
			}
			return isDone && !this.#isOverfull;
		});
		if (this.#isOverfull) {
			this.#reset(state.revision);
			return cost;
		}
		this.#revision = isDone ? state.revision : this.#revision;
		this.#trim();
		return cost;
	}

	/** Loads older changes, back to the task's revision, and returns the cost. It may stop early or do nothing if the work is too expensive. */
	#loadOlderChanges(view: ReadView, state: StoreState, { revision, costMax, catchUpCostMax }: CountTask): number {
		const before = this.#changesSince - revision;
		if (before <= 0 || revision < this.#oversizedRevision || COST_CHANGE * before > catchUpCostMax || !isUntouched(state, revision + 1)) {
			return 0;
		}
		const bytesBefore = this.#changeBytes;
		const older: Change[] = [];
		let cost = 0;
		let since = this.#changesSince;
		let isDone = true;
		view.scanBack(TREE.history, revisionKey(revision + 1, 0), revisionKey(this.#changesSince + 1, 0), (key, record) => {
			const { main, sub } = readRevisionKey(key);
			const isFull = this.#changeBytes >= this.#options.changeBytesMax;
			if (main <= since && (isFull || cost >= costMax)) {
				isDone = false;
				return false;
			}
			since = main - 1;
			cost += COST_CHANGE;
			const change = changeOf(main, sub, record);
			if (change !== null) {
				older.push(change);
				this.#changeBytes += CHANGE_BYTES + change.key.length;
			}
			return !this.#isOverfull;
		});
		if (this.#isOverfull) {
			this.#changeBytes = bytesBefore;
			this.#oversizedRevision = since + 1;
			return cost;
		}
		this.#changes = [...older.reverse(), ...this.#changes];
		this.#changesSince = isDone ? revision : since;
		return cost;
	}

	/** Revisions are loaded whole, but one revision can have millions of changes. */
	get #isOverfull(): boolean {
		return this.#changeBytes > 2 * this.#options.changeBytesMax;
	}

	#applyChange(main: number, sub: number, record: Uint8Array): void {
		const change = changeOf(main, sub, record);
		if (change === null) {
			return;
		}
		const { key, delta } = change;
		this.#changes.push(change);
		this.#changeBytes += CHANGE_BYTES + key.length;
		const at = this.#firstEndingAfter(key);
		const span = this.#spans[at];
		if (span !== undefined && compareBytes(span.lo, key) <= 0) {
			span.keys += delta;
			if (span.keys > 4 * this.#spanKeys) {
				this.#spans.splice(at, 1);
			}
		}
	}

	/** Discards the older half of the changes if they exceed `changeBytesMax`. Never discards only part of a revision. */
	#trim(): void {
		if (this.#changeBytes > this.#options.changeBytesMax) {
			this.#changesSince = (this.#changes[this.#changes.length >>> 1] as Change).revision;
			this.#changes = this.#changes.filter(({ revision }) => revision > this.#changesSince);
			this.#changeBytes = this.#changes.reduce((total, { key }) => total + CHANGE_BYTES + key.length, 0);
		}
	}

	#reset(revision: number): void {
		this.#revision = revision;
		this.#spans = [];
		this.#changes = [];
		this.#changeBytes = 0;
		this.#changesSince = revision;
	}

	/** Adds up the contiguous cached spans from `lo` on. Returns null if no span starts at `lo`, or if the range ends inside that span. */
	#countCached(lo: Uint8Array, { hi, revision }: CountTask): CountedPart | null {
		const spans = this.#spans;
		const first = this.#firstEndingAfter(lo);
		const beyond = hi === null ? spans.length : this.#firstEndingAfter(hi);
		if (first >= beyond || !equalBytes((spans[first] as Span).lo, lo)) {
			return null;
		}
		let keys = 0;
		let end = (spans[first] as Span).lo;
		let at = first;
		for (; at < beyond && (spans[at] as Span).lo === end; at++) {
			keys += (spans[at] as Span).keys;
			end = (spans[at] as Span).hi;
		}
		for (let i = this.#changes.length - 1; i >= 0; i--) {
			const { revision: changed, key, delta } = this.#changes[i] as Change;
			if (changed <= revision) {
				break;
			}
			keys -= compareBytes(lo, key) <= 0 && compareBytes(key, end) < 0 ? delta : 0;
		}
		const isAll = hi !== null && compareBytes(end, hi) >= 0;
		return { keys, cost: 1 + ((at - first) >>> COST_SPANS_SHIFT), next: isAll ? null : end };
	}

	/** Counts keys by scanning, and stops at the next span boundary or after about #spanKeys records. May cache the result as a new span. */
	#scan(view: ReadView, lo: Uint8Array, { hi, revision, latest }: CountTask): CountedPart {
		const known = this.#spans[this.#firstEndingAfter(lo)];
		const isInside = known !== undefined && compareBytes(known.lo, lo) <= 0;
		const edge = known === undefined ? null : isInside ? known.hi : known.lo;
		const isEdgeFirst = edge !== null && (hi === null || compareBytes(edge, hi) <= 0);
		let seen = 0;
		let living = 0;
		let keys = 0;
		let cost = 1;
		let last: Uint8Array | null = null;
		latest.scan(view, { lo, hi: isEdgeFirst ? edge : hi, single: false }, (key, record) => {
			seen++;
			living += record.tombstone ? 0 : 1;
			const isOld = record.main > revision;
			const isVisible = isOld ? findVisible(view, record, revision) !== null : !record.tombstone;
			keys += isVisible ? 1 : 0;
			cost += isOld ? COST_OLD : 1;
			if (seen >= this.#spanKeys && (key.length < this.#options.edgeBytesMax || seen >= 2 * this.#spanKeys)) {
				last = copyBytes(key);
			}
			return last === null;
		});
		const next = last === null ? (isEdgeFirst ? edge : null) : keyAfter(last);
		const end = next ?? (seen >= TAIL_FRACTION_MIN * this.#spanKeys ? hi : null);
		if (end !== null && !isInside && Math.max(lo.length, end.length) <= this.#options.edgeBytesMax) {
			this.#cacheSpan({ lo, hi: end, keys: living });
		}
		return { keys, cost, next: next !== null && hi !== null && compareBytes(next, hi) >= 0 ? null : next };
	}

	/** Copies the boundary keys, because the caller may reuse their memory. */
	#cacheSpan({ lo, hi, keys }: Span): void {
		if (this.#spans.length >= this.#options.spansMax) {
			this.#spanKeys *= 2;
			this.#reset(this.#revision);
		}
		const at = this.#firstEndingAfter(lo);
		this.#spans.splice(at, 0, { lo: edgeOf(lo, this.#spans[at - 1]?.hi), hi: edgeOf(hi, this.#spans[at]?.lo), keys });
	}

	/** Returns the index of the first span that ends after the key. */
	#firstEndingAfter(key: Uint8Array): number {
		return partitionPoint(0, this.#spans.length, (at) => compareBytes((this.#spans[at] as Span).hi, key) <= 0);
	}
}

function edgeOf(key: Uint8Array, neighborEdge: Uint8Array | undefined): Uint8Array {
	return neighborEdge !== undefined && equalBytes(key, neighborEdge) ? neighborEdge : copyBytes(key);
}

/** Returns the creation or deletion in a history record, or null if the record updates an existing key. */
function changeOf(main: number, sub: number, record: Uint8Array): Change | null {
	const { tombstone, previousMain, previousIsTombstone } = readHeader(main, sub, record);
	const isNew = previousMain === 0 || previousIsTombstone;
	if (!tombstone && !isNew) {
		return null;
	}
	verifyRecord(main, sub, record);
	return { revision: main, key: copyBytes(keyOf(record)), delta: tombstone ? -1 : 1 };
}
