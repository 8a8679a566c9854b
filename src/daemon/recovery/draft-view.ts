/**
 * An in-memory write overlay on a read-only view of the store, so that entries can be applied without modifying the store. Intended for small amounts
 * of data, such as the changes between the store's checkpoint and the end of the log.
 */
import { compareBytes, copyBytes } from '../../base/bytes.ts';
import type { ReadView, Tree, Visit, WriteView } from '../../base/engine.ts';
import { type Change, SortedChanges } from './sorted-changes.ts';

export class DraftView implements WriteView {
	readonly #base: ReadView;
	readonly #changes = new Map<Tree, SortedChanges>();

	constructor(base: ReadView) {
		this.#base = base;
	}

	get(tree: Tree, key: Uint8Array): Uint8Array | null {
		const change = this.#of(tree).get(key);
		if (change === undefined) {
			return this.#base.get(tree, key);
		}
		return change.value === null ? null : copyBytes(change.value);
	}

	put(tree: Tree, key: Uint8Array, value: Uint8Array): void {
		this.#of(tree).set({ key: copyBytes(key), value: copyBytes(value) });
	}

	remove(tree: Tree, key: Uint8Array): boolean {
		const isThere = this.get(tree, key) !== null;
		if (isThere) {
			this.#of(tree).set({ key: copyBytes(key), value: null });
		}
		return isThere;
	}

	scan(tree: Tree, lo: Uint8Array, hi: Uint8Array | null, visit: Visit): void {
		merge(1, this.#of(tree).ascending(lo, hi), visit, (each) => this.#base.scan(tree, lo, hi, each));
	}

	scanBack(tree: Tree, lo: Uint8Array, hi: Uint8Array | null, visit: Visit): void {
		merge(-1, this.#of(tree).descending(lo, hi), visit, (each) => this.#base.scanBack(tree, lo, hi, each));
	}

	#of(tree: Tree): SortedChanges {
		return this.#changes.getOrInsertComputed(tree, () => new SortedChanges());
	}
}

/** Merges the changes into a scan of the base view. `direction` is 1 if both ascend, and -1 if both descend. `visit` never writes to the tree. */
function merge(direction: 1 | -1, changes: Iterator<Change, undefined>, visit: Visit, scanBase: (visit: Visit) => void): void {
	let change = changes.next().value;
	let shouldContinue = true;
	/** Visits the changes before `key`, or all remaining changes if it is null. */
	const visitChangesBefore = (key: Uint8Array | null): void => {
		while (shouldContinue && change !== undefined && (key === null || direction * compareBytes(change.key, key) < 0)) {
			const { key: changed, value } = change;
			change = changes.next().value;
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
