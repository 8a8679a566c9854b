/**
 * Throttles password guessing with token buckets, which all API workers share. The limits never see the password, so a refusal reveals nothing about
 * it. A network is an IPv4 address or an IPv6 /64.
 */
import type { Counts, Times } from '../../runtime/shared-limits/replicas.ts';
import type { WorkerGroup } from '../../runtime/shared-limits/worker-group.ts';

export interface Bucket {
	readonly key: string;
	/** Number of failures allowed before the `perSecond` limit applies. */
	readonly burst: number;
	readonly perSecond: number;
}

export interface LoginSource {
	/** A fixed-size digest of the user name and the stored hash. */
	readonly account: string;
	readonly network: string;
}

/** `undecided` means that a limit is reached only if comparisons that are still running fail. */
export type Verdict = 'admitted' | 'undecided' | 'throttled';

/** For one account from one network. It is below the other two limits, so that such guesses affect no other account or network. */
export const SOURCE_LIMIT = { burst: 10, perSecond: 0.5 };
const ACCOUNT_LIMIT = { burst: 20, perSecond: 1 };
const NETWORK_LIMIT = { burst: 20, perSecond: 2 };
const KEYS_MAX = 8_192;
/** Absorbs the rounding error from adding up intervals. */
const TOLERANCE = 1e-6;

export class FailureLimits {
	/** For each bucket, the time at which all its failures will have expired. */
	readonly #clearAt: Times;
	/** For each bucket, the number of running comparisons. */
	readonly #reserved: Counts;
	/** The sources from which a login has succeeded. */
	readonly #known: Times;

	constructor(workers: WorkerGroup) {
		this.#clearAt = workers.times('login failures', KEYS_MAX);
		this.#reserved = workers.counts('login reservations');
		this.#known = workers.times('login sources', KEYS_MAX);
	}

	/** A source that has logged in before is subject only to its own limit, so that guesses from elsewhere cannot lock it out. */
	bucketsOf(source: LoginSource): readonly Bucket[] {
		const own = { key: keyOf(source), ...SOURCE_LIMIT };
		if (this.#known.get(own.key) !== null) {
			return [own];
		}
		return [own, { key: source.account, ...ACCOUNT_LIMIT }, { key: source.network, ...NETWORK_LIMIT }];
	}

	/** `now` is monotonic time in seconds. */
	check(buckets: readonly Bucket[], now: number): Verdict {
		let verdict: Verdict = 'admitted';
		for (const { key, burst, perSecond } of buckets) {
			const reserved = this.#reserved.get(key);
			const failures = Math.max(0, (this.#clearAt.get(key) ?? now) - now) * perSecond;
			const tokens = burst - failures + TOLERANCE;
			if (tokens < 1) {
				return 'throttled';
			}
			if (tokens - reserved < 1) {
				verdict = 'undecided';
			}
		}
		return verdict;
	}

	/** Holds a token of each bucket until `release`, so that concurrent attempts cannot exceed the limits. */
	reserve(buckets: readonly Bucket[]): void {
		for (const { key } of buckets) {
			this.#reserved.add(key, 1);
		}
	}

	release(buckets: readonly Bucket[]): void {
		for (const { key } of buckets) {
			this.#reserved.add(key, -1);
		}
	}

	recordFailure(buckets: readonly Bucket[], now: number): void {
		for (const { key, perSecond } of buckets) {
			this.#clearAt.advance(key, now, 1 / perSecond);
		}
	}

	recordSuccess(source: LoginSource, now: number): void {
		// Each update is a broadcast, and HTTP Basic clients log in with every request.
		if (this.#known.get(keyOf(source)) === null) {
			this.#known.advance(keyOf(source), now);
		}
	}
}

function keyOf({ account, network }: LoginSource): string {
	return `${account} ${network}`;
}
