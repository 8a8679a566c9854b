/** Interprets the `key` and `range_end` of a watch request. */
import { compareText, keyText } from '../../base/key-text.ts';
import type { KeyLocation } from '../mvcc/stored-key-value.ts';

/** A single key, or the range [lo, hi). A null `hi` means unbounded. Keys are represented as strings (base/key-text.ts). */
export interface WatchedKeys {
	readonly lo: string;
	readonly hi: string | null;
	readonly single: boolean;
}

const ZERO = '\0';

/** An empty `key` means the smallest key. An empty `rangeEnd` selects a single key, and "\0" selects all keys >= `key`. */
export function toWatchedKeys(key: Uint8Array, rangeEnd: Uint8Array): WatchedKeys {
	const lo = key.length === 0 ? ZERO : keyText(key);
	const hi = keyText(rangeEnd);
	return { lo, hi: hi === ZERO ? null : hi, single: hi === '' };
}

/** A watch on an empty range is rejected, whereas other requests just find no keys. */
export function isEmpty(keys: WatchedKeys): boolean {
	return !keys.single && keys.hi !== null && keys.hi <= keys.lo;
}

export function includesKey(keys: WatchedKeys, { bytes, lo, hi }: KeyLocation): boolean {
	const order = compareText(keys.lo, bytes, lo, hi);
	return keys.single ? order === 0 : order <= 0 && (keys.hi === null || compareText(keys.hi, bytes, lo, hi) > 0);
}
