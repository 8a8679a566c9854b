/** Copies the source's leases, which a watch does not report. */
import { UNKNOWN_TTL } from '../../state/migration/history-copy.ts';
import { LEASES } from '../../state/mvcc/lease-tree.ts';
import type { LocalStore } from './local-store.ts';
import { reach, type Session } from './session.ts';
import { inParallel } from './source.ts';

interface LeaseChanges {
	readonly granted: readonly { readonly id: bigint; readonly ttl: number }[];
	readonly removed: readonly bigint[];
	readonly revision: number;
}

const LEASES_PER_STEP = 10_000;
const REACH_MILLISECONDS = 10_000;

/** Fetches the TTLs of new leases only, unless `isFull` is set. A client can revoke a lease and grant its ID again with another TTL. */
export async function syncLeases(session: Session, isFull: boolean): Promise<void> {
	const { source } = session;
	// List the local leases before the source's. A local lease that is missing from the source's list has then certainly ended.
	const known = localLeases(session.local);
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

/** In seconds. Infinite without leases. */
export function shortestTtl({ local }: Session): number {
	return [...localLeases(local).values()].reduce((shortest, ttl) => Math.min(shortest, ttl), Number.POSITIVE_INFINITY);
}

/** Maps IDs to granted TTLs. */
export function localLeases(local: LocalStore): Map<bigint, number> {
	const leases = new Map<bigint, number>();
	local.read((view) => LEASES.scan(view, null, ({ id, ttl }) => leases.set(id, ttl).size > 0));
	return leases;
}
