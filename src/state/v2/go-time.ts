/** Formats times and TTLs as etcd does. This module never reads the clock; callers pass the current time. */
import { assert } from '../../base/assert.ts';

/** Formats Unix milliseconds as RFC3339Nano in UTC. Trailing zeros of the fraction are omitted. */
export function goTime(milliseconds: number): string {
	assert(Number.isSafeInteger(milliseconds) && milliseconds >= 0, () => `invalid time ${milliseconds} ms`);
	return new Date(milliseconds).toISOString().replace(/\.?0*Z$/, 'Z');
}

/** Returns the remaining seconds, rounded up. The result can be negative if the expiration time has passed, but is never -0. */
export function ttlSeconds(expiration: number, now: number): number {
	return Math.ceil((expiration - now) / 1_000) + 0;
}
