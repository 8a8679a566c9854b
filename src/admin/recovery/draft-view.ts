/**
 * An in-memory write overlay on a read-only view of the store, so that entries can be applied without modifying the store. Intended for small amounts
 * of data, such as the changes between the store's checkpoint and the end of the log.
 */
import { compareBytes, copyBytes } from '../../base/bytes.ts';
import type { ReadView, Tree, Visit, WriteView } from '../../base/engine.ts';
import { getOrInsert } from '../../base/get-or-insert.ts';
import { partitionPoint } from '../../base/partition-point.ts';

interface Change {
	readonly key: Uint8Array;
	/** Null if the key was removed. */
	readonly value: Uint8Array | null;
}

export class DraftView implements WriteView {
	readonly #base: ReadView;
	/** Per tree, sorted by key. */
	readonly #changes = new Map<Tree, Change[]>();

	constructor(base: ReadView) {
		this.#base = base;
	}

	get(tree: Tree, key: Uint8Array): Uint8Array | null {
		const changes = this.#of(tree);
		const change = changes[lowerBound(changes, key)];
		if (change === undefined || compareBytes(change.key, key) !== 0) {
			return this.#base.get(tree, key);
		}
		return change.value === null ? null : copyBytes(change.value);
	}

	put(tree: Tree, key: Uint8Array, value: Uint8Array): void {
		this.#set(tree, { key: copyBytes(key), value: copyBytes(value) });
	}

	remove(tree: Tree, key: Uint8Array): boolean {
		const isThere = this.get(tree, key) !== null;
		if (isThere) {
			this.#set(tree, { key: copyBytes(key), value: null });
		}
		return isThere;
	}

	scan(tree: Tree, lo: Uint8Array, hi: Uint8Array | null, visit: Visit): void {
		merge(1, this.#within(1, tree, lo, hi), visit, (each) => this.#base.scan(tree, lo, hi, each));
	}

	scanBack(tree: Tree, lo: Uint8Array, hi: Uint8Array | null, visit: Visit): void {
		merge(-1, this.#within(-1, tree, lo, hi), visit, (each) => this.#base.scanBack(tree, lo, hi, each));
	}

	/** Returns a function that takes the next change of the range. A tree is never written during a scan of it, so the positions stay valid. */
	#within(direction: 1 | -1, tree: Tree, lo: Uint8Array, hi: Uint8Array | null): () => Change | undefined {
		const changes = this.#of(tree);
		const first = lowerBound(changes, lo);
		const end = hi === null ? changes.length : lowerBound(changes, hi);
		let position = direction === 1 ? first : end - 1;
		return () => {
			if (position < first || position >= end) {
				return undefined;
			}
			const change = changes[position];
			position += direction;
			return change;
		};
	}

	#set(tree: Tree, change: Change): void {
		const changes = this.#of(tree);
		const at = lowerBound(changes, change.key);
		const found = changes[at];
		if (found !== undefined && compareBytes(found.key, change.key) === 0) {
			changes[at] = change;
		} else {
			changes.splice(at, 0, change);
		}
	}

	#of(tree: Tree): Change[] {
		return getOrInsert(this.#changes, tree, () => []);
	}
}

/** Merges the changes into a scan of the base view. `direction` is 1 if both ascend, and -1 if both descend. */
function merge(direction: 1 | -1, take: () => Change | undefined, visit: Visit, scanBase: (visit: Visit) => void): void {
	let change = take();
	let shouldContinue = true;
	/** Visits the changes before `key`, or all remaining changes if it is null. */
	const visitChangesBefore = (key: Uint8Array | null): void => {
		while (shouldContinue && change !== undefined && (key === null || direction * compareBytes(change.key, key) < 0)) {
			const { key: changed, value } = change;
			change = take();
			shouldContinue = value === null || visit(changed, value);
		}
	};
	scanBase((key, value) => {
		visitChangesBefore(key);
		// Skip a base record that was changed. The next call to visitChangesBefore visits its new value.
		const isChanged = change !== undefined && compareBytes(change.key, key) === 0;
		shouldContinue = shouldContinue && (isChanged || visit(key, value));
		return shouldContinue;
	});
	visitChangesBefore(null);
}

/** Returns the position of the first change whose key is not less than `key`. */
function lowerBound(changes: readonly Change[], key: Uint8Array): number {
	return partitionPoint(0, changes.length, (at) => compareBytes((changes[at] as Change).key, key) < 0);
}
