/**
 * Migrates (copies) full WAL segments into the log's LMDB file, in slices of bounded size. A large record may take several slices. Each slice is one
 * fsynced transaction that also stores the position reached. Records are read back from the segment and verified again.
 */
import { assert } from '../../../base/assert.ts';
import type { Index } from '../../../base/brand.ts';
import { readUint32 } from '../../../base/uint48.ts';
import { damaged } from '../damage.ts';
import type { EngineLogStore } from '../engine-log-store.ts';
import type { Checksum } from '../layout.ts';
import type { LogPosition } from '../log-state.ts';
import type { LogBatch, LogColumns } from '../log-store.ts';
import type { WalEntries } from './entries.ts';
import { markAfter, type WalMark } from './mark.ts';
import { bodyOf, isIntact, RECORD_HEADER_BYTES, readHeader, spanOf } from './record.ts';
import type { UsedSegment } from './recovery.ts';
import type { SegmentFiles } from './segment-files.ts';
import { decodeSteps, type WalStep } from './steps.ts';

/** Limit on the size of SegmentEnd.uncommitted. A segment that ends with more uncommitted data cannot be skipped, and is migrated in full. */
const UNCOMMITTED_BYTES_MAX = 6 * 2 ** 20;

/**
 * The log's state at the time when a segment became full. The segment is obsolete once the log is compacted up to this state's commit index.
 * Migration can then skip the segment and write only this state to LMDB.
 */
export interface SegmentEnd {
	/** The position after the segment's last record. */
	readonly mark: WalMark;
	readonly position: LogPosition;
	readonly uncommitted: LogColumns;
}

interface OpenRecord {
	readonly sequence: number;
	readonly crc: number;
	readonly span: number;
	readonly steps: readonly WalStep[];
}

export interface SliceLimits {
	readonly entries: number;
	/** Payload bytes. */
	readonly bytes: number;
}

export interface MigrationPorts {
	readonly files: SegmentFiles;
	readonly engineLog: EngineLogStore;
	readonly checksum: Checksum;
}

export class Migration {
	readonly #ports: MigrationPorts;
	/** Offset of the next record in the oldest unmigrated segment. */
	#at: number;
	#mark: WalMark;
	/** The record at #at, cached while it is migrated in parts. */
	#record: OpenRecord | null = null;

	constructor(ports: MigrationPorts, from: { readonly at: number; readonly mark: WalMark }) {
		this.#ports = ports;
		this.#at = from.at;
		this.#mark = from.mark;
	}

	/**
	 * Migrates the segment's next entries: as many as `limits` allows, but at least one. Returns true if the segment is now fully migrated.
	 * `compactedTo` is the index of the latest compaction that has been fsynced.
	 */
	slice(segment: UsedSegment, limits: SliceLimits, compactedTo: Index): boolean {
		assert(limits.entries > 0 && limits.bytes > 0, () => `invalid slice limits: ${limits.entries} entries, ${limits.bytes} bytes`);
		const steps: WalStep[] = [];
		let entriesLeft = limits.entries;
		let bytesLeft = limits.bytes;
		while (this.#at < segment.end && entriesLeft > 0 && bytesLeft > 0) {
			this.#record ??= this.#read(segment);
			const record = this.#record;
			const step = record.steps[this.#mark.stepsDone];
			if (step === undefined) {
				this.#finish(record);
			} else if (step.kind === 'compact') {
				steps.push(step);
				entriesLeft--;
				this.#mark = { ...this.#mark, stepsDone: this.#mark.stepsDone + 1 };
			} else {
				const from = this.#mark.entriesDone;
				const to = partEnd(step.batch, from, { entries: entriesLeft, bytes: bytesLeft });
				const batch = partOf(step.batch, from, to);
				steps.push({ kind: 'batch', batch, entriesAt: step.entriesAt });
				entriesLeft -= Math.max(1, to - from);
				bytesLeft -= batch.entries.payloads.reduce((bytes, payload) => bytes + payload.length, 0);
				const isDone = to === step.batch.entries.terms.length;
				this.#mark = { ...this.#mark, stepsDone: this.#mark.stepsDone + (isDone ? 1 : 0), entriesDone: isDone ? 0 : to };
			}
		}
		this.#ports.engineLog.migrate(steps, this.#mark, compactedTo);
		const isMigrated = this.#at >= segment.end;
		if (isMigrated) {
			this.#at = 0;
		}
		return isMigrated;
	}

	/** Skips a segment by writing only its end state to LMDB. Returns false, and skips nothing, if LMDB has already reached that commit index. */
	skipSegment(end: SegmentEnd): boolean {
		const { engineLog } = this.#ports;
		if (end.position.committed.index <= engineLog.contents().hardState.commit) {
			return false;
		}
		engineLog.migrate([{ kind: 'batch', batch: toBatch(end), entriesAt: 0 }], end.mark);
		this.#mark = end.mark;
		this.#at = 0;
		this.#record = null;
		return true;
	}

	#finish(record: OpenRecord): void {
		this.#mark = markAfter(this.#mark.salt, record.sequence, record.crc);
		this.#at += record.span;
		this.#record = null;
	}

	#read(segment: UsedSegment): OpenRecord {
		const { files, checksum } = this.#ports;
		const sequence = this.#mark.sequence + 1;
		const start = new Uint8Array(RECORD_HEADER_BYTES);
		files.read(segment.id, this.#at, start);
		const end = Math.min(this.#at + RECORD_HEADER_BYTES + readUint32(start, 0), segment.end);
		const bytes = new Uint8Array(Math.max(end - this.#at, RECORD_HEADER_BYTES));
		files.read(segment.id, this.#at, bytes);
		const header = readHeader(bytes, 0, this.#mark.salt, checksum);
		const isRecord = header !== null && header.generation === segment.generation && header.sequence === sequence;
		const steps = isRecord && isIntact(bytes, 0, header, this.#mark.salt, checksum) ? decodeSteps(bodyOf(bytes, 0, header)) : null;
		if (header === null || steps === null) {
			throw damaged(`WAL segment ${segment.id}, offset ${this.#at}`, `record ${sequence} does not read back as it was written`);
		}
		return { sequence, crc: header.crc, span: spanOf(header.length), steps };
	}
}

/** Returns the position in the batch at which a part that starts at `from` must end. The part has at least one entry, if any remain. */
export function partEnd({ entries }: LogBatch, from: number, limits: SliceLimits): number {
	const end = Math.min(entries.payloads.length, from + limits.entries);
	let bytes = 0;
	let to = from;
	while (to < end && bytes < limits.bytes) {
		bytes += (entries.payloads[to] as Uint8Array).length;
		to++;
	}
	return to;
}

/**
 * Returns entries [from, to) as a separate batch (a part). Applying all parts in order is equivalent to applying the whole batch. The first part
 * carries `resetTo` and `truncateFrom`, and the last carries `mark`. No part has a commit index beyond its own last entry.
 */
export function partOf(batch: LogBatch, from: number, to: number): LogBatch {
	const { first, terms, kinds, payloads, records } = batch.entries;
	if (from === 0 && to === terms.length) {
		return batch;
	}
	const isLast = to === terms.length;
	const last = (first + to - 1) as Index;
	return {
		resetTo: from === 0 ? batch.resetTo : null,
		truncateFrom: from === 0 ? batch.truncateFrom : null,
		entries: {
			first: (first + from) as Index,
			terms: terms.slice(from, to),
			kinds: kinds.slice(from, to),
			payloads: payloads.slice(from, to),
			...(records === undefined ? {} : { records: records.slice(from, to) }),
		},
		hardState: isLast ? batch.hardState : { ...batch.hardState, commit: Math.min(batch.hardState.commit, last) as Index },
		mark: isLast ? batch.mark : null,
	};
}

/** Returns null if the uncommitted entries are too large, or are not all in the WAL. */
export function segmentEnd(mark: WalMark, position: LogPosition, entries: WalEntries): SegmentEnd | null {
	const first = (position.committed.index + 1) as Index;
	const end = (position.last + 1) as Index;
	if (first < entries.first || end > entries.end) {
		return null;
	}
	const uncommitted = entries.read(first, end, UNCOMMITTED_BYTES_MAX, 0);
	return first + uncommitted.terms.length === end ? { mark, position, uncommitted } : null;
}

/** Returns a batch that advances an older log to the state at the segment's end. */
function toBatch({ position, uncommitted }: SegmentEnd): LogBatch {
	const { committed, hardState, mark } = position;
	return { resetTo: committed, truncateFrom: null, entries: uncommitted, hardState, mark };
}
