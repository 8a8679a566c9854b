/** A leaky bucket: a capped counter that decays at a constant rate, and so measures recent activity. Times are in milliseconds. */
import { BoundedMap } from './bounded-map.ts';

export interface BucketLimits {
	readonly max: number;
	readonly perSecond: number;
}

const ADDRESSES_MAX = 4_096;

export class LeakyBucket {
	readonly #max: number;
	readonly #perSecond: number;
	#count = 0;
	#at = 0;

	constructor(limits: BucketLimits) {
		this.#max = limits.max;
		this.#perSecond = limits.perSecond;
	}

	/** Returns the count after decay. */
	at(now: number): number {
		return Math.max(0, this.#count - (this.#perSecond * (now - this.#at)) / 1_000);
	}

	/** Returns false if the bucket overflows. */
	add(count: number, now: number): boolean {
		const sum = this.at(now) + count;
		this.#count = Math.min(this.#max, sum);
		this.#at = now;
		return sum <= this.#max;
	}
}

/** A bucket for each of the most recently counted client addresses. It outlives connections, so reconnecting does not reset a count. */
export class AddressBuckets {
	readonly #limits: BucketLimits;
	readonly #buckets = new BoundedMap<string, LeakyBucket>(ADDRESSES_MAX);

	constructor(limits: BucketLimits) {
		this.#limits = limits;
	}

	at(address: string, now: number): number {
		return this.#buckets.get(address)?.at(now) ?? 0;
	}

	add(address: string, count: number, now: number): void {
		const bucket = this.#buckets.get(address) ?? new LeakyBucket(this.#limits);
		bucket.add(count, now);
		this.#buckets.set(address, bucket);
	}
}
