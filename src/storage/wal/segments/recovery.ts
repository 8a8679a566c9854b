/**
 * WAL crash recovery: finds the records that are not yet migrated (copied) to LMDB, and the offset for the next write. It modifies no files.
 *
 * Record k+1 is written only after record k is fsynced, and a segment is reused only after it is migrated. An invalid record at the end is therefore
 * an unacknowledged torn write, and is discarded. But if any segment has a valid record with a higher sequence number, the invalid record was
 * acknowledged, and recovery fails. A segment's records end at zeros, or at a record left from the segment's previous use (an older `generation`).
 */
import { must } from '../../../base/assert.ts';
import type { FatalError } from '../../../base/exit-codes.ts';
import { readUint32 } from '../../../base/uint48.ts';
import { damaged } from '../damage.ts';
import type { Checksum } from '../layout.ts';
import type { WalMark } from './mark.ts';
import { bodyOf, isIntact, RECORD_ALIGNMENT, RECORD_HEADER_BYTES, type RecordHeader, readHeader, spanOf } from './record.ts';
import type { Segment, SegmentFiles } from './segment-files.ts';
import { decodeSteps, type WalStep } from './steps.ts';

export interface RecoveryInput {
	readonly segments: readonly Segment[];
	readonly files: Pick<SegmentFiles, 'read'>;
	readonly mark: WalMark;
	readonly checksum: Checksum;
}

/** A record that is not yet fully migrated. */
export interface FoundRecord {
	readonly segment: number;
	readonly at: number;
	readonly header: RecordHeader;
	readonly steps: readonly WalStep[];
}

export interface UsedSegment extends Segment {
	readonly generation: number;
	/** Offset after the segment's last record, where the next one is written. */
	readonly end: number;
}

export interface RecoveredWal {
	/** In order of use, ending with the active segment. Empty if no record was ever written. */
	readonly used: readonly UsedSegment[];
	readonly spares: readonly Segment[];
	/** Offset, in the first used segment, of the first record that is not fully migrated. */
	readonly migrateAt: number;
	/** The last record. The process may have died before fsyncing it. */
	readonly tail: { readonly segment: number; readonly at: number; readonly header: RecordHeader } | null;
}

export function recoverWal(input: RecoveryInput, visit: (record: FoundRecord) => void): RecoveredWal {
	return new Recovery(input, visit).run();
}

class Recovery {
	readonly #input: RecoveryInput;
	readonly #visit: (record: FoundRecord) => void;
	/** Reused for each segment. */
	readonly #buffer: Uint8Array;
	/** The segments that start with an intact record, keyed by that record's sequence number. */
	readonly #begun = new Map<number, { readonly segment: Segment; readonly header: RecordHeader }>();
	readonly #used: UsedSegment[] = [];
	#tail: RecoveredWal['tail'] = null;
	#migrateAt = 0;

	constructor(input: RecoveryInput, visit: (record: FoundRecord) => void) {
		this.#input = input;
		this.#visit = visit;
		this.#buffer = new Uint8Array(Math.max(0, ...input.segments.map(({ bytes }) => bytes)));
	}

	run(): RecoveredWal {
		const { mark, segments } = this.#input;
		for (const segment of segments) {
			this.#readFirstRecord(segment);
		}
		// Replay starts in the last segment that begins at or before the first unmigrated record. Earlier segments are fully migrated.
		const candidates = [...this.#begun.keys()].filter((sequence) => sequence <= mark.sequence + 1);
		let next = this.#begun.get(Math.max(0, ...candidates));
		while (next !== undefined) {
			const end = this.#walk(next.segment, next.header);
			this.#used.push({ ...next.segment, generation: next.header.generation, end });
			next = this.#begun.get(this.#lastSequence + 1);
		}
		this.#checkEnd();
		const spares = segments.filter(({ id }) => !this.#used.some((used) => used.id === id));
		for (const segment of spares) {
			this.#checkSpare(segment);
		}
		return { used: this.#used, spares, migrateAt: this.#migrateAt, tail: this.#tail };
	}

	get #lastSequence(): number {
		return this.#tail?.header.sequence ?? 0;
	}

	#readFirstRecord(segment: Segment): void {
		const start = this.#buffer.subarray(0, RECORD_HEADER_BYTES);
		this.#input.files.read(segment.id, 0, start);
		const end = RECORD_HEADER_BYTES + readUint32(start, 0);
		if (end > segment.bytes) {
			return;
		}
		const record = this.#buffer.subarray(0, end);
		this.#input.files.read(segment.id, 0, record);
		const header = this.#intactAt(record, 0);
		if (header !== null) {
			const other = this.#begun.get(header.sequence);
			if (other !== undefined) {
				throw this.#damaged(segment, 0, `segment ${other.segment.id} also starts with record ${header.sequence}`);
			}
			this.#begun.set(header.sequence, { segment, header });
		}
	}

	/** Processes the segment's records in order, and returns the offset at which they end. */
	#walk(segment: Segment, first: RecordHeader): number {
		const bytes = this.#load(segment);
		const { salt, sequence: migrated } = this.#input.mark;
		let expected = first.sequence;
		let at = 0;
		for (;;) {
			const header = readHeader(bytes, at, salt, this.#input.checksum);
			const isNext = header !== null && header.generation === first.generation && header.sequence === expected;
			if (isNext && (expected <= migrated || isIntact(bytes, at, header, salt, this.#input.checksum))) {
				this.#take(segment, at, header, bytes);
				at += spanOf(header.length);
				expected++;
				continue;
			}
			const next = this.#search(bytes, at, (found) => found.generation === first.generation && found.sequence >= expected);
			if (next === null) {
				return at;
			}
			// Corruption is harmless in records that are already migrated. In any other record, it means that an acknowledged write is lost.
			if (next.header.sequence > migrated + 1) {
				throw this.#damaged(
					segment,
					at,
					`record ${expected} is corrupt, but the later record ${next.header.sequence} at offset ${next.at} is intact`,
				);
			}
			at = next.at;
			expected = next.header.sequence;
		}
	}

	#take(segment: Segment, at: number, header: RecordHeader, bytes: Uint8Array): void {
		const { mark } = this.#input;
		if (header.sequence > mark.sequence) {
			const previous = header.sequence === mark.sequence + 1 ? mark.chain : must(this.#tail, 'the previous record').header.crc;
			if (header.previous !== previous) {
				throw this.#damaged(
					segment,
					at,
					`record ${header.sequence} must follow the record with checksum ${previous}, but refers to ${header.previous}`,
				);
			}
			const steps = decodeSteps(bodyOf(bytes, at, header));
			if (steps === null) {
				throw this.#damaged(segment, at, `record ${header.sequence} has a malformed body`);
			}
			if (header.sequence === mark.sequence + 1) {
				this.#migrateAt = at;
			}
			this.#visit({ segment: segment.id, at, header, steps });
		}
		this.#tail = { segment: segment.id, at, header };
	}

	/** A segment is migrated only after a later one has been started, so a record must follow the last migrated one. */
	#checkEnd(): void {
		const { sequence, stepsDone, entriesDone } = this.#input.mark;
		const hasMigrated = sequence > 0 || stepsDone > 0 || entriesDone > 0;
		if (hasMigrated && this.#lastSequence <= sequence) {
			throw damaged('the WAL', `record ${sequence + 1} is missing, although the records before it were migrated`);
		}
	}

	/** An unused segment must not contain anything newer than the last record. */
	#checkSpare(segment: Segment): void {
		const begun = [...this.#begun.values()].find((each) => each.segment === segment);
		const found = begun === undefined ? this.#search(this.#load(segment), 0, ({ sequence }) => sequence > this.#lastSequence) : null;
		const sequence = begun?.header.sequence ?? found?.header.sequence ?? 0;
		if (sequence > this.#input.mark.sequence) {
			throw this.#damaged(segment, found?.at ?? 0, `record ${sequence} exists, but record ${this.#lastSequence + 1} is missing from the WAL`);
		}
	}

	/** Returns the first intact record at or after offset `from` that satisfies `isWanted`. */
	#search(
		bytes: Uint8Array,
		from: number,
		isWanted: (header: RecordHeader) => boolean,
	): { readonly at: number; readonly header: RecordHeader } | null {
		for (let at = from; at + RECORD_HEADER_BYTES <= bytes.length; at += RECORD_ALIGNMENT) {
			const header = this.#intactAt(bytes, at);
			if (header !== null && isWanted(header)) {
				return { at, header };
			}
		}
		return null;
	}

	#intactAt(bytes: Uint8Array, at: number): RecordHeader | null {
		const { mark, checksum } = this.#input;
		const header = readHeader(bytes, at, mark.salt, checksum);
		return header !== null && isIntact(bytes, at, header, mark.salt, checksum) ? header : null;
	}

	#load(segment: Segment): Uint8Array {
		const bytes = this.#buffer.subarray(0, segment.bytes);
		this.#input.files.read(segment.id, 0, bytes);
		return bytes;
	}

	#damaged(segment: Segment, at: number, rule: string): FatalError {
		return damaged(`WAL segment ${segment.id}, offset ${at}`, rule);
	}
}
