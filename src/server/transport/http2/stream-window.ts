/**
 * The flow control window for the requests of one stream. The client's view of it is the connection's initial window plus `#credit`. The initial
 * window changes (uploads.ts), so updates assume the narrowest one, and only the widest one is enforced.
 */
import { H2_STREAM_WINDOW_BYTES, SMALL_REQUEST_BYTES_MAX } from '../../../base/limits.ts';

export const NARROW_WINDOW_BYTES = SMALL_REQUEST_BYTES_MAX;

export class StreamWindow {
	/** The sum of the updates that were sent, minus the bytes that were received. */
	#credit = 0;

	/** Returns false if the bytes exceed the window. */
	take(bytes: number): boolean {
		this.#credit -= bytes;
		return this.#credit + H2_STREAM_WINDOW_BYTES >= 0;
	}

	/** Returns the increment that lets the client send `bytes` and the start of a further message, or 0 if no update is due. */
	invite(bytes: number): number {
		const increment = bytes - this.#credit;
		if (2 * increment < NARROW_WINDOW_BYTES) {
			return 0;
		}
		this.#credit = bytes;
		return increment;
	}
}
