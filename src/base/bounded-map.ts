/** Size limits for maps and sets. At the limit, each new key evicts the oldest key. */

/** Setting an existing key makes it the newest key. Reading a key does not. */
export class BoundedMap<Key, Value> extends Map<Key, Value> {
	readonly #sizeMax: number;

	constructor(sizeMax: number) {
		super();
		this.#sizeMax = sizeMax;
	}

	override set(key: Key, value: Value): this {
		this.delete(key);
		super.set(key, value);
		evictOldest(this, this.#sizeMax);
		return this;
	}
}

/** Adds `key` to a set that keeps only its newest `sizeMax` keys. */
export function addBounded<Key>(set: Set<Key>, key: Key, sizeMax: number): void {
	evictOldest(set.add(key), sizeMax);
}

function evictOldest<Key>(collection: Map<Key, unknown> | Set<Key>, sizeMax: number): void {
	if (collection.size > sizeMax) {
		collection.delete(collection.keys().next().value as Key);
	}
}
