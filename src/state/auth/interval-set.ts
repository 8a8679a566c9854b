/**
 * An immutable set of keys, stored as disjoint, non-adjacent intervals. Each user has one set for reads and one for writes. Permissions are checked
 * against the request's raw range end, so the code that executes the request must never cover a wider range (GHSA-xg4h-6gfc-h4m8).
 */
import { compareBytes, concatBytes } from '../../base/bytes.ts';

export interface Interval {
	readonly lo: Uint8Array;
	/** Exclusive. Null if unbounded. */
	readonly hi: Uint8Array | null;
}

const ZERO = new Uint8Array(1);

/** Converts the key and range end of a permission or request to an interval. The interval is empty if the range end sorts before the key. */
export function toInterval(key: Uint8Array, rangeEnd: Uint8Array): Interval {
	if (rangeEnd.length === 0) {
		return { lo: key, hi: concatBytes([key, ZERO]) };
	}
	return { lo: key, hi: isOpenEnd(rangeEnd) ? null : rangeEnd };
}

/** A range end of a single zero byte means all keys >= key. */
export function isOpenEnd(rangeEnd: Uint8Array): boolean {
	return rangeEnd.length === 1 && rangeEnd[0] === 0;
}

export class IntervalSet {
	/** Sorted and merged at the first lookup, so that a series of unions sorts only once. */
	#intervals: readonly Interval[];
	#isMerged = false;

	constructor(intervals: readonly Interval[]) {
		this.#intervals = intervals;
	}

	get intervals(): readonly Interval[] {
		if (!this.#isMerged) {
			this.#intervals = merged(this.#intervals);
			this.#isMerged = true;
		}
		return this.#intervals;
	}

	union(other: IntervalSet): IntervalSet {
		return other.#intervals.length === 0 ? this : new IntervalSet(this.#intervals.concat(other.#intervals));
	}

	/**
	 * Returns true if the set contains the whole range. As in etcd, an inverted or empty range passes if its start key is in the set. A range that
	 * starts at the empty key is checked from "\0", the smallest valid key.
	 */
	covers(key: Uint8Array, rangeEnd: Uint8Array): boolean {
		const found = this.#containing(key.length === 0 ? ZERO : key);
		if (found === null || rangeEnd.length === 0 || found.hi === null) {
			return found !== null;
		}
		return !isOpenEnd(rangeEnd) && compareBytes(rangeEnd, found.hi) <= 0;
	}

	#containing(key: Uint8Array): Interval | null {
		const { intervals } = this;
		let lo = 0;
		let hi = intervals.length;
		while (lo < hi) {
			const middle = (lo + hi) >>> 1;
			if (compareBytes((intervals[middle] as Interval).lo, key) <= 0) {
				lo = middle + 1;
			} else {
				hi = middle;
			}
		}
		const before = intervals[lo - 1];
		return before !== undefined && (before.hi === null || compareBytes(key, before.hi) < 0) ? before : null;
	}
}

function merged(intervals: readonly Interval[]): Interval[] {
	const sorted = intervals.filter(({ lo, hi }) => hi === null || compareBytes(lo, hi) < 0).sort((a, b) => compareBytes(a.lo, b.lo));
	const result: Interval[] = [];
	for (const next of sorted) {
		const last = result.at(-1);
		if (last === undefined || (last.hi !== null && compareBytes(last.hi, next.lo) < 0)) {
			result.push(next);
		} else if (last.hi !== null && (next.hi === null || compareBytes(next.hi, last.hi) > 0)) {
			result[result.length - 1] = { lo: last.lo, hi: next.hi };
		}
	}
	return result;
}
