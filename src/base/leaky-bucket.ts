/** A leaky bucket: a capped counter that decays at a constant rate, and so measures recent activity. Times are in milliseconds. */

export interface BucketLimits {
	readonly max: number;
	readonly perSecond: number;
}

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
