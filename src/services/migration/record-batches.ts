/** Groups a sequence of history records into the payloads of `records` steps, and proposes the steps one at a time. */
import { concatBytes } from '../../base/bytes.ts';
import { encodeRecord } from '../../state/migration/history-copy.ts';
import type { NewRecord } from '../../state/mvcc/record-append.ts';
import type { Session } from './session.ts';

/** A step ends with the record that exceeds this size. */
export const STEP_BYTES = 2 ** 20;
/** Bounds the time for which a store applies one step. A single revision is applied at once in any case, so this limit never splits one. */
const STEP_RECORDS = 4_096;

export class RecordBatches {
	/** The size of the records that have not been proposed yet. */
	bytes = 0;
	readonly #session: Pick<Session, 'step' | 'isDiskShort'>;
	#records: { readonly main: number; readonly bytes: Uint8Array }[] = [];
	/** The store's revision after the last step. */
	#after: number;
	/** The number of parts of the next revision that were already proposed. */
	#part = 0;
	/** All records of this revision and of earlier ones have been added. */
	#completeRevision = 0;

	constructor(after: number, session: Pick<Session, 'step' | 'isDiskShort'>) {
		this.#after = after;
		this.#session = session;
	}

	/** Records must be added in order. */
	add(record: NewRecord): void {
		const bytes = encodeRecord(record);
		this.#records.push({ main: record.main, bytes });
		this.bytes += bytes.length;
		this.#completeRevision = record.main - 1;
	}

	/** Declares that no more records of the last revision follow. */
	complete(): void {
		this.#completeRevision = this.#records.at(-1)?.main ?? this.#completeRevision;
	}

	/** Proposes one step, and returns false if there was nothing to propose. Must not be called while another call is in flight. */
	async propose(): Promise<boolean> {
		const { count, isPartial } = this.#next();
		if (count === 0) {
			return false;
		}
		if (this.#session.isDiskShort()) {
			throw new Error('the leader is short of disk space');
		}
		const records = this.#records.splice(0, count);
		const payload = concatBytes(records.map(({ bytes }) => bytes));
		this.bytes -= payload.length;
		await this.#session.step({ kind: 'records', after: this.#after, part: this.#part, isPartial }, payload);
		this.#part = isPartial ? this.#part + 1 : 0;
		this.#after = isPartial ? this.#after : (records.at(-1)?.main ?? this.#after);
		return true;
	}

	/**
	 * Chooses the records for the next step: whole revisions if possible, otherwise a part of one large revision. At least one record of a split
	 * revision is left for the step that completes the revision.
	 */
	#next(): { readonly count: number; readonly isPartial: boolean } {
		let whole = 0;
		let size = 0;
		for (const [i, { main, bytes }] of this.#records.entries()) {
			const next = this.#records[i + 1];
			size += bytes.length;
			if (next === undefined ? main <= this.#completeRevision : next.main > main) {
				whole = i + 1;
			}
			if (size >= STEP_BYTES || (whole > 0 && i + 1 >= STEP_RECORDS)) {
				return whole === 0 && next !== undefined ? { count: i + 1, isPartial: true } : { count: whole, isPartial: false };
			}
		}
		return { count: whole, isPartial: false };
	}
}
