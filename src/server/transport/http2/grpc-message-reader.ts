/**
 * Splits the byte stream of one gRPC call into length-prefixed messages: a flag byte, a four-byte length, and the payload. The declared length alone
 * never causes an allocation. Unless the message has a reservation, the buffer grows with the bytes that have actually arrived.
 */
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import { GRPC } from '../../../base/error-codes.ts';
import { largeBytes, releaseBytes } from '../../../base/large-bytes.ts';
import { reasonOf } from '../../../base/reason.ts';
import { readUint32 } from '../../../base/uint48.ts';
import { decompressGzip } from './grpc-gzip.ts';

const PREFIX_BYTES = 5;
const RELEASED_BYTES_MIN = 2 ** 15;
/** The highest compression ratio of deflate. A compressed message up to GZIP_SMALL_BYTES counts as small all the same, so that keep-alives never wait. */
const GZIP_RATIO_MAX = 1_032;
const GZIP_SMALL_BYTES = 128;

export interface ReadProblem {
	readonly status: number;
	readonly message: string;
}

/** Returns the message if bytes[lo, hi) is exactly one uncompressed message, and null otherwise. */
export function wholeMessage(bytes: Uint8Array, lo: number, hi: number): Uint8Array | null {
	const isWhole = hi - lo >= PREFIX_BYTES && bytes[lo] === 0 && readUint32(bytes, lo + 1) === hi - lo - PREFIX_BYTES;
	return isWhole ? bytes.subarray(lo + PREFIX_BYTES, hi) : null;
}

export class GrpcMessageReader {
	readonly #messageBytesMax: number;
	readonly #isGzip: boolean;
	#bytes: Uint8Array = EMPTY_BYTES;
	#lo = 0;
	#hi = 0;
	/** True if `#bytes` is our own buffer and can be appended to. False if it is a chunk that `push` kept without copying. */
	#owned = false;

	/** If `isGzip` is true, messages with the compressed flag are gunzipped. */
	constructor(messageBytesMax: number, isGzip = false) {
		this.#messageBytesMax = messageBytesMax;
		this.#isGzip = isGzip;
	}

	/** Bytes that have been received but not yet returned as a message. */
	get buffered(): number {
		return this.#hi - this.#lo;
	}

	/** The memory that the buffered bytes occupy. */
	get held(): number {
		return this.#owned ? this.#bytes.length : this.buffered;
	}

	/** The bytes that the next message still lacks, or 0 if its length has not arrived. */
	get missing(): number {
		return this.buffered < PREFIX_BYTES ? 0 : Math.max(0, PREFIX_BYTES + readUint32(this.#bytes, this.#lo + 1) - this.buffered);
	}

	/** The size that the next message can have after decompression, or 0 if its length has not arrived or is invalid. */
	get nextBytesMax(): number {
		if (this.buffered < PREFIX_BYTES) {
			return 0;
		}
		const flag = this.#bytes[this.#lo] as number;
		const length = readUint32(this.#bytes, this.#lo + 1);
		if (this.#check(flag, length) !== null) {
			return 0;
		}
		return flag === 1 && length > GZIP_SMALL_BYTES ? Math.min(this.#messageBytesMax, GZIP_RATIO_MAX * length) : length;
	}

	/** Copies the chunk if other bytes are buffered, and otherwise keeps a reference to it. */
	push(chunk: Uint8Array, isReserved = false): void {
		if (this.#lo === this.#hi) {
			this.#bytes = chunk;
			this.#lo = 0;
			this.#hi = chunk.length;
			this.#owned = false;
			return;
		}
		if (!this.#owned || this.#hi + chunk.length > this.#bytes.length) {
			this.#grow(chunk.length, isReserved);
		}
		this.#bytes.set(chunk, this.#hi);
		this.#hi += chunk.length;
	}

	/** Returns the next complete message, an error, or null if more bytes are needed. Returned bytes are never overwritten. */
	take(): Uint8Array | ReadProblem | null {
		if (this.buffered < PREFIX_BYTES) {
			return null;
		}
		const at = this.#lo;
		const bytes = this.#bytes;
		const length = readUint32(bytes, at + 1);
		const problem = this.#check(bytes[at] as number, length);
		if (problem !== null) {
			return problem;
		}
		if (this.buffered < PREFIX_BYTES + length) {
			return null;
		}
		this.#lo = at + PREFIX_BYTES + length;
		const message = bytes.subarray(at + PREFIX_BYTES, this.#lo);
		if (this.buffered === 0) {
			// Drop the reference, or an idle stream would retain the whole chunk that held its last message.
			this.#bytes = EMPTY_BYTES;
			this.#owned = false;
		}
		return bytes[at] === 1 ? this.#decompress(message) : message;
	}

	/** Drops the buffered bytes. A large buffer that never held a returned message is freed at once, so that it does not pile up as garbage. */
	discard(): void {
		if (this.#owned && this.#lo === 0 && this.#bytes.length >= RELEASED_BYTES_MIN) {
			releaseBytes(this.#bytes);
		}
		this.#bytes = EMPTY_BYTES;
		this.#lo = 0;
		this.#hi = 0;
		this.#owned = false;
	}

	#decompress(message: Uint8Array): Uint8Array | ReadProblem {
		try {
			const text = `grpc: received message after decompression larger than max ${this.#messageBytesMax}`;
			return decompressGzip(message, this.#messageBytesMax) ?? { status: GRPC.resourceExhausted, message: text };
		} catch (error) {
			return { status: GRPC.internal, message: `grpc: failed to decompress the message: ${reasonOf(error)}` };
		}
	}

	/** The error texts are those of grpc-go, which etcd's clients expect. */
	#check(flag: number, length: number): ReadProblem | null {
		if (flag === 1 && !this.#isGzip) {
			return { status: GRPC.internal, message: 'grpc: compressed flag set with identity or empty encoding' };
		}
		if (flag > 1) {
			return { status: GRPC.internal, message: `grpc: received unexpected payload format ${flag}` };
		}
		if (length > this.#messageBytesMax) {
			return { status: GRPC.resourceExhausted, message: `grpc: received message larger than max (${length} vs. ${this.#messageBytesMax})` };
		}
		return null;
	}

	/** Grows the buffer geometrically, up to the message's size, so that copying stays linear even if the message arrives in tiny chunks. */
	#grow(more: number, isReserved: boolean): void {
		const have = this.buffered;
		const message = have < PREFIX_BYTES ? 0 : PREFIX_BYTES + readUint32(this.#bytes, this.#lo + 1);
		// A power of two, so that the first 64 KiB of a waiting message take no more than that.
		const doubled = 2 ** Math.ceil(Math.log2(have + more));
		const usual = message < have + more ? doubled : Math.min(message, isReserved ? message : doubled);
		const grown = largeBytes(Math.max(have + more, usual));
		grown.set(this.#bytes.subarray(this.#lo, this.#hi));
		this.discard();
		this.#bytes = grown;
		this.#lo = 0;
		this.#hi = have;
		this.#owned = true;
	}
}
