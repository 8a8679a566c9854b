/**
 * The framing of peer connections, which delimits and checksums each Raft message. The message encoding is in peer-codec.ts.
 *
 *   0        4          5            8         12
 *   | length | version  | "qrt"      | CRC-32  | bytes ...
 *
 * `length` counts the bytes after the header. The checksum covers the first 8 header bytes and the body. An empty body is a liveness probe.
 */

import { assert } from '../base/assert.ts';
import { ByteArena } from '../base/byte-arena.ts';
import { EMPTY_BYTES } from '../base/bytes.ts';
import { crc32 } from '../base/crc32.ts';
import { largeBytes, releaseBytes } from '../base/large-bytes.ts';
import { PEER_FRAME_BYTES_MAX } from '../base/limits.ts';
import { readUint32, writeUint32 } from '../base/uint48.ts';

export const PEER_FRAME_VERSION = 1;
export const PEER_FRAME_HEADER_BYTES = 12;
export const PEER_FRAME_BODY_BYTES_MAX = PEER_FRAME_BYTES_MAX - PEER_FRAME_HEADER_BYTES;

const CHECKED_HEADER_BYTES = 8;
/** The magic number in bytes 4 to 7 of every header: the version and "qrt". */
const MAGIC = ((PEER_FRAME_VERSION << 24) | 0x717274) >>> 0;

const frames = new ByteArena(2 ** 14);

/** CRC-32 of `bytes`, continuing from `seed` (0 to start). */
export type Checksum = (bytes: Uint8Array, seed: number) => number;

/** Writes the header for `body` at the start of `target`, which need not contain the body. */
export function writeFrameHeader(target: Uint8Array, body: Uint8Array, checksum: Checksum): void {
	assert(target.length >= PEER_FRAME_HEADER_BYTES, 'buffer is too small for a peer frame header');
	assert(body.length <= PEER_FRAME_BODY_BYTES_MAX, () => `peer frame of ${body.length} bytes exceeds ${PEER_FRAME_BODY_BYTES_MAX}`);
	writeUint32(target, 0, body.length);
	writeUint32(target, 4, MAGIC);
	writeUint32(target, 8, checksum(body, crc32(target, 0, 0, CHECKED_HEADER_BYTES)));
}

/** Returns the header and the body in one buffer. */
export function encodePeerFrame(body: Uint8Array, checksum: Checksum): Uint8Array {
	const frame = frames.takeToFill(PEER_FRAME_HEADER_BYTES + body.length);
	writeFrameHeader(frame, body, checksum);
	frame.set(body, PEER_FRAME_HEADER_BYTES);
	return frame;
}

/** A framing error. It ends the connection, because the next frame boundary cannot be found. */
export type FrameFault = 'bad_mark' | 'too_long' | 'bad_checksum';
export type FrameResult = { readonly ok: true; readonly bodies: readonly Uint8Array[] } | { readonly ok: false; readonly fault: FrameFault };

/**
 * Splits a byte stream into frames. The buffer is at most twice the size of the data received, even if a header claims a huge length. Each returned
 * body is a view of the received data. The caller must copy any part that it retains.
 */
export class PeerFrameReader {
	readonly #checksum: Checksum;
	/** The first #held bytes are an incomplete frame. */
	#buffer: Uint8Array = EMPTY_BYTES;
	#held = 0;
	/** Bytes needed before parsing can continue: a header, or the whole frame once its header is read. */
	#wanted = PEER_FRAME_HEADER_BYTES;
	#fault: FrameFault | null = null;

	constructor(checksum: Checksum) {
		this.#checksum = checksum;
	}

	/** Buffered bytes of an incomplete frame. */
	get heldBytes(): number {
		return this.#held;
	}

	/** Returns the bodies of the frames that this chunk completes. After a fault, every call returns that fault. */
	push(chunk: Uint8Array): FrameResult {
		if (this.#fault !== null) {
			return { ok: false, fault: this.#fault };
		}
		const bodies: Uint8Array[] = [];
		if (this.#held > 0) {
			this.#append(chunk);
			if (this.#held < this.#wanted) {
				return { ok: true, bodies };
			}
		}
		const source = this.#held > 0 ? this.#buffer.subarray(0, this.#held) : chunk;
		const remainderAt = this.#split(source, bodies);
		this.#buffer = EMPTY_BYTES;
		this.#held = 0;
		if (this.#fault !== null) {
			return { ok: false, fault: this.#fault };
		}
		if (remainderAt < source.length) {
			this.#append(source.subarray(remainderAt));
		}
		assert(this.#held < this.#wanted, () => `a complete frame was left unparsed: ${this.#held} bytes buffered, ${this.#wanted} needed`);
		return { ok: true, bodies };
	}

	/** Grows the buffer by doubling, so that a peer that sends one byte at a time cannot force an allocation per byte. */
	#append(bytes: Uint8Array): void {
		const size = this.#held + bytes.length;
		if (size > this.#buffer.length) {
			const grown = largeBytes(Math.max(size, Math.min(this.#wanted, 2 * this.#buffer.length)));
			grown.set(this.#buffer.subarray(0, this.#held));
			// No body refers to this buffer, because `push` replaces it when a frame is complete.
			releaseBytes(this.#buffer);
			this.#buffer = grown;
		}
		this.#buffer.set(bytes, this.#held);
		this.#held = size;
	}

	/** Adds every complete frame to `bodies`, and returns the offset of the first incomplete one. */
	#split(bytes: Uint8Array, bodies: Uint8Array[]): number {
		let at = 0;
		while (bytes.length - at >= PEER_FRAME_HEADER_BYTES) {
			const length = readUint32(bytes, at);
			this.#fault = headerFault(length, readUint32(bytes, at + 4));
			if (this.#fault !== null) {
				return at;
			}
			const end = at + PEER_FRAME_HEADER_BYTES + length;
			if (end > bytes.length) {
				this.#wanted = end - at;
				return at;
			}
			const body = bytes.subarray(at + PEER_FRAME_HEADER_BYTES, end);
			const seed = crc32(bytes, 0, at, at + CHECKED_HEADER_BYTES);
			if (this.#checksum(body, seed) !== readUint32(bytes, at + 8)) {
				this.#fault = 'bad_checksum';
				return at;
			}
			bodies.push(body);
			at = end;
		}
		this.#wanted = PEER_FRAME_HEADER_BYTES;
		return at;
	}
}

function headerFault(length: number, magic: number): FrameFault | null {
	if (magic !== MAGIC) {
		return 'bad_mark';
	}
	return length > PEER_FRAME_BODY_BYTES_MAX ? 'too_long' : null;
}
