/**
 * How far the log may forget: behind the store's durable checkpoint, less what slow followers are likely to want; and not before there are
 * snapshotCount entries to forget at once. So the log holds from catchUpEntries to catchUpEntries + snapshotCount applied entries, as etcd's does,
 * and fewer of large ones (large-entries.ts).
 */
import type { Index } from '../base/brand.ts';
import { SNAPSHOT_HOLD_ENTRIES_MAX } from '../base/limits.ts';
import type { Progress } from './progress.ts';
import type { Replica } from './replica.ts';

/** As soon as large entries that could go count for so many more, they go: 16 MiB. */
const LARGE_MORE_MAX = 2_048;
/** Of a member without followers or learners, which keeps none of them behind its checkpoint: 4 MiB. So its journal needs fewer segments. */
const LARGE_MORE_ALONE_MAX = 512;

export function onCheckpointed(replica: Replica, index: Index): void {
	const { log, config, state, ledger } = replica;
	const checkpointed = Math.min(index, log.applied, ledger.commitTold) as Index;
	const isAlone = state.role === 'leader' && state.progress.size === 0;
	if (isAlone && log.large.moreIn(log.before.index, checkpointed) >= LARGE_MORE_ALONE_MAX) {
		compactTo(replica, checkpointed);
		return;
	}
	let upTo = log.large.behind(Math.min(index, log.applied), config.catchUpEntries);
	if (state.role === 'leader') {
		const floor = upTo - SNAPSHOT_HOLD_ENTRIES_MAX;
		for (const progress of state.progress.values()) {
			if (progress.isActive(state.now, replica.timing.electionTicks)) {
				upTo = Math.min(upTo, Math.max(floor, wantedAfter(progress)));
			}
		}
	}
	upTo = Math.min(upTo, ledger.commitTold);
	if (upTo - log.before.index >= config.snapshotCount || log.large.moreIn(log.before.index, upTo) >= LARGE_MORE_MAX) {
		compactTo(replica, upTo as Index);
	}
}

function compactTo({ log, draft }: Replica, index: Index): void {
	log.compactTo(index);
	draft.compact = index;
}

/**
 * A member that answers keeps what it still lacks, within a bound. Else one that has just installed a snapshot would find the entries after it
 * gone, and need the next one, for as long as writes come faster than snapshots. A silent member holds nothing back.
 */
function wantedAfter(progress: Progress): Index {
	return progress.state.mode === 'snapshot' ? progress.state.keepFrom : progress.match;
}

/**
 * Which entries stay in memory: those that the store or a member that answers has yet to get, within a bound, and the newest of the rest. An entry that goes
 * soon is collected while it is young, which makes writes of many clients cheaper by a sixth; what is wanted later is fetched from the log.
 */
export function evictEntries(replica: Replica): void {
	const { log, config } = replica;
	if (log.memoryBytes > config.tailSettledBytesMax) {
		log.evict(config.tailSettledBytesMax, settledTo(replica));
	}
	log.evict(config.tailBytesMax, log.persisted);
}

/** What is not persisted stays in any case, since it is nowhere else: nothing else is handed to the store. */
function settledTo({ log, state, timing }: Replica): Index {
	let index = log.handed;
	if (state.role === 'leader') {
		for (const progress of state.progress.values()) {
			if (progress.match < index && progress.isActive(state.now, timing.electionTicks)) {
				index = progress.match;
			}
		}
	}
	return index;
}
