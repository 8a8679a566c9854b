/**
 * Decides how far the Raft log is compacted, and which entries stay in memory. The log keeps all entries after the store's last durable checkpoint,
 * plus catchUpEntries earlier ones for slow followers. Compaction waits until it can drop snapshotCount entries at once. As in etcd, the log thus
 * keeps between catchUpEntries and catchUpEntries + snapshotCount applied entries, or fewer if they are large (large-entries.ts).
 */
import type { Index } from '../base/brand.ts';
import { SNAPSHOT_HOLD_BYTES, SNAPSHOT_HOLD_ENTRIES_MAX, SNAPSHOT_HOLD_SILENT_ELECTIONS_MAX } from '../base/limits.ts';
import type { Progress } from './progress.ts';
import type { Replica } from './replica.ts';

/** Compact early once the large entries that could be dropped total 16 MiB. The value is in units of 8 KiB (large-entries.ts). */
const EXTRA_WEIGHT_MAX = 2_048;
/** The same threshold for a single-member cluster (4 MiB). It is lower to keep the WAL small, since no follower needs the entries. */
const EXTRA_WEIGHT_ALONE_MAX = 512;

export function onCheckpointed(replica: Replica, index: Index): void {
	const { log, config, state, ledger } = replica;
	const checkpointed = Math.min(index, log.applied, ledger.queuedCommit) as Index;
	const isAlone = state.role === 'leader' && state.progress.size === 0;
	if (isAlone && log.large.extraWeightIn(log.before.index, checkpointed) >= EXTRA_WEIGHT_ALONE_MAX) {
		compactTo(replica, checkpointed);
		return;
	}
	let upTo = log.large.indexBefore(Math.min(index, log.applied), config.catchUpEntries);
	if (state.role === 'leader') {
		const usual = upTo;
		for (const progress of state.progress.values()) {
			maybeEndCatchUp(replica, progress, { now: state.now, usual });
			if (progress.catchUpBeganAt !== null) {
				upTo = Math.min(upTo, neededAfter(progress));
			} else if (progress.isActive(state.now, replica.outageTicks)) {
				upTo = Math.min(upTo, Math.max(usual - SNAPSHOT_HOLD_ENTRIES_MAX, neededAfter(progress)));
			}
		}
	}
	upTo = Math.min(upTo, ledger.queuedCommit);
	if (upTo - log.before.index >= config.snapshotCount || log.large.extraWeightIn(log.before.index, upTo) >= EXTRA_WEIGHT_MAX) {
		compactTo(replica, upTo as Index);
	}
}

function compactTo({ log, draft }: Replica, index: Index): void {
	log.compactTo(index);
	draft.compact = index;
}

/**
 * A follower that was sent a snapshot keeps all entries that it needs, however many. Otherwise, under heavy writes, it could need a new snapshot each
 * time it finished installing one. This ends once it has reached `usual`, the index up to which the log is compacted without lagging followers. It
 * also ends if the follower stays silent, or if the log has grown so much that another snapshot is cheaper.
 */
function maybeEndCatchUp({ log, config, outageTicks }: Replica, progress: Progress, at: { readonly now: number; readonly usual: number }): void {
	if (progress.catchUpBeganAt === null) {
		return;
	}
	const hasCaughtUp = progress.state.mode === 'replicate' && progress.match >= at.usual;
	const isGone = !progress.isActive(at.now, SNAPSHOT_HOLD_SILENT_ELECTIONS_MAX * outageTicks);
	const heldBytes = log.appendedBytes - progress.catchUpBeganAt;
	if (hasCaughtUp || isGone || heldBytes > (config.snapshotHoldBytes ?? SNAPSHOT_HOLD_BYTES)) {
		progress.catchUpBeganAt = null;
	}
}

/** Returns the index after which a follower still needs entries. */
function neededAfter(progress: Progress): Index {
	return progress.state.mode === 'snapshot' ? progress.state.keepFrom : progress.match;
}

/**
 * Evicts entries from memory. Keeps the newest entries and, up to tailBytesMax, those that the store or an active follower still needs. Evicting
 * early reduces garbage collection cost. An evicted entry is read back from disk if it is needed again.
 */
export function evictEntries(replica: Replica): void {
	const { log, config } = replica;
	if (log.memoryBytes > config.tailSettledBytesMax) {
		log.evict(config.tailSettledBytesMax, settledTo(replica));
	}
	log.evict(config.tailBytesMax, log.persisted);
}

/** Returns the last index that the WAL, the store and all active followers have, except those that will be served from disk anyway. */
function settledTo(replica: Replica): Index {
	const { log, state, outageTicks } = replica;
	let index = Math.min(log.dispatched, log.persisted) as Index;
	if (state.role === 'leader') {
		for (const progress of state.progress.values()) {
			if (progress.match < index && progress.state.mode !== 'snapshot' && progress.isActive(state.now, outageTicks)) {
				index = progress.match;
			}
		}
	}
	return index;
}
