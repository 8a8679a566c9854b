/** Writes one HTTP chunk (RFC 9112, 7.1) in several parts. node:http would make each part a chunk of its own. */
import type { ServerResponse } from 'node:http';

export class ChunkWriter {
	readonly #response: ServerResponse;
	/** The unwritten header of the announced chunk, which is empty after the first part. Null outside such a chunk. */
	#head: string | null = null;

	constructor(response: ServerResponse) {
		this.#response = response;
	}

	/** The parts up to the next last one will form a single chunk of this size. */
	announce(bytes: number): void {
		this.#head = `${bytes.toString(16)}\r\n`;
	}

	/** Must be called after `writeHead`. Returns false to signal backpressure. */
	write(text: string, isLast: boolean): boolean {
		const response = this.#response;
		const head = this.#head;
		// A response to HTTP/1.0 has no chunks.
		if (head === null || !response.chunkedEncoding) {
			return response.write(text);
		}
		this.#head = isLast ? null : '';
		response.chunkedEncoding = false;
		const isWritable = response.write(isLast ? `${head}${text}\r\n` : head + text);
		response.chunkedEncoding = true;
		return isWritable;
	}
}
