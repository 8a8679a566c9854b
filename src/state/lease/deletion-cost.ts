/**
 * Computes the disk space that a deletion needs, without executing it: the tombstones that it appends to `history`, and the pages that LMDB copies.
 * The result must be close in both directions. If it is too low, members run out of space. If it is too high, a deletion that fits is refused.
 */
import { compareBytes, copyBytes, EMPTY_BYTES, equalBytes } from '../../base/bytes.ts';
import { ENGINE_KEY_BYTES_MAX, type ReadView, type Tree } from '../../base/engine.ts';
import { TREE } from '../../base/store-trees.ts';
import { IntervalSet, toInterval } from '../auth/interval-set.ts';
import { compareAll } from '../mvcc/compare.ts';
import { keyAfter } from '../mvcc/key-range.ts';
import { LATEST } from '../mvcc/latest-tree.ts';
import { LEASES } from '../mvcc/lease-tree.ts';
import type { Operation } from '../mvcc/operations.ts';
import { hasRangeDeletion } from './deletion-size.ts';
import type { RevokeOperation } from './execute.ts';

export type Deletion = Operation | RevokeOperation;

/** Returns the numbers of the branch and leaf pages on the paths to the keys, which must be in ascending order. */
export type FindPages = (tree: Tree, keys: readonly Uint8Array[]) => readonly number[];

/** The keys that remain to be visited, from `lo` on. */
type Part =
	| { readonly kind: 'range'; readonly lo: Uint8Array; readonly hi: Uint8Array | null }
	| { readonly kind: 'lease'; readonly lo: Uint8Array; readonly id: bigint };

/** `lease` is null for a tombstone, which a deletion skips. The key is valid only during the call. Returns false to stop. */
type VisitKey = (key: Uint8Array, lease: bigint | null) => boolean;

/** The limits of one step. */
const STEP_RECORDS_MAX = 1_024;
const STEP_KEY_BYTES_MAX = 2 ** 19;

/** LMDB's page layout. A record above NODE_BYTES_MAX has its value in overflow pages. */
const PAGE_BYTES = 4_096;
const PAGE_BODY_BYTES = PAGE_BYTES - 24;
const NODE_BYTES_MAX = PAGE_BODY_BYTES / 2;
/** A tombstone without its key: LMDB's node header and offset, the revision, the record header, and the key's protobuf tag and length. */
const TOMBSTONE_BYTES = 10 + 12 + 29 + 2;
/** What a bucket of `latest` and a row of `leases` store for a key, besides the key. */
const BUCKET_ENTRY_BYTES = 56;
const LEASE_ROW_BYTES = 14;
/** Once this share of the copied pages of `leases` has been removed, LMDB merges those pages, and reuses them within the same transaction. */
const EMPTIED_SHARE = 1 / 3;

/** Each step may use a later view, so that no read transaction stays open for long. */
export class DeletionCost {
	keys = 0;
	/** The space that the keys visited so far need. */
	bytes = 0;
	#parts: readonly Part[];
	#addedBytes = 0;
	#leaseRowBytes = 0;
	#bucket: { readonly prefix: Uint8Array; readonly bytes: number } = { prefix: EMPTY_BYTES, bytes: 0 };
	readonly #latestPages = new Set<number>();
	readonly #leasePages = new Set<number>();

	constructor(view: ReadView, deletion: Deletion) {
		this.#parts = partsOf(view, deletion);
	}

	get isComplete(): boolean {
		return this.#parts.length === 0;
	}

	step(view: ReadView, findPages: FindPages): void {
		const keys: Uint8Array[] = [];
		const leaseRows: Uint8Array[] = [];
		this.#parts = visitStep(view, this.#parts, (key, lease) => {
			keys.push(copyBytes(key));
			this.#addedBytes += tombstoneBytes(key.length) + (key.length > ENGINE_KEY_BYTES_MAX ? this.#bucketGrowth(key) : 0);
			if (lease !== 0n) {
				const row = LEASES.rowKey(lease, key);
				leaseRows.push(row);
				this.#leaseRowBytes += LEASE_ROW_BYTES + row.length;
			}
		});
		for (const page of findPages(TREE.latest, keys)) {
			this.#latestPages.add(page);
		}
		for (const page of findPages(TREE.leases, leaseRows.sort(compareBytes))) {
			this.#leasePages.add(page);
		}
		const leasePageBytes = PAGE_BYTES * this.#leasePages.size;
		const keptBytes = this.#leaseRowBytes < EMPTIED_SHARE * leasePageBytes ? leasePageBytes : 0;
		this.keys += keys.length;
		this.bytes = Math.max(this.bytes, this.#addedBytes + PAGE_BYTES * this.#latestPages.size + keptBytes);
	}

	/** The ends of very long keys with a common prefix are stored together in overflow pages (mvcc/latest-tree.ts), which are copied too. */
	#bucketGrowth(key: Uint8Array): number {
		const prefix = key.subarray(0, ENGINE_KEY_BYTES_MAX);
		const before = equalBytes(prefix, this.#bucket.prefix) ? this.#bucket.bytes : 0;
		this.#bucket = { prefix: copyBytes(prefix), bytes: before + BUCKET_ENTRY_BYTES + key.length - prefix.length };
		return overflowBytes(this.#bucket.bytes) - overflowBytes(before);
	}
}

/** Overlapping ranges are merged, because a key is deleted only once. */
function partsOf(view: ReadView, deletion: Deletion): readonly Part[] {
	if (deletion.kind === 'lease_revoke') {
		return [{ kind: 'lease', lo: EMPTY_BYTES, id: deletion.id }];
	}
	const ranges = operationsOf(view, deletion).flatMap((each) => (each.kind === 'delete_range' ? toInterval(each.key, each.rangeEnd) : []));
	const nonEmpty = ranges.filter(({ lo, hi }) => hi === null || compareBytes(lo, hi) < 0);
	return new IntervalSet(nonEmpty).intervals.map(({ lo, hi }) => ({ kind: 'range', lo, hi }));
}

function operationsOf(view: ReadView, operation: Operation): readonly Operation[] {
	if (!hasRangeDeletion(operation)) {
		return [];
	}
	if (operation.kind !== 'txn') {
		return [operation];
	}
	const { compares, success, failure } = operation;
	const taken = compareAll(view, compares, LATEST) ? success : failure;
	return taken.flatMap((each) => operationsOf(view, each));
}

/** Visits the live keys of one step in ascending order, and returns the parts that remain. */
function visitStep(view: ReadView, parts: readonly Part[], visit: (key: Uint8Array, lease: bigint) => void): readonly Part[] {
	let records = 0;
	let keyBytes = 0;
	for (const [position, part] of parts.entries()) {
		let next: Uint8Array | null = null;
		scanPart(view, part, (key, lease) => {
			if (lease !== null) {
				visit(key, lease);
			}
			records += 1;
			keyBytes += key.length;
			next = records >= STEP_RECORDS_MAX || keyBytes >= STEP_KEY_BYTES_MAX ? keyAfter(key) : null;
			return next === null;
		});
		if (next !== null) {
			return [{ ...part, lo: next }, ...parts.slice(position + 1)];
		}
	}
	return [];
}

function scanPart(view: ReadView, part: Part, visit: VisitKey): void {
	if (part.kind === 'lease') {
		LEASES.scanKeys(view, part.id, (key) => visit(key, part.id), part.lo);
	} else {
		LATEST.scan(view, { lo: part.lo, hi: part.hi, single: false }, (key, { tombstone, lease }) => visit(key, tombstone ? null : lease));
	}
}

/** Returns the tombstone's share of the pages of `history`. */
function tombstoneBytes(keyBytes: number): number {
	const bytes = TOMBSTONE_BYTES + keyBytes + (keyBytes < 128 ? 0 : 1);
	if (bytes > NODE_BYTES_MAX) {
		return wholePages(bytes);
	}
	return PAGE_BYTES / Math.floor(PAGE_BODY_BYTES / (bytes + (bytes % 2)));
}

/** A small bucket is stored in its leaf page. */
function overflowBytes(bucketBytes: number): number {
	return ENGINE_KEY_BYTES_MAX + bucketBytes > NODE_BYTES_MAX ? wholePages(bucketBytes) : 0;
}

function wholePages(bytes: number): number {
	return PAGE_BYTES * Math.ceil(bytes / PAGE_BYTES);
}
