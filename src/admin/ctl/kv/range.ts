/** Builds key ranges as etcd represents them: a start key and an exclusive range_end. */

import { EXIT, Failure } from '../../../base/arguments/failure.ts';
import type { FlagValues } from '../../../base/arguments/flag-values.ts';
import { endOfPrefix } from '../../../clients/library/keys.ts';
import { rawBytes } from '../raw-text.ts';

const ZERO = Buffer.from([0]);
/** The range_end that means no upper bound. */
export const OPEN_END = ZERO;

export interface KeyRange {
	readonly key: Buffer;
	/** Empty for a single key. */
	readonly end: Buffer;
}

/** The range of all keys with this prefix. An empty prefix selects all keys. */
export function prefixRange(prefix: string): KeyRange {
	return prefix === '' ? { key: ZERO, end: OPEN_END } : { key: rawBytes(prefix), end: prefixEnd(rawBytes(prefix)) };
}

/** Returns the range selected by the arguments of get or del, and by --prefix or --from-key. */
export function rangeByFlags(flags: FlagValues, key: string, end: string | undefined): KeyRange {
	const [isPrefix, isFromKey] = [flags.isOn('prefix'), flags.isOn('from-key')];
	if (isPrefix && isFromKey) {
		throw new Failure(EXIT.badArguments, '`--prefix` and `--from-key` cannot be set at the same time, choose one');
	}
	if (end !== undefined && (isPrefix || isFromKey)) {
		throw new Failure(EXIT.badArguments, 'too many arguments, only accept one argument when `--prefix` or `--from-key` is set');
	}
	if (isFromKey) {
		return { key: key === '' ? ZERO : rawBytes(key), end: OPEN_END };
	}
	return isPrefix ? prefixRange(key) : { key: rawBytes(key), end: rawBytes(end ?? '') };
}

/** True if `key` is at or after the range's exclusive end. */
export function isPastEnd(end: Buffer, key: Buffer): boolean {
	return !end.equals(OPEN_END) && key.compare(end) >= 0;
}

/** Returns the smallest key that sorts after all keys with this prefix. */
export function prefixEnd(prefix: Buffer): Buffer {
	return Buffer.from(endOfPrefix(prefix));
}
