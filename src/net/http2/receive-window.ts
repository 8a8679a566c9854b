/**
 * The flow control window for incoming data on a connection (RFC 9113, 5.2). The window is refilled only once half of it has been used, so
 * most small requests need no WINDOW_UPDATE.
 */
import { assert } from '../../base/assert.ts';

export class ReceiveWindow {
	readonly #size: number;
	#used = 0;

	constructor(size: number) {
		assert(size > 0, () => `invalid window size ${size}`);
		this.#size = size;
	}

	/** Returns false if the bytes exceed the window. */
	take(bytes: number): boolean {
		this.#used += bytes;
		return this.#used <= this.#size;
	}

	/** Returns the increment to send in a WINDOW_UPDATE, or 0 if none is due. */
	refill(): number {
		if (2 * this.#used < this.#size) {
			return 0;
		}
		const increment = this.#used;
		this.#used = 0;
		return increment;
	}
}
