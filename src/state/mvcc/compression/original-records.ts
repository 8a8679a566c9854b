/** Keeps the uncompressed form of the history records that the current batch has compressed, so that its watch events need no decompression. */
import { largeBytes } from '../../../base/large-bytes.ts';

export class OriginalRecords {
	/** Indexed by sub-revision within each main revision. */
	#revisions: Map<number, Uint8Array[]> | null = null;
	#bytesLeft = 0;

	/** Forgets all records, and keeps up to `bytesMax` of the following ones. */
	reset(bytesMax: number): void {
		this.#revisions = null;
		this.#bytesLeft = bytesMax;
	}

	/** Copies the record. Beyond the limit, all records are forgotten, so that an overwritten one is never returned. */
	keep(main: number, sub: number, record: Uint8Array): void {
		this.#bytesLeft -= record.length;
		if (this.#bytesLeft < 0) {
			this.reset(0);
			return;
		}
		const copy = largeBytes(record.length);
		copy.set(record);
		this.#revisions ??= new Map();
		const records = this.#revisions.get(main) ?? [];
		records[sub] = copy;
		this.#revisions.set(main, records);
	}

	/** The checksums in the record's header are not set. */
	get(main: number, sub: number): Uint8Array | null {
		return this.#revisions?.get(main)?.[sub] ?? null;
	}
}
