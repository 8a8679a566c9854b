/**
 * Reads a range in two passes, because a protobuf message starts with its length. The first pass measures the key-values, usually from the `latest`
 * tree alone, and lists their positions. The second pass reads them. If the list was dropped to save memory, the second pass scans the range again.
 * Both passes run in steps. Between steps, the caller must check isStillReadable.
 */
import { assert } from '../../base/assert.ts';
import type { ReadView } from '../../base/engine.ts';
import { varintSize } from '../../base/varint.ts';
import type { KeyCounts } from './key-counts.ts';
import { UNKNOWN_BYTES } from './latest-record.ts';
import { LATEST } from './latest-tree.ts';
import type { RangeOperation } from './operations.ts';
import {
	bodySizeAt,
	COST_BODY,
	COST_BYTES_SHIFT,
	costOf,
	encodeKeyOnly,
	isInKeyOrder,
	peekBodyAt,
	RangeReader,
	type TakeKeyValue,
} from './range-reader.ts';
import { RowList } from './row-list.ts';
import type { Row } from './sorted-rows.ts';
import type { ReadPosition } from './visible.ts';

/** Finding a record's size only verifies its checksum, which is much cheaper than decompressing and sending it. */
const CHECKSUM_BYTES_SHIFT = COST_BYTES_SHIFT + 4;

export class MeasuredRange {
	readonly position: ReadPosition;
	/** The size of the key-values, each with a tag and a length. This field and the next two are complete once the range is measured. */
	bytes = 0;
	count = 0;
	more = false;
	isMeasured = false;
	readonly #operation: RangeOperation;
	/** The scan in progress, of either pass. */
	#reader: RangeReader | null = null;
	#list: RowList | null = new RowList();
	#unreadRows = 0;

	constructor(operation: RangeOperation, position: ReadPosition) {
		this.#operation = operation;
		this.position = position;
	}

	get isRead(): boolean {
		return this.#unreadRows === 0;
	}

	/** The memory of the list and of a sort in progress. */
	get heldBytes(): number {
		return (this.#list?.bytes ?? 0) + (this.#reader?.heldBytes ?? 0);
	}

	/** Must be called before the second pass. A sorted range keeps its list, because sorting again would take more memory. */
	dropList(): void {
		if (isInKeyOrder(this.#operation)) {
			this.#list = null;
		}
	}

	/** Runs one step of the first pass, and returns its cost. */
	measure(view: ReadView, costMax: number, counts: KeyCounts | null): number {
		const reader = this.#reader ?? new RangeReader(this.#operation, this.position, LATEST, counts);
		const costBefore = reader.cost;
		this.isMeasured = reader.stepRows(view, costMax, (row) => this.#measureRow(view, row));
		this.count = reader.count;
		this.more = reader.more;
		this.#reader = this.isMeasured ? null : reader;
		return reader.cost - costBefore;
	}

	/** Runs one step of the second pass, and returns its cost. */
	read(view: ReadView, costMax: number, take: TakeKeyValue): number {
		if (this.#list === null) {
			return this.#scanAgain(view, costMax, take);
		}
		let cost = 0;
		for (; this.#unreadRows > 0 && cost < costMax; this.#unreadRows--) {
			const position = this.#operation.keysOnly ? null : this.#list.takePosition();
			const kv = position === null ? this.#list.takeBytes() : peekBodyAt(view, position.main, position.sub);
			take(kv);
			cost += costOf(kv);
		}
		return cost;
	}

	#measureRow(view: ReadView, row: Row): number {
		let { bytes } = row;
		let cost = 0;
		if (this.#operation.keysOnly) {
			const kv = encodeKeyOnly(row);
			this.#list?.pushBytes(kv);
			bytes = kv.length;
			cost = 1 + (bytes >>> COST_BYTES_SHIFT);
		} else {
			this.#list?.pushPosition(row);
		}
		if (bytes === UNKNOWN_BYTES) {
			bytes = bodySizeAt(view, row.main, row.sub);
			cost = COST_BODY + (bytes >>> CHECKSUM_BYTES_SHIFT);
		}
		this.bytes += 1 + varintSize(bytes) + bytes;
		this.#unreadRows += 1;
		return cost;
	}

	#scanAgain(view: ReadView, costMax: number, take: TakeKeyValue): number {
		this.#reader ??= new RangeReader(this.#operation, this.position, LATEST);
		const costBefore = this.#reader.cost;
		const isScanned = this.#reader.step(view, costMax, (kv) => {
			this.#unreadRows -= 1;
			take(kv);
		});
		assert(!isScanned || this.isRead, () => `the two passes over revision ${this.position.revision} differ by ${this.#unreadRows} rows`);
		return this.#reader.cost - costBefore;
	}
}
