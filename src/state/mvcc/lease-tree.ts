/**
 * The `leases` tree stores granted leases and their attached keys. Both are replicated state, written by puts, deletes, grants and revokes.
 * Expiry times are not stored (see src/state/lease/lease-schedule.ts). Only this file knows the layout.
 *
 *   'L' id u64                        -> crc u32 | ttl u48 | remaining u48
 *   'K' id u64 key                    -> crc u32                                  one row per key, so a lease's keys form a sorted range
 *   'K' id u64 key prefix, 0          -> crc u32 | (suffix length u32, suffix)... keys over the length limit that share this prefix
 */
import { assert } from '../../base/assert.ts';
import { compareBytes, concatBytes, copyBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import { ENGINE_KEY_BYTES_MAX, type ReadView, type WriteView } from '../../base/engine.ts';
import { CRC_BYTES, checkRecord, getRecord, putContent, putRecord } from '../../base/store-record.ts';
import { TREE } from '../../base/store-trees.ts';
import { readUint32, readUint48, UINT48_MAX, uint32Bytes, writeUint32, writeUint48 } from '../../base/uint48.ts';
import { ByteList } from './byte-list.ts';
import { endOfPrefix, keyAfter } from './key-range.ts';
import { scratchBytes } from './scratch.ts';

export interface LeaseRecord {
	/** A non-zero int64. */
	readonly id: bigint;
	/** The granted TTL in seconds. */
	readonly ttl: number;
	/** Remaining seconds at the last lease checkpoint, or 0 if there has been no checkpoint since the lease was granted or last renewed. */
	readonly remaining: number;
}

const RECORD = 0x4c;
const KEY = 0x4b;
const PREFIX_BYTES = 9;
const RECORD_BYTES = CRC_BYTES + 12;

export class LeaseTree {
	/** Maximum length of a key that gets its own row. */
	readonly #limit: number;

	/** Tests pass a smaller limit. */
	constructor(limit = ENGINE_KEY_BYTES_MAX - PREFIX_BYTES - 1) {
		this.#limit = limit;
	}

	has(view: ReadView, id: bigint): boolean {
		return this.get(view, id) !== null;
	}

	get(view: ReadView, id: bigint): LeaseRecord | null {
		const key = prefix(RECORD, id);
		const bytes = view.get(TREE.leases, key);
		return bytes === null ? null : readRecord(key, bytes);
	}

	put(view: WriteView, { id, ttl, remaining }: LeaseRecord): void {
		assert(id !== 0n, 'lease ID is 0');
		assert(ttl > 0 && ttl <= UINT48_MAX && remaining >= 0 && remaining <= ttl, () => `invalid lease: TTL ${ttl} s, remaining ${remaining} s`);
		const key = prefix(RECORD, id);
		const bytes = scratchBytes(RECORD_BYTES);
		writeUint48(bytes, CRC_BYTES, ttl);
		writeUint48(bytes, CRC_BYTES + 6, remaining);
		putRecord(view, TREE.leases, key, bytes);
	}

	/** The lease's keys must already have been deleted. */
	remove(view: WriteView, id: bigint): void {
		view.remove(TREE.leases, prefix(RECORD, id));
	}

	attach(view: WriteView, id: bigint, key: Uint8Array): void {
		const row = this.rowKey(id, key);
		if (key.length <= this.#limit) {
			putRecord(view, TREE.leases, row, scratchBytes(CRC_BYTES));
			return;
		}
		const suffixes = this.#suffixes(view, row);
		const suffix = copyBytes(key.subarray(this.#limit));
		if (!suffixes.some((each) => compareBytes(each, suffix) === 0)) {
			putSuffixes(view, row, [...suffixes, suffix].sort(compareBytes));
		}
	}

	detach(view: WriteView, id: bigint, key: Uint8Array): void {
		const row = this.rowKey(id, key);
		if (key.length <= this.#limit) {
			view.remove(TREE.leases, row);
			return;
		}
		const removed = key.subarray(this.#limit);
		const suffixes = this.#suffixes(view, row).filter((suffix) => compareBytes(suffix, removed) !== 0);
		if (suffixes.length === 0) {
			view.remove(TREE.leases, row);
		} else {
			putSuffixes(view, row, suffixes);
		}
	}

	/** Visits the keys of a lease in ascending order, starting at `from`, until `visit` returns false. The key is valid only during the call. */
	scanKeys(view: ReadView, id: bigint, visit: (key: Uint8Array) => boolean, from: Uint8Array = EMPTY_BYTES): void {
		view.scan(TREE.leases, this.rowKey(id, from), endOfPrefix(prefix(KEY, id)), (row, bytes) => {
			const key = row.subarray(PREFIX_BYTES);
			checkRecord(TREE.leases, row, bytes);
			if (key.length <= this.#limit) {
				return visit(key);
			}
			const shared = key.subarray(0, this.#limit);
			return decodeSuffixes(bytes).every((suffix) => {
				const whole = concatBytes([shared, suffix]);
				return compareBytes(whole, from) < 0 || visit(whole);
			});
		});
	}

	/** Returns copies of the first `countMax` keys of a lease. */
	keysOf(view: ReadView, id: bigint, countMax = Number.POSITIVE_INFINITY): Iterable<Uint8Array> {
		const keys = new ByteList();
		let count = 0;
		this.scanKeys(view, id, (key) => {
			keys.push(copyBytes(key));
			count += 1;
			return count < countMax;
		});
		return keys.items;
	}

	/** Visits the leases after `afterId` (all leases if it is null) in storage order, until `visit` returns false. */
	scan(view: ReadView, afterId: bigint | null, visit: (record: LeaseRecord) => boolean): void {
		const lo = afterId === null ? new Uint8Array([RECORD]) : keyAfter(prefix(RECORD, afterId));
		view.scan(TREE.leases, lo, new Uint8Array([RECORD + 1]), (key, bytes) => visit(readRecord(key, bytes)));
	}

	/** Long keys share a row. The key of a shared row is recognized by its length: one byte more than the longest key of an unshared row. */
	rowKey(id: bigint, key: Uint8Array): Uint8Array {
		const row = new Uint8Array(PREFIX_BYTES + Math.min(key.length, this.#limit + 1));
		row.set(prefix(KEY, id));
		// A view of a small array moves its bytes out of the V8 heap, which is slow.
		row.set(key.length > this.#limit ? key.subarray(0, this.#limit) : key, PREFIX_BYTES);
		return row;
	}

	#suffixes(view: ReadView, row: Uint8Array): Uint8Array[] {
		const bytes = getRecord(view, TREE.leases, row);
		return bytes === null ? [] : decodeSuffixes(bytes);
	}
}

/** The instance with the default key length limit. */
export const LEASES = new LeaseTree();

function prefix(kind: number, id: bigint): Uint8Array {
	const bytes = new Uint8Array(PREFIX_BYTES);
	bytes[0] = kind;
	const bits = BigInt.asUintN(64, id);
	writeUint32(bytes, 1, Number(bits >> 32n));
	writeUint32(bytes, 5, Number(bits & 0xffff_ffffn));
	return bytes;
}

function readRecord(key: Uint8Array, bytes: Uint8Array): LeaseRecord {
	checkRecord(TREE.leases, key, bytes);
	assert(key.length === PREFIX_BYTES && bytes.length === RECORD_BYTES, () => `invalid lease key/value sizes ${key.length}/${bytes.length}`);
	const id = BigInt.asIntN(64, (BigInt(readUint32(key, 1)) << 32n) | BigInt(readUint32(key, 5)));
	return { id, ttl: readUint48(bytes, CRC_BYTES), remaining: readUint48(bytes, CRC_BYTES + 6) };
}

function putSuffixes(view: WriteView, row: Uint8Array, suffixes: readonly Uint8Array[]): void {
	putContent(view, TREE.leases, row, concatBytes(suffixes.flatMap((suffix) => [uint32Bytes(suffix.length), suffix])));
}

function decodeSuffixes(bytes: Uint8Array): Uint8Array[] {
	const suffixes: Uint8Array[] = [];
	for (let at = CRC_BYTES; at < bytes.length;) {
		const end = at + 4 + readUint32(bytes, at);
		suffixes.push(copyBytes(bytes.subarray(at + 4, end)));
		at = end;
	}
	return suffixes;
}
