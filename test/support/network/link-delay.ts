/**
 * Models the delay of a network link: half the RTT, plus jitter, plus an occasional TCP retransmission timeout after a lost packet. Pure: the caller
 * passes the time and a seeded random source.
 */

export interface Link {
	/** RTT in milliseconds. */
	readonly roundTrip: number;
	/** Maximum extra delay per direction, in milliseconds. It is uniformly distributed. */
	readonly jitter: number;
	/** The fraction of packets that are lost, from 0 to 1. */
	readonly loss: number;
	/** While this is true, nothing crosses the link, not even the close of a connection. */
	readonly isCut?: boolean;
}

export const NO_DELAY: Link = { roundTrip: 0, jitter: 0, loss: 0 };

/** The minimum retransmission timeout of Linux (TCP_RTO_MIN). */
const RETRANSMISSION_MIN_MS = 200;
/** The TCP payload of an Ethernet packet. */
const PACKET_BYTES = 1_448;

/** One direction of one connection. Bytes stay in order, as in TCP, so a delayed chunk also delays those after it (head-of-line blocking). */
export class LinkDelay {
	/** Called for every chunk, because the link's parameters can change. */
	readonly #link: () => Link;
	readonly #random: () => number;
	readonly #onLoss: () => void;
	#last = 0;

	constructor(link: () => Link, random: () => number, onLoss: () => void = () => {}) {
		this.#link = link;
		this.#random = random;
		this.#onLoss = onLoss;
	}

	get isCut(): boolean {
		return this.#link().isCut === true;
	}

	/** Returns the delivery time of bytes that arrive at `now`. */
	deliveryTime(now: number, bytes: number): number {
		const { roundTrip, jitter, loss } = this.#link();
		const packets = Math.max(1, Math.ceil(bytes / PACKET_BYTES));
		const isLost = loss > 0 && this.#random() < 1 - (1 - loss) ** packets;
		if (isLost) {
			this.#onLoss();
		}
		const retransmission = isLost ? Math.max(RETRANSMISSION_MIN_MS, roundTrip * 2) : 0;
		const oneWay = roundTrip / 2 + (jitter > 0 ? this.#random() * jitter : 0);
		this.#last = Math.max(this.#last, now + oneWay + retransmission);
		return this.#last;
	}
}

/** The mulberry32 PRNG: small, uniform enough for this purpose, and the same on every machine. */
export function seededRandom(seed: number): () => number {
	let state = seed >>> 0;
	return () => {
		state = (state + 0x6d2b79f5) >>> 0;
		let mixed = Math.imul(state ^ (state >>> 15), state | 1);
		mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
		return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
	};
}
