/**
 * A map from strings to numbers in shared memory, for limits that all API workers enforce together. Keys are stored as 64-bit hashes. The table has a
 * fixed size: a full bucket evicts its smallest value, which is the oldest time or the lowest count.
 */

const BUCKET_BITS = 12;
const BUCKETS = 2 ** BUCKET_BITS;
/** In a bucket. An entry is two numbers: a tag, 0 if the entry is free, and a value. */
const ENTRIES = 16;
const LOCKS_BYTES = BUCKETS * Int32Array.BYTES_PER_ELEMENT;
const NUMBERS = BUCKETS * ENTRIES * 2;
export const TABLE_BYTES = LOCKS_BYTES + NUMBERS * Float64Array.BYTES_PER_ELEMENT;
/** A lock is held for less than a microsecond, unless its thread is preempted. */
const LOCK_RETRY_MILLISECONDS = 0.05;

export class SharedTable {
	readonly #locks: Int32Array;
	readonly #numbers: Float64Array;

	constructor(memory: SharedArrayBuffer = new SharedArrayBuffer(TABLE_BYTES), offset = 0) {
		this.#locks = new Int32Array(memory, offset, BUCKETS);
		this.#numbers = new Float64Array(memory, offset + LOCKS_BYTES, NUMBERS);
	}

	get(key: string): number | null {
		return this.update(key, (value) => value);
	}

	set(key: string, value: number): void {
		this.update(key, () => value);
	}

	/** For counts: an absent key is 0, and none falls below it. */
	add(key: string, amount: number): number {
		return this.update(key, (count) => Math.max(0, (count ?? 0) + amount) || null) ?? 0;
	}

	/** Atomic. null is an absent key, for `change` and from it. `change` runs under the bucket's lock: it must be short, and must not throw or use the table. */
	update(key: string, change: (value: number | null) => number | null): number | null {
		let low = 0x811c9dc5;
		let high = key.length;
		for (let i = 0; i < key.length; i++) {
			low = mix(low ^ key.charCodeAt(i), 0x85ebca6b);
			high = mix(high + key.charCodeAt(i), 0xc2b2ae35);
		}
		const bucket = low & (BUCKETS - 1);
		const tag = 1 + (high >>> 0) * 2 ** (32 - BUCKET_BITS) + (low >>> BUCKET_BITS);
		while (Atomics.exchange(this.#locks, bucket, 1) === 1) {
			Atomics.wait(this.#locks, bucket, 1, LOCK_RETRY_MILLISECONDS);
		}
		const at = this.#find(bucket, tag);
		const isPresent = this.#numbers[at] === tag;
		const value = change(isPresent ? (this.#numbers[at + 1] ?? null) : null);
		if (isPresent || value !== null) {
			this.#numbers[at] = value === null ? 0 : tag;
			this.#numbers[at + 1] = value ?? 0;
		}
		Atomics.store(this.#locks, bucket, 0);
		return value;
	}

	/** The entry with this tag, or else the one to replace. */
	#find(bucket: number, tag: number): number {
		const first = bucket * ENTRIES * 2;
		let victim = first;
		let smallest = Number.POSITIVE_INFINITY;
		for (let at = first; at < first + ENTRIES * 2; at += 2) {
			if (this.#numbers[at] === tag) {
				return at;
			}
			const value = this.#numbers[at] === 0 ? Number.NEGATIVE_INFINITY : (this.#numbers[at + 1] ?? 0);
			if (value < smallest) {
				smallest = value;
				victim = at;
			}
		}
		return victim;
	}
}

function mix(value: number, factor: number): number {
	const product = Math.imul(value, factor);
	return product ^ (product >>> 15);
}
