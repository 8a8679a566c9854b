/**
 * An arena for the encoded events of one slice (batch) of history. The events are copied into responses before the next slice overwrites them.
 * Allocating each event separately would create a lot of garbage when a watcher reads a long history. RecentHistory has its own instance.
 */

const BLOCK_BYTES = 64 * 2 ** 10;
/** Maximum number of blocks kept for reuse. A slice needs about half this many. */
const BLOCKS_KEPT_MAX = 32;

/** An encoded event, located at bytes[lo, hi). */
export interface EventBytes {
	readonly bytes: Uint8Array;
	readonly lo: number;
	readonly hi: number;
}

export function lengthOf(event: EventBytes | null): number {
	return event === null ? 0 : event.hi - event.lo;
}

export class EventMemory {
	readonly #blocks: Uint8Array[] = [];
	/** The block that is being filled. It is not in `#blocks` if that list was already full. */
	#block: Uint8Array = new Uint8Array(BLOCK_BYTES);
	#next = 0;
	#used = 0;

	/** Allocates bytes that stay valid until `free` is called. */
	take(size: number): EventBytes {
		if (size > BLOCK_BYTES / 2) {
			return { bytes: new Uint8Array(size), lo: 0, hi: size };
		}
		if (this.#used + size > BLOCK_BYTES) {
			this.#takeBlock();
		}
		const lo = this.#used;
		this.#used += size;
		return { bytes: this.#block, lo, hi: this.#used };
	}

	/** Copies `source` into a block, unless it is too large for one. */
	keep(source: Uint8Array): EventBytes {
		if (source.length > BLOCK_BYTES / 2) {
			return { bytes: source, lo: 0, hi: source.length };
		}
		const copy = this.take(source.length);
		copy.bytes.set(source, copy.lo);
		return copy;
	}

	free(): void {
		this.#next = 0;
		this.#used = BLOCK_BYTES;
	}

	#takeBlock(): void {
		this.#block = this.#blocks[this.#next] ?? new Uint8Array(BLOCK_BYTES);
		if (this.#next === this.#blocks.length && this.#next < BLOCKS_KEPT_MAX) {
			this.#blocks.push(this.#block);
		}
		this.#next += 1;
		this.#used = 0;
	}
}
