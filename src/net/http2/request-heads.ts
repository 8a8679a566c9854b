/**
 * Decodes the header blocks of one connection into request heads (validated header fields). Once its HPACK dynamic table is warm, a client sends the
 * same few bytes for every call of a method. The results for recent blocks are therefore cached, unless the block changed the table.
 */

import { compareWithin } from '../../base/bytes.ts';
import type { HeaderField } from './header-field.ts';
import { HpackDecoder } from './hpack-decoder.ts';
import { type RequestHead, readRequestHead } from './request-head.ts';

/** A header list that exceeds the limits. */
export interface HeadExcess {
	readonly listBytes: number;
	/** True if the block expanded far more than a legitimate client's would (an HPACK bomb). */
	readonly isBomb: boolean;
}

/** The result of decoding a header block. None of these outcomes is a connection error, so later blocks can still be decoded. */
export type HeadOutcome = RequestHead | 'malformed' | HeadExcess;

interface CachedBlock {
	readonly bytes: Uint8Array;
	readonly version: number;
	readonly head: HeadOutcome;
}

const CACHED_BLOCKS_MAX = 4;
const CACHED_BLOCK_BYTES_MAX = 256;
const EXPANSION_MAX = 16;

export class RequestHeads {
	readonly #decoder = new HpackDecoder();
	readonly #cache: CachedBlock[] = [];
	#oldest = 0;

	/** Throws H2ConnectionError if the block cannot be decoded. */
	read(bytes: Uint8Array, lo: number, hi: number): HeadOutcome {
		const version = this.#decoder.version;
		for (const cached of this.#cache) {
			if (cached.version === version && cached.bytes.length === hi - lo && compareWithin(bytes, lo, hi, cached.bytes) === 0) {
				return cached.head;
			}
		}
		const fields = this.#decoder.decode(bytes, lo, hi);
		const { listBytes } = this.#decoder;
		const excess = { listBytes, isBomb: listBytes > EXPANSION_MAX * (hi - lo) };
		const head = fields === null ? excess : (readRequestHead(fields) ?? 'malformed');
		if (this.#decoder.version === version && hi - lo <= CACHED_BLOCK_BYTES_MAX) {
			this.#cache[this.#oldest] = { bytes: bytes.slice(lo, hi), version, head };
			this.#oldest = (this.#oldest + 1) % CACHED_BLOCKS_MAX;
		}
		return head;
	}

	/** Decodes trailers, or a block that is needed only for its table updates. Returns null if the fields exceed the limits. */
	readFields(bytes: Uint8Array, lo: number, hi: number): readonly HeaderField[] | null {
		return this.#decoder.decode(bytes, lo, hi);
	}
}
