/**
 * The send queue of one peer connection. When the queue exceeds its byte limit, the oldest frames are dropped. This is safe because Raft retransmits.
 * A frame that the sender marks as replaceable (a heartbeat) overwrites any replaceable frame that is still queued. A frame with a deadline is
 * dropped if it is still queued at that time.
 */
import { assert } from '../../base/assert.ts';
import { Fifo } from '../../raft/fifo.ts';

interface QueuedFrame {
	/** The header and the body, in one buffer or two. */
	parts: readonly Uint8Array[];
	size: number;
	deadline: number;
}

export const NO_DEADLINE = Number.POSITIVE_INFINITY;

export class PeerQueue {
	readonly #bytesMax: number;
	readonly #frames = new Fifo<QueuedFrame>();
	#bytes = 0;
	#replaceable: QueuedFrame | null = null;

	constructor(bytesMax: number) {
		assert(bytesMax > 0, 'the queue limit is not positive');
		this.#bytesMax = bytesMax;
	}

	get length(): number {
		return this.#frames.length;
	}

	get bytes(): number {
		return this.#bytes;
	}

	/** Returns the number of old frames that were dropped. One frame is always kept, however large. */
	push(parts: readonly Uint8Array[], replaceable: boolean, deadline = NO_DEADLINE): number {
		const size = parts.reduce((sum, part) => sum + part.length, 0);
		this.#bytes += size;
		if (replaceable && this.#replaceable !== null) {
			this.#bytes -= this.#replaceable.size;
			this.#replaceable.parts = parts;
			this.#replaceable.size = size;
		} else {
			const frame: QueuedFrame = { parts, size, deadline };
			this.#frames.push(frame);
			if (replaceable) {
				this.#replaceable = frame;
			}
		}
		let dropped = 0;
		while (this.#bytes > this.#bytesMax && this.length > 1) {
			this.#shift();
			dropped += 1;
		}
		return dropped;
	}

	clear(): void {
		while (this.length > 0) {
			this.#shift();
		}
	}

	/** Expires every queued frame that has a deadline. */
	expireAll(): void {
		this.#frames.forEach((frame) => {
			if (frame.deadline !== NO_DEADLINE) {
				frame.deadline = Number.NEGATIVE_INFINITY;
			}
		});
	}

	/** Removes the oldest frames, and returns the parts of the unexpired ones in order. Only a single frame may exceed `bytesMax`. */
	take({ bytesMax, now }: { readonly bytesMax: number; readonly now: number }): Uint8Array[] {
		const taken: Uint8Array[] = [];
		let bytes = 0;
		while (this.length > 0) {
			const next = this.#frames.peek();
			assert(next !== null, 'the queue is shorter than its length');
			if (taken.length > 0 && bytes + next.size > bytesMax) {
				break;
			}
			this.#shift();
			if (now < next.deadline) {
				bytes += next.size;
				taken.push(...next.parts);
			}
		}
		return taken;
	}

	#shift(): void {
		const frame = this.#frames.shift();
		assert(frame !== null, 'cannot remove a frame from an empty queue');
		this.#bytes -= frame.size;
		if (frame === this.#replaceable) {
			this.#replaceable = null;
		}
		assert(this.#bytes >= 0, 'negative byte count in the queue');
	}
}
