/**
 * Rotates and reuses WAL segments: spare (ready for writing) -> active -> full -> migrated to LMDB -> spare. It also decides when to preallocate a
 * segment, so that a spare is ready when the active one fills. A nearly idle member keeps a single small segment.
 *
 * Preallocation must not take the space that deletions need. On a nearly full disk, a segment is created only for a waiting record, and is smaller.
 */
import { assert, must } from '../../../base/assert.ts';
import type { RecoveredWal, UsedSegment } from './recovery.ts';
import type { Segment, SegmentFiles } from './segment-files.ts';

export interface RingOptions {
	readonly firstSegmentBytes: number;
	readonly segmentBytes: number;
	/** A second segment is preallocated once this many bytes of the first segment are used. */
	readonly prepareAtBytes: number;
	/** Up to this many full segments are left unmigrated, because compaction may make them obsolete. If there are more, the oldest is migrated. */
	readonly fullSegmentsLeft: number;
}

/** Minimum number of zero bytes written and fsynced per slice (one step of preallocation). */
const FILL_BYTES_MIN = 256 * 2 ** 10;
/** Zero bytes written per appended byte while there is no spare. The rate is high so that a spare is ready before the first segment fills. */
const FILL_PER_APPENDED = 12;
/** The rate once a spare exists. It is lower, so that preallocation leaves disk bandwidth for WAL records. */
const FILL_PER_APPENDED_WITH_SPARE = 2;
const FILL_BYTES_MAX = 2 * 2 ** 20;
const SPARES_MIN = 2;
/** Segments needed in addition to fullSegmentsLeft: the active one and one being migrated. */
const SEGMENTS_EXTRA = 2;
const SEGMENTS_MAX_FLOOR = SPARES_MIN + 2;
const SEGMENT_ALIGNMENT = 4_096;
/** The share of the free space that a segment gets if the disk has no space for a full-size one. */
const SMALL_SEGMENT_SHARE = 1 / 4;

export class SegmentRing {
	readonly #options: RingOptions;
	readonly #segmentsMax: number;
	readonly #files: SegmentFiles;
	readonly #full: UsedSegment[];
	readonly #spares: Segment[];
	#active: UsedSegment;
	#isPreparing = false;
	#fillBytesDue = 0;

	/** `found` must contain at least one segment. */
	constructor(options: RingOptions, files: SegmentFiles, found: RecoveredWal) {
		this.#options = options;
		this.#segmentsMax = Math.max(options.fullSegmentsLeft + SEGMENTS_EXTRA, SEGMENTS_MAX_FLOOR);
		this.#files = files;
		this.#full = [...found.used];
		this.#spares = [...found.spares];
		this.#active = this.#full.pop() ?? { ...must(this.#spares.shift(), 'a WAL segment'), generation: 1, end: 0 };
	}

	get active(): UsedSegment {
		return this.#active;
	}

	/** The next segment to migrate. */
	get oldestFull(): UsedSegment | null {
		return this.#full[0] ?? null;
	}

	/** Number of segments waiting to be migrated. */
	get fullCount(): number {
		return this.#full.length;
	}

	/** True if a record of this size fits in the active segment. */
	fits(bytes: number): boolean {
		return this.#active.end + bytes <= this.#active.bytes;
	}

	advance(span: number): void {
		const { id, bytes, generation, end } = this.#active;
		this.#active = { id, bytes, generation, end: end + span };
	}

	/** Replaces the active segment with a spare of at least `bytes`. Returns false if there is none. */
	rotate(bytes: number): boolean {
		const at = this.#spares.findIndex((spare) => spare.bytes >= bytes);
		const [spare] = at < 0 ? [] : this.#spares.splice(at, 1);
		if (spare === undefined) {
			return false;
		}
		if (this.#active.end > 0) {
			this.#full.push(this.#active);
		} else {
			this.#spares.push({ id: this.#active.id, bytes: this.#active.bytes });
		}
		this.#active = { ...spare, generation: this.#active.generation + 1, end: 0 };
		return true;
	}

	/** Turns the oldest full segment into a spare. The segment must already be migrated. */
	release(): UsedSegment {
		const migrated = must(this.#full.shift(), 'a full segment to release');
		this.#spares.push({ id: migrated.id, bytes: migrated.bytes });
		return migrated;
	}

	/** True if no more segments may be created, and there is less free space than the oldest full segment holds. Migration must then start. */
	get isCrowded(): boolean {
		const freeBytes = this.#spares.reduce((sum, spare) => sum + spare.bytes, this.#active.bytes - this.#active.end);
		return freeBytes < (this.#full[0]?.end ?? 0) && this.#isAtLimit;
	}

	/** True if a write that finds no space may create another segment instead of migrating a full one. */
	get mayGrow(): boolean {
		return this.#full.length === 0 || !this.#isAtLimit;
	}

	/** True if a slice of preallocation is due. */
	get wantsSpare(): boolean {
		const isInUse =
			this.#full.length > 0 || this.#spares.length > 0 || this.#active.generation > 1 || this.#active.end >= this.#options.prepareAtBytes;
		return (this.#isPreparing || (isInUse && this.#largeSpares < SPARES_MIN && !this.#isAtLimit)) && this.#hasSpace;
	}

	/** Runs one slice of preallocation. */
	prepareSlice(appendedBytes: number): void {
		const hasSpare = this.#largeSpares > 0;
		this.#fillBytesDue += (hasSpare ? FILL_PER_APPENDED_WITH_SPARE : FILL_PER_APPENDED) * appendedBytes;
		if (!hasSpare || appendedBytes === 0 || this.#fillBytesDue >= FILL_BYTES_MIN) {
			this.#begin(0);
			this.#fill(Math.min(Math.max(FILL_BYTES_MIN, this.#fillBytesDue), FILL_BYTES_MAX));
			this.#fillBytesDue = 0;
		}
	}

	/** Prepares a segment of at least `bytes` synchronously, because the next record is waiting for it. */
	prepareNow(bytes: number): void {
		this.#begin(bytes);
		this.#spares.push(fillAtOnce(this.#files));
		this.#isPreparing = false;
	}

	/** Counts full-size spares only. If the small first segment counted, segments would be reused sooner, and the log archiver could miss entries. */
	get #largeSpares(): number {
		return this.#countLarge(this.#spares);
	}

	get #freeBytes(): number {
		return this.#files.freeBytes?.() ?? Number.POSITIVE_INFINITY;
	}

	/** True if preallocation leaves at least the size of a segment free. */
	get #hasSpace(): boolean {
		return this.#freeBytes >= (this.#isPreparing ? 1 : 2) * this.#options.segmentBytes;
	}

	/** Segments are never deleted. While the disk has space, all small segments therefore count as one, or they would keep the ring small forever. */
	get #isAtLimit(): boolean {
		const all = [this.#active, ...this.#full, ...this.#spares];
		return all.length >= this.#segmentsMax && (1 + this.#countLarge(all) >= this.#segmentsMax || !this.#hasSpace);
	}

	#countLarge(segments: readonly Segment[]): number {
		return segments.filter(({ bytes }) => bytes >= this.#options.segmentBytes).length;
	}

	#begin(bytes: number): void {
		if (!this.#isPreparing) {
			const { segmentBytes } = this.#options;
			const smallBytes = Math.max(bytes, Math.min(segmentBytes, SMALL_SEGMENT_SHARE * this.#freeBytes));
			this.#files.prepare(this.#hasSpace ? segmentBytesFor(bytes, segmentBytes) : segmentBytesFor(smallBytes, SEGMENT_ALIGNMENT));
			this.#isPreparing = true;
		}
	}

	#fill(bytes: number): void {
		assert(this.#isPreparing, 'no segment is being prepared');
		const complete = this.#files.fill(bytes, false);
		if (complete !== null) {
			this.#isPreparing = false;
			this.#spares.push(complete);
		}
	}
}

/** Creates the first segment of a new WAL. */
export function prepareFirst(files: SegmentFiles, bytes: number): Segment {
	files.prepare(segmentBytesFor(0, bytes));
	return fillAtOnce(files);
}

/** The caller is blocked, so slices would only add fsyncs. On slow disks, those would stall all members at about the same log position. */
function fillAtOnce(files: SegmentFiles): Segment {
	return must(files.fill(Number.POSITIVE_INFINITY, true), 'a segment that was filled at once');
}

/** A record that exceeds the usual segment size gets a larger segment. */
function segmentBytesFor(recordBytes: number, usual: number): number {
	return Math.max(usual, Math.ceil(recordBytes / SEGMENT_ALIGNMENT) * SEGMENT_ALIGNMENT);
}
