/**
 * An in-memory index of the entries that must be read from the WAL, because LMDB either lacks them or holds an obsolete entry at the same index. Only
 * locations and sizes are kept in memory. Entries are read back from the segments and verified by their own CRCs.
 * Invariant: within a segment, offsets increase with the entry index. Segments appear in the order in which they were written.
 */
import { assert } from '../../../base/assert.ts';
import type { Index, Term } from '../../../base/brand.ts';
import type { EntryKind } from '../../../raft/state.ts';
import { type Checksum, decodeEntry, ENTRY_HEADER_BYTES } from '../layout.ts';
import type { LogBatch, LogColumns } from '../log-store.ts';
import type { SegmentFiles } from './segment-files.ts';
import { ENTRY_EXTRA_BYTES, ENTRY_LENGTH_BYTES } from './steps.ts';

/** Limit for one read from a segment, unless a single entry is larger. */
const READ_BYTES_MAX = 2 ** 20;
const SEGMENT_BYTES_MAX = 2 ** 32;
/** Dropped locations stay at the front of the arrays until they number at least this many and make up half of each array. */
const DROPPED_MIN = 1_024;

/** The location of an entry's record. */
interface EntryLocation {
	readonly segment: number;
	readonly at: number;
	readonly bytes: number;
}

/** Entries that are adjacent in a segment, and can be fetched with one read. */
interface Run {
	readonly count: number;
	readonly bytes: number;
}

export class WalEntries {
	readonly #files: SegmentFiles;
	readonly #checksum: Checksum;
	/** Index of the entry at #head. */
	#first: Index;
	#head = 0;
	#locations: number[] = [];
	#bytes: number[] = [];

	/** `first` is the index after the last entry in LMDB. */
	constructor(files: SegmentFiles, checksum: Checksum, first: Index) {
		this.#files = files;
		this.#checksum = checksum;
		this.#first = first;
	}

	/** Index of the first entry to read from the WAL, or `end` if there is none. Earlier entries are in LMDB or compacted. */
	get first(): Index {
		return this.#first;
	}

	get end(): Index {
		return (this.#first + this.#locations.length - this.#head) as Index;
	}

	/** Records the locations of a batch's entries, which start at offset `at` of `segment`. The first `from` entries are already in LMDB. */
	add({ resetTo, truncateFrom, entries }: LogBatch, { segment, at: firstAt }: { readonly segment: number; readonly at: number }, from: number): void {
		if (resetTo !== null && from === 0) {
			this.#reset((resetTo.index + 1) as Index);
		}
		if (truncateFrom !== null && from === 0) {
			this.#truncateFrom(truncateFrom);
		}
		let at = firstAt + ENTRY_LENGTH_BYTES;
		for (let i = 0; i < entries.payloads.length; i++) {
			const { length } = entries.payloads[i] as Uint8Array;
			if (i >= from) {
				assert(at < SEGMENT_BYTES_MAX, () => `entry offset ${at} is too large for a segment`);
				this.#locations.push(segment * SEGMENT_BYTES_MAX + at);
				this.#bytes.push(ENTRY_HEADER_BYTES + length);
			}
			at += ENTRY_EXTRA_BYTES + length;
		}
	}

	/** Drops the locations in the oldest segment, once that segment has been copied to LMDB. */
	dropSegment(segment: number): void {
		let head = this.#head;
		while (head < this.#locations.length && Math.floor((this.#locations[head] as number) / SEGMENT_BYTES_MAX) === segment) {
			head++;
		}
		this.#dropBelow(head);
	}

	/** Drops the locations of the compacted entries up to `index`. */
	compactTo(index: Index): void {
		const dropped = Math.min(index + 1, this.end) - this.#first;
		if (dropped > 0) {
			this.#dropBelow(this.#head + dropped);
		}
	}

	/** Reads entries [lo, end), which must all be in the WAL, up to `bytesMax`. The first `countMin` entries are returned regardless of size. */
	read(lo: Index, end: Index, bytesMax: number, countMin: 0 | 1): LogColumns {
		assert(lo >= this.first && end <= this.end, () => `read of [${lo}, ${end}) is outside the WAL's range [${this.first}, ${this.end})`);
		const terms: Term[] = [];
		const kinds: EntryKind[] = [];
		const payloads: Uint8Array[] = [];
		let bytesLeft = bytesMax;
		let next = lo as number;
		while (next < end) {
			const run = this.#runFrom(next as Index, end, { bytesMax: bytesLeft, countMin: next === lo ? countMin : 0 });
			if (run.count === 0) {
				break;
			}
			const start = this.#locationOf(next as Index);
			const bytes = new Uint8Array(run.bytes);
			this.#files.read(start.segment, start.at, bytes);
			for (let index = next as Index; index < next + run.count; index++) {
				const location = this.#locationOf(index);
				const at = location.at - start.at;
				const entry = decodeEntry(index, bytes.subarray(at, at + location.bytes), this.#checksum);
				terms.push(entry.term);
				kinds.push(entry.kind);
				payloads.push(entry.payload);
				bytesLeft -= ENTRY_HEADER_BYTES + entry.payload.length;
			}
			next += run.count;
		}
		return { first: lo, terms, kinds, payloads };
	}

	#reset(first: Index): void {
		this.#first = first;
		this.#head = 0;
		this.#locations = [];
		this.#bytes = [];
	}

	/** If `index` is below #first, LMDB's entries from `index` on become obsolete too. */
	#truncateFrom(index: Index): void {
		if (index <= this.#first) {
			this.#reset(index);
		} else if (index < this.end) {
			this.#locations.length = this.#head + index - this.#first;
			this.#bytes.length = this.#locations.length;
		}
	}

	#dropBelow(head: number): void {
		this.#first = (this.#first + head - this.#head) as Index;
		this.#head = head;
		if (head === this.#locations.length || (head >= DROPPED_MIN && 2 * head >= this.#locations.length)) {
			this.#locations = this.#locations.slice(head);
			this.#bytes = this.#bytes.slice(head);
			this.#head = 0;
		}
	}

	#runFrom(first: Index, end: Index, limits: { readonly bytesMax: number; readonly countMin: 0 | 1 }): Run {
		const start = this.#locationOf(first);
		let count = 0;
		let bytes = 0;
		let records = 0;
		while (first + count < end) {
			const location = this.#locationOf((first + count) as Index);
			const isAdjacent = location.segment === start.segment && location.at === start.at + bytes;
			records += location.bytes;
			const isWithin = records <= limits.bytesMax && (count === 0 || bytes + location.bytes <= READ_BYTES_MAX);
			if (!isAdjacent || (count >= limits.countMin && !isWithin)) {
				break;
			}
			bytes += location.bytes + ENTRY_LENGTH_BYTES;
			count++;
		}
		return { count, bytes: Math.max(0, bytes - ENTRY_LENGTH_BYTES) };
	}

	#locationOf(index: Index): EntryLocation {
		const i = this.#head + index - this.#first;
		const location = this.#locations[i];
		assert(index >= this.#first && location !== undefined, () => `entry ${index} is outside the WAL's range [${this.#first}, ${this.end})`);
		return { segment: Math.floor(location / SEGMENT_BYTES_MAX), at: location % SEGMENT_BYTES_MAX, bytes: this.#bytes[i] as number };
	}
}
