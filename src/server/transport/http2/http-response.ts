/** Frames a non-gRPC HTTP response on one HTTP/2 stream: headers, data and END_STREAM. The content comes from http2/exchange.ts. */
import { assert } from '../../../base/assert.ts';
import { FLAG, FRAME, FRAME_BYTES_MAX } from '../../../net/http2/frames.ts';
import { httpBlock, type LiteralField } from '../../../net/http2/http-block.ts';
import type { ResponseLink } from './response.ts';
import type { StreamResponse } from './stream.ts';

const CONTINUE = 100;

export class H2HttpResponse implements StreamResponse {
	readonly streamId: number;
	window: number;
	isQueued = false;
	/** Header blocks that have not been sent yet. */
	#blocks: Uint8Array[] = [];
	#isBegun = false;
	#isEnded = false;
	#isFinished = false;
	#chunks: Uint8Array[] = [];
	/** Bytes of the first chunk that have been sent. */
	#at = 0;
	#bytes = 0;

	constructor(streamId: number, window: number) {
		this.streamId = streamId;
		this.window = window;
	}

	get bytes(): number {
		return this.#bytes;
	}

	get isFinished(): boolean {
		return this.#isFinished;
	}

	/** Sends 100 Continue (RFC 9110, 15.2.1). */
	sendContinue(): void {
		this.#blocks.push(httpBlock(CONTINUE, []));
	}

	begin(status: number, fields: readonly LiteralField[]): void {
		assert(!this.#isBegun, 'response headers were set twice');
		this.#isBegun = true;
		this.#blocks.push(httpBlock(status, fields));
	}

	/** Takes ownership of the chunk. */
	push(chunk: Uint8Array): void {
		assert(this.#isBegun && !this.#isEnded, 'response data before the headers or after the end');
		if (chunk.length > 0) {
			this.#chunks.push(chunk);
			this.#bytes += chunk.length;
		}
	}

	end(): void {
		this.#isEnded = true;
	}

	/** Writes the pending header blocks, and about 16 KiB of data if flow control allows it. */
	write(link: ResponseLink): void {
		const { writer, encoder } = link;
		for (const block of this.#blocks) {
			this.#writeHead(link, encoder.other(block));
		}
		this.#blocks = [];
		this.#writeData(link);
		if (this.#isEnded && this.#bytes === 0 && !this.#isFinished) {
			writer.head(FRAME.data, FLAG.endStream, this.streamId, 0);
			this.#isFinished = true;
		}
	}

	/** Discards the buffered output after the stream has closed. */
	drop(): void {
		this.#chunks = [];
		this.#blocks = [];
		this.#bytes = 0;
		this.#isFinished = true;
	}

	/** Splits the header block into frames of a size that every client accepts. The block can be large if a redirect contains a long URL. */
	#writeHead({ writer }: ResponseLink, block: Uint8Array): void {
		for (let lo = 0; lo < block.length; lo += FRAME_BYTES_MAX) {
			const hi = Math.min(block.length, lo + FRAME_BYTES_MAX);
			writer.head(lo === 0 ? FRAME.headers : FRAME.continuation, hi === block.length ? FLAG.endHeaders : 0, this.streamId, hi - lo);
			writer.bytes(block, lo, hi);
		}
	}

	/** A DATA frame never holds bytes of two chunks, so that the messages of a JSON stream arrive in separate frames, as they do from etcd. */
	#writeData(link: ResponseLink): void {
		let written = 0;
		let sentChunks = 0;
		while (this.#bytes > 0 && written < FRAME_BYTES_MAX && this.window > 0 && link.window > 0) {
			const chunk = this.#chunks[sentChunks] as Uint8Array;
			const count = Math.min(chunk.length - this.#at, this.window, link.window, FRAME_BYTES_MAX);
			this.#bytes -= count;
			this.#isFinished = this.#isEnded && this.#bytes === 0;
			link.writer.head(FRAME.data, this.#isFinished ? FLAG.endStream : 0, this.streamId, count);
			link.writer.bytes(chunk, this.#at, this.#at + count);
			this.window -= count;
			link.window -= count;
			written += count;
			this.#at += count;
			if (this.#at === chunk.length) {
				this.#at = 0;
				sentChunks += 1;
			}
		}
		this.#chunks.splice(0, sentChunks);
	}
}
