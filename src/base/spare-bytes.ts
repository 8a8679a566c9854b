/**
 * Memory of large values that is used again. To a megabyte that is new the kernel has to give pages, and the collector has to find it afterwards, which
 * takes several times as long as to fill it. What is borrowed need not be given back: it is then collected like anything else.
 */
import { largeBytes } from './large-bytes.ts';

/** Below it the allocator has the memory at hand itself. */
export const SPARE_BYTES_MIN = 64 * 2 ** 10;
/** For several values of the default limit at a time. */
const KEPT_BYTES_MAX = 8 * 2 ** 20;
/** A place is at most so many times as large as what is in it: that may be kept for long. */
const ROOM_FACTOR_MAX = 1.5;
/** Values of one key differ a little from time to time, and still fit the same place. */
const STEP_BYTES = 4 * 2 ** 10;

export class SpareBytes {
	/** The one that was given back last is last: it may still be in the processor's cache. */
	readonly #spare: ArrayBufferLike[] = [];
	readonly #lent = new WeakSet<ArrayBufferLike>();
	#keptBytes = 0;

	/** Bytes of any content, in memory that nobody else has. */
	borrow(size: number): Uint8Array {
		const at = this.#spare.findLastIndex(({ byteLength }) => byteLength >= size && byteLength <= ROOM_FACTOR_MAX * size);
		const place = at < 0 ? largeBytes(STEP_BYTES * Math.ceil(size / STEP_BYTES)).buffer : this.#takeOut(at);
		this.#lent.add(place);
		return new Uint8Array(place, 0, size);
	}

	/** Nobody reads any of the memory that these bytes are a view of again. Bytes that were not borrowed here are left alone. */
	giveBack({ buffer }: Uint8Array): void {
		if (this.#lent.delete(buffer)) {
			this.#spare.push(buffer);
			this.#keptBytes += buffer.byteLength;
			while (this.#keptBytes > KEPT_BYTES_MAX) {
				this.#takeOut(0);
			}
		}
	}

	#takeOut(at: number): ArrayBufferLike {
		const [place] = this.#spare.splice(at, 1) as [ArrayBufferLike];
		this.#keptBytes -= place.byteLength;
		return place;
	}
}

/** Of this thread. */
export const spareBytes = new SpareBytes();
