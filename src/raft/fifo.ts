/** An unbounded FIFO queue with amortized O(1) push and shift. Callers must limit its length. */
export class Fifo<T> {
	#items: (T | null)[] = [];
	#head = 0;

	get length(): number {
		return this.#items.length - this.#head;
	}

	push(item: T): void {
		this.#items.push(item);
	}

	peek(): T | null {
		return this.length === 0 ? null : (this.#items[this.#head] as T);
	}

	peekLast(): T | null {
		return this.length === 0 ? null : (this.#items[this.#items.length - 1] as T);
	}

	shift(): T | null {
		if (this.length === 0) {
			return null;
		}
		const item = this.#items[this.#head] as T;
		// The slot must not keep a large item alive until the array is compacted.
		this.#items[this.#head] = null;
		this.#head++;
		if (this.#head === this.#items.length) {
			this.clear();
		} else if (this.#head >= 1_024 && this.#head * 2 >= this.#items.length) {
			// Amortized O(1): at most one item is moved for each item removed.
			this.#items = this.#items.slice(this.#head);
			this.#head = 0;
		}
		return item;
	}

	clear(): void {
		this.#items = [];
		this.#head = 0;
	}

	forEach(visit: (item: T) => void): void {
		for (let i = this.#head; i < this.#items.length; i++) {
			visit(this.#items[i] as T);
		}
	}
}
