/** Copies the source's leases, which a watch does not report, and protects them after the cutover. */
import { setTimeout as delay } from 'node:timers/promises';
import { MILLISECONDS_PER_SECOND } from '../../base/duration.ts';
import { CODES } from '../../base/error-codes.ts';
import { UNKNOWN_TTL } from '../../state/migration/history-copy.ts';
import { LEASES } from '../../state/mvcc/lease-tree.ts';
import { LocalError } from './local-store.ts';
import { reach, type Session } from './session.ts';
import { inParallel } from './source.ts';

interface LeaseChanges {
	readonly granted: readonly { readonly id: bigint; readonly ttl: number }[];
	readonly removed: readonly bigint[];
	readonly revision: number;
}

const LEASES_PER_STEP = 10_000;
const REACH_MILLISECONDS = 10_000;
const GUARD_MILLISECONDS = 250;

/** Fetches the TTLs of new leases only, unless `isFull` is set. A client can revoke a lease and grant its ID again with another TTL. */
export async function syncLeases(session: Session, isFull: boolean): Promise<void> {
	const { source } = session;
	// The local leases are listed first. Each of them was therefore granted before the source's list is made, and has ended if that list lacks it.
	const known = localLeases(session);
	const { revision } = await source.head();
	const listed = await source.leases();
	const wanted = listed.filter((id) => isFull || (known.get(id) ?? UNKNOWN_TTL) === UNKNOWN_TTL);
	const fetched = await inParallel(wanted, async (id) => ({ id, ttl: (await source.timeToLive(id)).granted }));
	const alive = new Set(listed);
	const granted = fetched.filter(({ id, ttl }) => ttl > 0 && ttl !== known.get(id));
	const removed = [...known.keys()].filter((id) => !alive.has(id));
	if (removed.length > 0) {
		await reach(session, revision, REACH_MILLISECONDS);
	}
	await proposeLeases(session, { granted, removed, revision });
}

export async function proposeLeases({ step }: Session, { granted, removed, revision }: LeaseChanges): Promise<void> {
	for (let at = 0; at < Math.max(granted.length, removed.length); at += LEASES_PER_STEP) {
		const rows = granted.slice(at, at + LEASES_PER_STEP).map(({ id, ttl }) => [String(id), ttl] as const);
		await step({ kind: 'leases', granted: rows, removed: removed.slice(at, at + LEASES_PER_STEP).map(String), revision });
	}
}

/**
 * A fenced source still acknowledges renewals, so a client that was left behind may believe that it holds a lock. This renews a lease here for as
 * long as it would otherwise end sooner than on the source. Returns when all leases have run out on the source.
 */
export async function guardLeases(session: Session): Promise<void> {
	const due = new Map([...localLeases(session).keys()].map((id) => [id, 0]));
	while (due.size > 0) {
		const now = performance.now();
		const ids = [...due].filter(([, at]) => at <= now).map(([id]) => id);
		await inParallel(ids, async (id) => {
			const seconds = await guardLease(session, id);
			if (seconds === null) {
				due.delete(id);
			} else {
				due.set(id, performance.now() + (seconds * MILLISECONDS_PER_SECOND) / 3);
			}
		});
		await delay(GUARD_MILLISECONDS, undefined, { signal: session.signal });
	}
}

/** Returns the seconds for which the lease is safe, or null if it needs no more protection. TTLs are rounded down, hence the margin of a second. */
async function guardLease({ source, local }: Session, id: bigint): Promise<number | null> {
	const request = (renew: boolean): Promise<number | null> =>
		new Promise((resolve, reject) =>
			local.worker.requestLease(id, renew, (code, remaining, granted) =>
				code === CODES.ok.code ? resolve(granted === 0 ? null : remaining) : reject(new LocalError(code)),
			),
		);
	const there = await source.timeToLive(id);
	const here = there.granted === 0 || there.remaining < 0 ? null : await request(false);
	return here !== null && here <= there.remaining + 1 ? request(true) : here;
}

/** In seconds. Infinite without leases. */
export function shortestTtl({ local }: Session): number {
	let shortest = Number.POSITIVE_INFINITY;
	local.read((view) =>
		LEASES.scan(view, null, ({ ttl }) => {
			shortest = Math.min(shortest, ttl);
			return true;
		}),
	);
	return shortest;
}

/** Maps IDs to granted TTLs. */
function localLeases({ local }: Session): Map<bigint, number> {
	const leases = new Map<bigint, number>();
	local.read((view) => LEASES.scan(view, null, ({ id, ttl }) => leases.set(id, ttl).size > 0));
	return leases;
}
