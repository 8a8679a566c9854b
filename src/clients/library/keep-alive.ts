/**
 * The schedule of a lease's renewals. The client measures the TTL from the time it sent the last successful request, so its deadline is always
 * earlier than the server's.
 */

import { Backoff, wait } from './backoff.ts';
import { TIMER_MILLISECONDS_MAX } from './requests.ts';
import { type LeaseResponse, numberOf } from './wire.ts';

export interface LeaseTiming {
	/** The renewal interval, as a fraction of the TTL. */
	readonly renewAfter: number;
	/** The fraction of the TTL after which the lease counts as lost. */
	readonly lostAfter: number;
}

/** The time that a grant or a renewal has secured. The durations start at `sent`. */
export interface Validity {
	readonly sent: Timestamp;
	readonly renewMs: number;
	readonly lostMs: number;
}

export type Renewal<Response> =
	| { readonly kind: 'renewed'; readonly response: Response; readonly validity: Validity }
	| { readonly kind: 'failed'; readonly error: unknown; readonly validity: Validity };

const ATTEMPT_MILLISECONDS_MIN = 1_000;
/** A pause between attempts takes at most this fraction of the remaining time, or RETRY_MILLISECONDS if that is longer. */
const RETRY_SHARE = 1 / 10;
const RETRY_MILLISECONDS = 100;

/** Yields the result of each attempt, and retries after any error. Ends once the lease no longer exists, or the signal aborts. */
export async function* renewals<Response extends LeaseResponse>(
	options: { readonly validity: Validity; readonly timing: LeaseTiming; readonly signal?: AbortSignal },
	renew: (timeoutMs: number) => Promise<Response>,
): AsyncGenerator<Renewal<Response>, void, undefined> {
	const { timing, signal } = options;
	const backoff = new Backoff();
	let { validity } = options;
	let retryMs: number | null = null;
	for (;;) {
		const pauseMs = retryMs ?? Math.max(0, validity.renewMs - since(validity.sent));
		await wait(Math.min(pauseMs, TIMER_MILLISECONDS_MAX), signal).catch(() => {});
		if (signal?.aborted) {
			return;
		}
		const sent = now();
		// An attempt may take all the remaining time, because the transport hedges it.
		const timeoutMs = Math.max(ATTEMPT_MILLISECONDS_MIN, remainingMs(validity));
		try {
			const response = await renew(Math.min(timeoutMs, validity.lostMs, TIMER_MILLISECONDS_MAX));
			if (numberOf(response.TTL) <= 0) {
				return;
			}
			validity = validityOf(sent, numberOf(response.TTL), timing);
			backoff.reset();
			retryMs = null;
			yield { kind: 'renewed', response, validity };
		} catch (error) {
			retryMs = Math.min(backoff.next(), Math.max(RETRY_MILLISECONDS, remainingMs(validity) * RETRY_SHARE));
			yield { kind: 'failed', error, validity };
		}
	}
}

export function validityOf(sent: Timestamp, ttlSeconds: number, { renewAfter, lostAfter }: LeaseTiming): Validity {
	return { sent, renewMs: ttlSeconds * 1_000 * renewAfter, lostMs: ttlSeconds * 1_000 * lostAfter };
}

/** The time left until the lease counts as lost. */
export function remainingMs({ sent, lostMs }: Validity): number {
	return Math.max(0, lostMs - since(sent));
}

/** Holds two clock readings, because the monotonic clock stops while the machine sleeps, and the wall clock can be set back. */
export interface Timestamp {
	readonly monotonic: number;
	readonly wall: number;
}

export function now(): Timestamp {
	return { monotonic: performance.now(), wall: Date.now() };
}

export function since({ monotonic, wall }: Timestamp): number {
	return Math.max(performance.now() - monotonic, Date.now() - wall);
}
