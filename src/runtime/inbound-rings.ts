/**
 * The rings that lead to the actors of one thread, and the thread's doorbell. The rings are read round-robin: one that is never empty must
 * not keep another's frames unread, since a heartbeat may be among them.
 */

import type { Channel } from './channel.ts';
import { Doorbell } from './doorbell.ts';
import { RingReader } from './frame-ring.ts';

interface Inbound<Receiver> {
	readonly ring: RingReader;
	readonly receiver: Receiver;
	/** Frames that were there when the round began, and are not yet delivered. */
	due: number;
}

export interface InboundEvents<Receiver> {
	deliver(receiver: Receiver, frame: Uint8Array): void;
	/** The doorbell has rung. Called from the event loop, outside any turn. */
	wake(): void;
}

export class InboundRings<Receiver> {
	readonly #events: InboundEvents<Receiver>;
	readonly #rings: Inbound<Receiver>[] = [];
	/** Null on a thread that has all actors. */
	#doorbell: Doorbell | null = null;
	#isWaiting = false;
	/** The ring that was read last: the next round continues behind it. */
	#at = 0;
	#due = 0;

	constructor(events: InboundEvents<Receiver>) {
		this.#events = events;
	}

	add(channel: Channel, receiver: Receiver): void {
		this.#doorbell ??= new Doorbell(channel.localDoorbell);
		this.#rings.push({ ring: new RingReader(channel.incoming, channel.port), receiver, due: 0 });
	}

	/**
	 * Begins a round: counts the frames that have arrived, then delivers the non-waking ones at the head of each ring. In this order, a
	 * non-waking frame is not overtaken by a frame that another sender published after it.
	 */
	beginRound(): void {
		this.#doorbell?.clear();
		this.#due = 0;
		for (const inbound of this.#rings) {
			inbound.due = inbound.ring.unread;
		}
		for (const inbound of this.#rings) {
			const { ring, receiver } = inbound;
			for (let unread = ring.unread; unread > 0 && !ring.isNextWaking; unread--) {
				inbound.due = Math.max(0, inbound.due - 1);
				this.#events.deliver(receiver, ring.take());
			}
			this.#due += inbound.due;
		}
	}

	/**
	 * Delivers the round's other frames, one of each ring at a time, until the turn's budget is spent. Every ring is read once whatever was
	 * spent before: one frame may hold more than a budget, and come with every turn.
	 */
	drain(isWithinBudget: () => boolean): void {
		const count = this.#rings.length;
		for (let reads = 0; this.#due > 0 && (reads < count || isWithinBudget()); reads++) {
			this.#at = (this.#at + 1) % count;
			const inbound = this.#rings[this.#at] as Inbound<Receiver>;
			if (inbound.due > 0) {
				inbound.due--;
				this.#due--;
				this.#events.deliver(inbound.receiver, inbound.ring.take());
			}
		}
	}

	/** The last round left frames for which the doorbell will not ring again. */
	get isCut(): boolean {
		return this.#due > 0;
	}

	/** Waits for the doorbell. False: there is something to read already, and the caller must schedule a turn. */
	sleep(wantsEveryFrame: boolean): boolean {
		const doorbell = this.#doorbell;
		if (doorbell === null) {
			return true;
		}
		doorbell.wantEveryFrame(wantsEveryFrame);
		if (wantsEveryFrame && this.#rings.some(({ ring }) => ring.unread > 0)) {
			return false;
		}
		this.#isWaiting ||= doorbell.whenRung(this.#onRing);
		return this.#isWaiting;
	}

	close(): void {
		for (const { ring } of this.#rings) {
			ring.close();
		}
	}

	/** A turn with another cause may have read the frames meanwhile. */
	readonly #onRing = (): void => {
		const doorbell = this.#doorbell as Doorbell;
		this.#isWaiting = !doorbell.isRung && doorbell.whenRung(this.#onRing);
		if (!this.#isWaiting) {
			this.#events.wake();
		}
	};
}
