/**
 * Finds the watchers of a key. Single keys are stored in a hash table, and ranges in an interval tree. The watch actor has one index for the synced
 * watchers, and one for each group of lagging watchers. Watchers of the same key or range are grouped into an Interest (interest.ts).
 */
import { assert } from '../../base/assert.ts';
import { equalsText, hashKey, hashText, keyText } from '../../base/key-text.ts';
import type { KeyLocation } from '../mvcc/stored-key-value.ts';
import { Interest } from './interest.ts';
import { RangeTree } from './range-tree.ts';
import { includesKey } from './watched-keys.ts';
import type { Watcher, WatchIndexRef } from './watcher.ts';

export class WatchIndex implements WatchIndexRef {
	/** Keyed by the hash of the key, with chaining for collisions. */
	readonly #singles = new Map<number, Interest>();
	readonly #ranges = new RangeTree<Interest>();
	#size = 0;

	/** Number of watchers. */
	get size(): number {
		return this.#size;
	}

	add(watcher: Watcher): void {
		const { keys } = watcher;
		const interest = keys.single ? this.#findSingle(keys.lo) : this.#ranges.find(keys.lo, keys.hi);
		if (interest !== null) {
			interest.add(watcher);
		} else if (keys.single) {
			this.#addSingle(new Interest(this, watcher));
		} else {
			this.#ranges.add(new Interest(this, watcher));
		}
		this.#size++;
	}

	remove(watcher: Watcher): void {
		const { interest } = watcher;
		assert(interest instanceof Interest && interest.index === this, 'the watcher is not in this index');
		interest.remove(watcher);
		this.#size--;
		if (interest.watchers.length > 0) {
			return;
		}
		if (interest.keys.single) {
			this.#removeSingle(interest);
		} else {
			this.#ranges.remove(interest);
		}
	}

	/** Visits every interest that matches the key. `visit` must not modify the index. */
	match(key: KeyLocation, visit: (interest: Interest) => void): void {
		let single = this.#singles.size === 0 ? null : (this.#singles.get(hashKey(key.bytes, key.lo, key.hi)) ?? null);
		for (; single !== null; single = single.collision) {
			if (equalsText(single.lo, key.bytes, key.lo, key.hi)) {
				visit(single);
				break;
			}
		}
		const { only } = this.#ranges;
		if (only !== null) {
			// With only one range, comparing bytes directly avoids converting the key to a string.
			if (includesKey(only.keys, key)) {
				visit(only);
			}
		} else if (!this.#ranges.isEmpty) {
			// Convert the key to a string, because a tree search makes many comparisons and strings compare faster than bytes.
			this.#ranges.stab(keyText(key.bytes.subarray(key.lo, key.hi)), visit);
		}
	}

	watchers(): Watcher[] {
		const all: Watcher[] = [];
		const gather = (interest: Interest): void => {
			for (const watcher of interest.watchers) {
				all.push(watcher);
			}
		};
		for (const first of this.#singles.values()) {
			for (let single: Interest | null = first; single !== null; single = single.collision) {
				gather(single);
			}
		}
		this.#ranges.each(gather);
		return all;
	}

	#findSingle(key: string): Interest | null {
		let single = this.#singles.get(hashText(key)) ?? null;
		while (single !== null && single.lo !== key) {
			single = single.collision;
		}
		return single;
	}

	#addSingle(interest: Interest): void {
		const hash = hashText(interest.lo);
		interest.collision = this.#singles.get(hash) ?? null;
		this.#singles.set(hash, interest);
	}

	#removeSingle(interest: Interest): void {
		const hash = hashText(interest.lo);
		const first = this.#singles.get(hash) ?? null;
		if (first === interest) {
			if (interest.collision === null) {
				this.#singles.delete(hash);
			} else {
				this.#singles.set(hash, interest.collision);
			}
			return;
		}
		let before = first;
		while (before !== null && before.collision !== interest) {
			before = before.collision;
		}
		assert(before !== null, 'the interest is not in its hash chain');
		before.collision = interest.collision;
	}
}
