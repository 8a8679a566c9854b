/**
 * Serializes HTTP/2 frames into large buffers (slabs). Bytes returned by `take` are not overwritten until they are passed to `giveBack`. All HTTP/2
 * connections of an API worker share one writer, but only one connection uses it at a time.
 */
import { assert } from '../../base/assert.ts';
import { writeUint32 } from '../../base/uint48.ts';
import { FRAME, FRAME_HEAD_BYTES } from './frames.ts';

const SLAB_BYTES = 64 * 2 ** 10;
/** Below this size, a loop is faster than `Uint8Array.set`. */
const COPY_BYTES_MIN = 32;

export class FrameWriter {
	readonly #allocate: (bytes: number) => Uint8Array;
	#slab: Uint8Array;
	/** [#lo, #hi) holds the bytes that have not been taken yet. */
	#lo = 0;
	#hi = 0;

	constructor(allocate: (bytes: number) => Uint8Array = (bytes) => new Uint8Array(bytes)) {
		this.#allocate = allocate;
		this.#slab = allocate(SLAB_BYTES);
	}

	get length(): number {
		return this.#hi - this.#lo;
	}

	/** Returns everything that was written since the last call. */
	take(): Uint8Array {
		const bytes = this.#slab.subarray(this.#lo, this.#hi);
		this.#lo = this.#hi;
		return bytes;
	}

	/** Frees the bytes that the last `take` returned, so that their space can be reused. Must be called only after they have been sent. */
	giveBack(bytes: Uint8Array): void {
		assert(this.length === 0, 'frames were written between take and giveBack');
		if (bytes.buffer === this.#slab.buffer && this.#hi === bytes.byteOffset - this.#slab.byteOffset + bytes.length) {
			this.#hi -= bytes.length;
			this.#lo = this.#hi;
		}
	}

	/** Writes a frame header. The caller must write the payload next. */
	head(type: number, flags: number, streamId: number, length: number): void {
		this.#reserve(FRAME_HEAD_BYTES + length);
		const slab = this.#slab;
		const at = this.#hi;
		slab[at] = length >>> 16;
		slab[at + 1] = length >>> 8;
		slab[at + 2] = length;
		slab[at + 3] = type;
		slab[at + 4] = flags;
		this.#hi = at + 5;
		this.uint32(streamId);
	}

	uint8(value: number): void {
		this.#reserve(1);
		this.#slab[this.#hi] = value;
		this.#hi += 1;
	}

	uint16(value: number): void {
		this.uint8(value >>> 8);
		this.uint8(value);
	}

	uint32(value: number): void {
		this.#reserve(4);
		writeUint32(this.#slab, this.#hi, value);
		this.#hi += 4;
	}

	bytes(bytes: Uint8Array, lo = 0, hi = bytes.length): void {
		assert(lo >= 0 && lo <= hi && hi <= bytes.length, () => `range [${lo}, ${hi}) is out of bounds for ${bytes.length} bytes`);
		const count = hi - lo;
		this.#reserve(count);
		if (count < COPY_BYTES_MIN) {
			const slab = this.#slab;
			const at = this.#hi - lo;
			for (let i = lo; i < hi; i++) {
				slab[at + i] = bytes[i] as number;
			}
		} else {
			this.#slab.set(lo === 0 && hi === bytes.length ? bytes : bytes.subarray(lo, hi), this.#hi);
		}
		this.#hi += count;
	}

	// ---- Complete control frames

	settings(pairs: readonly (readonly [id: number, value: number])[]): void {
		this.head(FRAME.settings, 0, 0, 6 * pairs.length);
		for (const [id, value] of pairs) {
			this.uint16(id);
			this.uint32(value);
		}
	}

	reset(streamId: number, code: number): void {
		this.head(FRAME.rstStream, 0, streamId, 4);
		this.uint32(code);
	}

	windowUpdate(streamId: number, increment: number): void {
		this.head(FRAME.windowUpdate, 0, streamId, 4);
		this.uint32(increment);
	}

	goaway(lastStreamId: number, code: number, text: Uint8Array): void {
		this.head(FRAME.goaway, 0, 0, 8 + text.length);
		this.uint32(lastStreamId);
		this.uint32(code);
		this.bytes(text);
	}

	#reserve(count: number): void {
		if (this.#hi + count <= this.#slab.length) {
			return;
		}
		const have = this.length;
		const slab = this.#allocate(Math.max(SLAB_BYTES, 2 * (have + count)));
		slab.set(this.#slab.subarray(this.#lo, this.#hi));
		this.#slab = slab;
		this.#lo = 0;
		this.#hi = have;
	}
}
