/** Converts the (key, range_end) pair of a request to a key range. */
import { compareBytes, copyBytes } from '../../base/bytes.ts';

const BYTE_MAX = 0xff;

/** The keys with lo <= key < hi, or with no upper bound if `hi` is null. If `single` is true, the range contains only `lo`. */
export interface KeyRange {
	readonly lo: Uint8Array;
	readonly hi: Uint8Array | null;
	readonly single: boolean;
}

/** An empty `rangeEnd` selects a single key, and a single zero byte selects all keys >= key. Any other `rangeEnd` <= key selects nothing. */
export function toKeyRange(key: Uint8Array, rangeEnd: Uint8Array): KeyRange {
	if (rangeEnd.length === 0) {
		return { lo: key, hi: null, single: true };
	}
	const open = rangeEnd.length === 1 && rangeEnd[0] === 0;
	return { lo: key, hi: open ? null : rangeEnd, single: false };
}

export function isEmptyRange(range: KeyRange): boolean {
	return range.hi !== null && compareBytes(range.lo, range.hi) >= 0;
}

/** Returns the smallest key above all keys with this prefix, or null if there is none. */
export function endOfPrefix(prefix: Uint8Array): Uint8Array | null {
	const last = prefix.findLastIndex((byte) => byte !== BYTE_MAX);
	if (last === -1) {
		return null;
	}
	const end = copyBytes(prefix.subarray(0, last + 1));
	end[last] = (end[last] as number) + 1;
	return end;
}

/** Returns the smallest key above `key`, in a new buffer. A scan that has stopped at `key` resumes there. */
export function keyAfter(key: Uint8Array): Uint8Array {
	const after = new Uint8Array(key.length + 1);
	after.set(key);
	return after;
}
