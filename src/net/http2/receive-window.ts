/**
 * The flow control window for incoming data on a connection (RFC 9113, 5.2). The window is refilled once half of it has been used, so
 * most small requests need no WINDOW_UPDATE. A slow upload gets earlier updates: the client's keepalive ping waits behind its own data, so it would
 * give up on a silent server.
 */
import { assert } from '../../base/assert.ts';

const EARLY_REFILL_BYTES_MIN = 8 * 1_024;
const EARLY_REFILL_MILLISECONDS = 500;

export class ReceiveWindow {
	readonly #size: number;
	#used = 0;
	#refilledAt: number | null = null;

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
	refill(now: number): number {
		this.#refilledAt ??= now;
		const isSlow = this.#used >= EARLY_REFILL_BYTES_MIN && now - this.#refilledAt >= EARLY_REFILL_MILLISECONDS;
		if (2 * this.#used < this.#size && !isSlow) {
			return 0;
		}
		const increment = this.#used;
		this.#used = 0;
		this.#refilledAt = now;
		return increment;
	}
}
