/**
 * The send queue of one peer connection. When the queue exceeds its byte limit, the oldest frames are dropped. This is safe because Raft retransmits.
 * A frame that the sender marks as replaceable (a heartbeat) overwrites any replaceable frame that is still queued.
 */
import { assert } from '../../base/assert.ts';
import { Fifo } from '../../raft/fifo.ts';

interface QueuedFrame {
	/** The header and the body, in one buffer or two. */
	parts: readonly Uint8Array[];
	size: number;
}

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
	push(parts: readonly Uint8Array[], replaceable: boolean): number {
		const size = parts.reduce((sum, part) => sum + part.length, 0);
		this.#bytes += size;
		if (replaceable && this.#replaceable !== null) {
			this.#bytes -= this.#replaceable.size;
			this.#replaceable.parts = parts;
			this.#replaceable.size = size;
		} else {
			const frame: QueuedFrame = { parts, size };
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

	/** Removes the oldest frames and returns their parts in order. Takes as many frames as fit in `bytesMax`, but always at least one. */
	take(bytesMax: number): Uint8Array[] {
		const taken: Uint8Array[] = [];
		let bytes = 0;
		while (this.length > 0) {
			const next = this.#frames.peek();
			assert(next !== null, 'the queue is shorter than its length');
			if (taken.length > 0 && bytes + next.size > bytesMax) {
				break;
			}
			bytes += next.size;
			this.#shift();
			taken.push(...next.parts);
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
