/** Spaces the chunks of a transfer so that it keeps to a rate. Time lost to a slow network is not made up in a burst. */
import { MILLISECONDS_PER_SECOND } from '../../../base/duration.ts';

export class SendPacer {
	readonly #millisecondsPerByte: number;
	#dueAt = 0;

	/** A rate of 0 means no limit. */
	constructor(bytesPerSecond: number) {
		this.#millisecondsPerByte = bytesPerSecond === 0 ? 0 : MILLISECONDS_PER_SECOND / bytesPerSecond;
	}

	/** Returns how long to wait before a chunk of this size is sent. Times are in milliseconds. */
	delayOf(bytes: number, now: number): number {
		const sendAt = Math.max(this.#dueAt, now);
		this.#dueAt = sendAt + bytes * this.#millisecondsPerByte;
		return sendAt - now;
	}
}
