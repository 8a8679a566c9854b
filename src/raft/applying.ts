/**
 * Dispatches committed entries to the store, in order and exactly once, with a limit on unacknowledged bytes (backpressure). A committed entry is
 * durable on a quorum, so it normally need not wait for the local fsync. The store delays its checkpoints instead (actors/store/checkpoints.ts).
 */
import { assert } from '../base/assert.ts';
import { type Index, NO_MEMBER } from '../base/brand.ts';
import { FatalError } from '../base/exit-codes.ts';
import type { Replica } from './replica.ts';
import { type Entry, NO_ENTRIES } from './state.ts';

export function takeApply(replica: Replica): readonly Entry[] {
	const { applying, log, config } = replica;
	if (replica.install !== null || applying.inflight.isFull) {
		return NO_ENTRIES;
	}
	const limit = log.commit > log.persisted && !mayApplyUnsynced(replica) ? log.persisted : log.commit;
	let entries = applying.fetched;
	if (entries.length > 0) {
		applying.fetched = NO_ENTRIES;
	} else if (log.dispatched < limit && applying.fetching === null) {
		const bytesMax = Math.min(config.applyBytesMax, applying.inflight.freeBytes);
		entries = log.slice((log.dispatched + 1) as Index, (limit + 1) as Index, bytesMax) ?? NO_ENTRIES;
	}
	if (entries.length > 0) {
		dispatch(replica, entries);
	}
	maybeFetch(replica, limit);
	return entries;
}

/**
 * True if entries may be applied before the local fsync. Each condition has its own reason:
 *  - The WAL must have a durable entry of the current term. It then has no stale entries, so the backup archiver may trust the applied index.
 *  - No membership change may be pending, because the store checkpoints such a change immediately.
 *  - Unsynced entries stay in memory. Above the limit, writers have to wait for the disk.
 *  - During shutdown, the WAL must catch up with the store for the final checkpoint.
 */
function mayApplyUnsynced({ log, term, membershipUpTo, config, isDraining }: Replica): boolean {
	return log.matches(log.persisted, term) && membershipUpTo <= log.applied && log.memoryBytes <= config.tailBytesMax && !isDraining;
}

function dispatch(replica: Replica, entries: readonly Entry[]): void {
	let bytes = 0;
	for (const entry of entries) {
		bytes += entry.data.length;
	}
	const last = (entries[entries.length - 1] as Entry).index;
	assert(
		(entries[0] as Entry).index === replica.log.dispatched + 1,
		() => `apply batch starts at ${entries[0]?.index}, but the last dispatched entry is ${replica.log.dispatched}`,
	);
	replica.log.dispatchedTo(last);
	// Add one byte, so that a batch of empty entries still counts as in flight until it is acknowledged.
	replica.applying.inflight.add(last, bytes + 1);
}

/** Fetches the next entries from the log if they are not in memory, as happens after a restart or when the store lags far behind. */
function maybeFetch(replica: Replica, limit: Index): void {
	const { applying, log } = replica;
	const lo = (log.dispatched + 1) as Index;
	if (applying.fetching === null && lo <= limit && lo < log.memoryFirst && !applying.inflight.isFull) {
		applying.fetching = lo;
		replica.draft.fetch({ member: NO_MEMBER, lo, hi: Math.min(limit + 1, log.memoryFirst) as Index });
	}
}

export function onFetchedForStore(replica: Replica, lo: Index, entries: readonly Entry[]): void {
	if (replica.applying.fetching !== lo) {
		// Stale response: a snapshot was installed after the fetch was requested.
		return;
	}
	const first = entries[0];
	if (first === undefined) {
		throw new FatalError('log_lost', `log: entry ${lo} is missing, but the store has not applied it yet; only applied entries may be compacted`);
	}
	assert(first.index === lo, () => `fetched entry ${first.index}, expected ${lo}`);
	replica.applying.fetching = null;
	replica.applying.fetched = entries;
}

export function onApplied(replica: Replica, upTo: Index): void {
	replica.log.appliedTo(upTo);
	replica.applying.inflight.freeUpTo(upTo);
}
