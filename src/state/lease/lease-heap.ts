/** A binary min-heap of lease expiries or checkpoints, ordered by due tick. Items store their position, so moving or removing one is O(log n). */
import { assert } from '../../base/assert.ts';

export interface HeapItem {
	/** The tick at which the item is due. Only the heap writes this field and `at`. */
	due: number;
	/** Position in the heap, or NOT_IN_HEAP. */
	at: number;
}

export const NOT_IN_HEAP = -1;

export class LeaseHeap<T extends HeapItem> {
	readonly #items: T[] = [];

	peek(): T | null {
		return this.#items[0] ?? null;
	}

	/** Inserts the item, or reschedules it if it is already in the heap. */
	schedule(item: T, due: number): void {
		item.due = due;
		if (item.at === NOT_IN_HEAP) {
			item.at = this.#items.length;
			this.#items.push(item);
		}
		assert(this.#items[item.at] === item, () => `item is not at position ${item.at} of this heap`);
		this.#siftUp(item);
		this.#siftDown(item);
	}

	remove(item: T): void {
		const { at } = item;
		if (at === NOT_IN_HEAP) {
			return;
		}
		assert(this.#items[at] === item, () => `item is not at position ${at} of this heap`);
		item.at = NOT_IN_HEAP;
		const last = this.#items.pop() as T;
		if (last !== item) {
			this.#put(last, at);
			this.#siftUp(last);
			this.#siftDown(last);
		}
	}

	#siftUp(item: T): void {
		while (item.at > 0) {
			const parent = this.#items[(item.at - 1) >>> 1] as T;
			if (parent.due <= item.due) {
				return;
			}
			this.#swap(item, parent);
		}
	}

	#siftDown(item: T): void {
		for (;;) {
			const left = this.#items[2 * item.at + 1];
			const right = this.#items[2 * item.at + 2];
			const least = left !== undefined && right !== undefined && right.due < left.due ? right : left;
			if (least === undefined || item.due <= least.due) {
				return;
			}
			this.#swap(item, least);
		}
	}

	#swap(a: T, b: T): void {
		const { at } = a;
		this.#put(a, b.at);
		this.#put(b, at);
	}

	#put(item: T, at: number): void {
		this.#items[at] = item;
		item.at = at;
	}
}
