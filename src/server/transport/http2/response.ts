/** Buffers and frames the response of one gRPC call: its messages, followed by the trailers. http2/outbox.ts decides when to write. */

import { assert } from '../../../base/assert.ts';
import { concatBytes } from '../../../base/bytes.ts';
import { splitAdvice } from '../../../base/error-codes.ts';
import type { FrameWriter } from '../../../net/http2/frame-writer.ts';
import { FLAG, FRAME, FRAME_BYTES_MAX, H2_ERROR } from '../../../net/http2/frames.ts';
import { type LiteralField, literalFields } from '../../../net/http2/http-block.ts';
import { CONTENT_TYPE, type ContentType, PROTO_CONTENT_TYPE, type ResponseEncoder } from '../../../net/http2/response-encoder.ts';
import { DETAILS_TRAILER, encodeStatusDetails } from '../../../protocol/etcdpb/status-details.ts';
import { compressGzip } from './grpc-gzip.ts';
import { encodeGrpcMessage } from './grpc-headers.ts';

const PREFIX_BYTES = 5;
const NONE: Uint8Array[] = [];
const GZIP_FIELD = literalFields([{ name: 'grpc-encoding', value: 'gzip' }]);
/** Sent messages are released in batches, because removing them one by one would take quadratic time. */
const RELEASE_BATCH = 64;

/** The final status of a response. */
export interface ResponseEnd {
	/** Differs from 200 only in a Trailers-Only response. */
	readonly httpStatus: number;
	readonly status: number;
	readonly message: string;
	/** Additional trailers. */
	readonly fields?: readonly LiteralField[];
}

const OK_END: ResponseEnd = { httpStatus: 200, status: 0, message: '' };

export function endOf(status: number, message: string): ResponseEnd {
	const split = splitAdvice(message);
	const details = split.advice === '' ? null : Buffer.from(encodeStatusDetails(status, split)).toString('base64');
	const fields = details === null ? [] : [{ name: DETAILS_TRAILER, value: details.replace(/=+$/, '') }];
	return { httpStatus: 200, status, message: split.text, fields };
}

/** The connection state that a response needs to write frames. */
export interface ResponseLink {
	readonly writer: FrameWriter;
	readonly encoder: ResponseEncoder;
	/** The connection's send window. Each response subtracts what it writes. */
	window: number;
}

export class H2Response {
	readonly streamId: number;
	/** The stream's send window. It can be negative after the client has reduced its initial window size. */
	window: number;
	/** True while the stream is queued in the outbox. */
	isQueued = false;
	/** The messages that are compressed. Null if the call does not use gzip. */
	readonly #compressed: WeakSet<Uint8Array> | null;
	readonly #contentType: ContentType;
	#isHeadSent = false;
	#isFinished = false;
	#end: ResponseEnd | null = null;
	/** The first unsent message. `#at` counts its bytes that are already framed, including the prefix. `#others` holds the remaining messages. */
	#first: Uint8Array | null = null;
	#at = 0;
	#others = NONE;
	/** If nonzero, `#first` and `#others` are parts of a single message of this size. */
	#wholeBytes = 0;
	/** The bytes of that message that have not been pushed yet. */
	#missingBytes = 0;
	/** True if the response ends with RST_STREAM instead of trailers. */
	#isRefused = false;
	/** Index of the first unsent message in `#others`. */
	#next = 0;
	#bytes = 0;

	constructor(streamId: number, window: number, isGzip: boolean, requestContentType: string | null) {
		this.streamId = streamId;
		this.window = window;
		this.#compressed = isGzip ? new WeakSet() : null;
		// As in grpc-go, the response repeats the subtype of the request.
		this.#contentType = requestContentType === PROTO_CONTENT_TYPE ? PROTO_CONTENT_TYPE : CONTENT_TYPE;
	}

	/** Unsent bytes, including message prefixes. */
	get bytes(): number {
		return this.#bytes;
	}

	/** The number of messages or parts that wait behind the first. */
	get messages(): number {
		return this.#others.length - this.#next;
	}

	/** Unsent bytes as reported to services (protocol/interfaces/rpc-engine.ts). Infinity with gzip, because uncompressed sizes are not tracked. */
	get unsent(): number {
		return this.#compressed === null ? this.#bytes : Number.POSITIVE_INFINITY;
	}

	/** True once everything has been framed, including END_STREAM. */
	get isFinished(): boolean {
		return this.#isFinished;
	}

	/** Takes ownership of the message. */
	push(message: Uint8Array): void {
		assert(this.#wholeBytes === 0, 'message pushed after a multi-part message');
		const sent = this.#compress(message);
		this.#append(sent);
		this.#bytes += PREFIX_BYTES + sent.length;
	}

	/** Takes ownership of the next parts of a message of `messageBytes` bytes. All earlier output must have been written. */
	pushParts(parts: readonly Uint8Array[], messageBytes: number): void {
		assert(this.#bytes === 0, 'parts pushed behind unwritten output');
		if (this.#wholeBytes === 0) {
			this.#wholeBytes = messageBytes;
			this.#missingBytes = messageBytes;
			this.#bytes = PREFIX_BYTES;
		}
		for (const part of parts) {
			if (part.length > 0) {
				this.#append(part);
				this.#bytes += part.length;
				this.#missingBytes -= part.length;
			}
		}
	}

	/**
	 * Discards the unwritten output, and ends the response with an error. If trailers follow a partial message, grpc-go ignores their status and reports
	 * INTERNAL, which clients do not retry. REFUSED_STREAM is the only reset that it reports as UNAVAILABLE. However, it may then repeat the call by
	 * itself, so that reset must never end a call that can write.
	 */
	interrupt(end: ResponseEnd, isRepeatable: boolean): void {
		this.#isRefused = isRepeatable && this.#at > 0;
		this.#end = end;
		this.#discard();
	}

	/** Sets the status that follows the messages. Null means OK. */
	finish(end: ResponseEnd | null): void {
		assert(this.#end === null, 'response finished twice');
		this.#end = end ?? OK_END;
	}

	/** Writes the headers if they are unsent, about 16 KiB of data if flow control allows it, and the trailers if no data is left. */
	write(link: ResponseLink): void {
		assert(!this.#isFinished, 'write after the trailers');
		const { writer, encoder } = link;
		if (this.#isRefused) {
			writer.reset(this.streamId, H2_ERROR.refusedStream);
			this.#isFinished = true;
			return;
		}
		if (!this.#isHeadSent) {
			this.#isHeadSent = true;
			if (this.#bytes === 0 && this.#end !== null) {
				const { httpStatus, status, message, fields = [] } = this.#end;
				this.#writeEnd(
					writer,
					concatBytes([encoder.trailersOnly(httpStatus, status, encodeGrpcMessage(message), this.#contentType), literalFields(fields)]),
				);
				return;
			}
			const head = encoder.head(this.#contentType);
			const block = this.#compressed === null ? head : concatBytes([head, GZIP_FIELD]);
			writer.head(FRAME.headers, FLAG.endHeaders, this.streamId, block.length);
			writer.bytes(block);
		}
		this.#writeData(link);
		if (this.#bytes === 0 && this.#end !== null) {
			const { status, message, fields = [] } = this.#end;
			const isOk = this.#end === OK_END;
			this.#writeEnd(
				writer,
				isOk ? encoder.okTrailers() : concatBytes([encoder.trailers(status, encodeGrpcMessage(message)), literalFields(fields)]),
			);
		}
	}

	/** Discards the buffered output after the stream has closed. */
	drop(): void {
		this.#discard();
		this.#isFinished = true;
	}

	#discard(): void {
		this.#first = null;
		this.#others = NONE;
		this.#next = 0;
		this.#bytes = 0;
	}

	#compress(message: Uint8Array): Uint8Array {
		const compressed = this.#compressed === null ? null : compressGzip(message);
		if (compressed === null) {
			return message;
		}
		this.#compressed?.add(compressed);
		return compressed;
	}

	#append(bytes: Uint8Array): void {
		assert(this.#end === null, 'message pushed after the end of the response');
		if (this.#first === null) {
			this.#first = bytes;
		} else if (this.#others === NONE) {
			this.#others = [bytes];
		} else {
			this.#others.push(bytes);
		}
	}

	#writeEnd(writer: FrameWriter, block: Uint8Array): void {
		writer.head(FRAME.headers, FLAG.endHeaders | FLAG.endStream, this.streamId, block.length);
		writer.bytes(block);
		this.#isFinished = true;
	}

	#flagOf(message: Uint8Array): 0 | 1 {
		return this.#compressed?.has(message) === true ? 1 : 0;
	}

	#lengthOf(message: Uint8Array): number {
		return this.#wholeBytes === 0 ? message.length : this.#wholeBytes;
	}

	#takeNext(): Uint8Array | null {
		if (this.#next === this.#others.length) {
			this.#others = NONE;
			this.#next = 0;
			return null;
		}
		const message = this.#others[this.#next] ?? null;
		this.#next += 1;
		if (this.#next >= RELEASE_BATCH && 2 * this.#next >= this.#others.length) {
			this.#others = this.#others.slice(this.#next);
			this.#next = 0;
		}
		return message;
	}

	/**
	 * As in grpc-go, a DATA frame never holds bytes of two messages, and only flow control splits a message that fits into a frame. gRPC requires
	 * neither, but the Erlang client eetcd decodes one message for each frame.
	 */
	#writeData(link: ResponseLink): void {
		let written = 0;
		while (this.#first !== null && written < FRAME_BYTES_MAX) {
			const messageBytes = this.#wholeBytes === 0 ? PREFIX_BYTES + this.#first.length - this.#at : this.#bytes;
			const count = Math.min(messageBytes, this.window, link.window, FRAME_BYTES_MAX);
			if (count <= 0) {
				return;
			}
			link.writer.head(FRAME.data, 0, this.streamId, count);
			this.#writeBytes(link.writer, count);
			this.window -= count;
			link.window -= count;
			written += count;
		}
	}

	/** Writes the next `count` bytes of the first message, including its prefix. */
	#writeBytes(writer: FrameWriter, count: number): void {
		let left = count;
		while (left > 0 && this.#first !== null) {
			const message = this.#first;
			if (this.#at === 0 && left >= PREFIX_BYTES) {
				writer.uint8(this.#flagOf(message));
				writer.uint32(this.#lengthOf(message));
				this.#at = PREFIX_BYTES;
				left -= PREFIX_BYTES;
			}
			for (; this.#at < PREFIX_BYTES && left > 0; left--) {
				writer.uint8(this.#at === 0 ? this.#flagOf(message) : this.#lengthOf(message) >>> (8 * (PREFIX_BYTES - 1 - this.#at)));
				this.#at += 1;
			}
			const lo = this.#at - PREFIX_BYTES;
			const part = Math.min(left, message.length - lo);
			if (part > 0) {
				writer.bytes(message, lo, lo + part);
				this.#at += part;
				left -= part;
			}
			if (this.#at === PREFIX_BYTES + message.length) {
				this.#first = this.#takeNext();
				if (this.#first === null && this.#missingBytes === 0) {
					this.#wholeBytes = 0;
				}
				// Only the first part of a message has a prefix.
				this.#at = this.#wholeBytes === 0 ? 0 : PREFIX_BYTES;
			}
		}
		this.#bytes -= count;
		assert(left === 0 && this.#bytes >= 0, 'framed more bytes than were buffered');
	}
}
