/**
 * Copies all trees of an engine into an empty one, in small steps between which the source keeps changing. A cursor moves through the trees in key
 * order. A key that is written behind the cursor is remembered, and copied again by the next step. The memory needed therefore depends only on the
 * writes between two steps.
 */
import { ByteArena } from './byte-arena.ts';
import { compareBytes, copyBytes, EMPTY_BYTES } from './bytes.ts';
import { type Engine, type EngineReader, skim, type Tree } from './engine.ts';

/** A batch ends at either limit. */
const BATCH_RECORDS = 64;
const BATCH_BYTES = 128 * 2 ** 10;
/** Limits how far a step exceeds its time in order to keep up with the writes. */
const REPAID_BYTES_MAX = 2 * 2 ** 20;

interface CopiedRecord {
	readonly tree: Tree;
	readonly key: Uint8Array;
	/** Null if the key has been removed. */
	readonly value: Uint8Array | null;
}

export class EngineCopy {
	/** The size of the keys and values that have been written to the target. */
	writtenBytes = 0;
	readonly #source: EngineReader;
	readonly #target: Engine;
	readonly #trees: number;
	readonly #arena = new ByteArena(BATCH_BYTES);
	/** The cursor: the first key of this tree that has not been copied. */
	#tree: Tree = 0;
	#next: Uint8Array = EMPTY_BYTES;
	#stale: { readonly tree: Tree; readonly key: Uint8Array }[] = [];
	/** Bytes written to the source ahead of the cursor, minus the bytes copied since. While this is positive, a step runs longer. */
	#debt = 0;

	constructor({ source, target }: { readonly source: EngineReader; readonly target: Engine }, trees: number) {
		this.#source = source;
		this.#target = target;
		this.#trees = trees;
	}

	/** True if the target equals the source. */
	get isComplete(): boolean {
		return this.#tree === this.#trees && this.#stale.length === 0;
	}

	/** Must be called for each put and removal in the source. */
	written(tree: Tree, key: Uint8Array, valueBytes: number): void {
		if (tree < this.#tree || (tree === this.#tree && compareBytes(key, this.#next) < 0)) {
			this.#stale.push({ tree, key: copyBytes(key) });
		} else if (tree === this.#tree) {
			this.#debt += key.length + valueBytes;
		}
	}

	/** Copies the keys that have changed behind the cursor. */
	refresh(): void {
		const stale = this.#stale;
		this.#stale = [];
		for (let lo = 0; lo < stale.length; lo += BATCH_RECORDS) {
			const batch = stale.slice(lo, lo + BATCH_RECORDS);
			this.#write(this.#source.read((view) => batch.map(({ tree, key }) => ({ tree, key, value: view.get(tree, key) }))));
		}
	}

	/** Moves the cursor until `isSpent`. It also keeps up with the growth of the tree, so that it reaches the end under a heavy write load. */
	advance(isSpent: (records: number) => boolean): void {
		let isOver = false;
		const debtLeft = Math.max(0, this.#debt - REPAID_BYTES_MAX);
		while (this.#tree < this.#trees && (!isOver || this.#debt > debtLeft)) {
			const records = this.#readBatch();
			this.#debt -= this.#write(records);
			isOver ||= isSpent(records.length);
		}
		this.#debt = Math.max(0, this.#debt);
	}

	#readBatch(): readonly CopiedRecord[] {
		const tree = this.#tree;
		const records: CopiedRecord[] = [];
		let bytes = 0;
		let next = null as Uint8Array | null;
		this.#source.read((view) =>
			skim(view, tree, this.#next, null, (key, value) => {
				if (records.length >= BATCH_RECORDS || bytes >= BATCH_BYTES) {
					next = copyBytes(key);
					return false;
				}
				records.push({ tree, key: this.#arena.copy(key), value: this.#arena.copy(value) });
				bytes += value.length;
				return true;
			}),
		);
		this.#tree += next === null ? 1 : 0;
		this.#next = next ?? EMPTY_BYTES;
		return records;
	}

	/** Returns the number of bytes written. */
	#write(records: readonly CopiedRecord[]): number {
		const before = this.writtenBytes;
		this.#target.write((view) => {
			for (const { tree, key, value } of records) {
				if (value === null) {
					view.remove(tree, key);
				} else {
					view.put(tree, key, value);
				}
				this.writtenBytes += key.length + (value?.length ?? 0);
			}
		});
		return this.writtenBytes - before;
	}
}
