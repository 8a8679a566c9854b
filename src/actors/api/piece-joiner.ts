/** Joins the pieces of a large watch response (actors/watch/pieces.ts), one response at a time. */
import { assert } from '../../base/assert.ts';
import { largeBytes } from '../../base/large-bytes.ts';

export class PieceJoiner {
	#response: Uint8Array | null = null;
	#filled = 0;

	/** Returns the response once all its `length` bytes have arrived. */
	add(length: number, parts: readonly Uint8Array[]): Uint8Array | null {
		const response = this.#response ?? largeBytes(length);
		assert(response.length === length, () => `a piece of a response of ${length} bytes arrived within a response of ${response.length} bytes`);
		for (const part of parts) {
			response.set(part, this.#filled);
			this.#filled += part.length;
		}
		if (this.#filled < length) {
			this.#response = response;
			return null;
		}
		this.#response = null;
		this.#filled = 0;
		return response;
	}
}
