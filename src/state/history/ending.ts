/**
 * Ends a history, because a restore abandons whatever followed the restored state. Clients may have seen the abandoned revisions, so the revision
 * jumps above all of them. The jump depends on a clock, and every member must make the same one, so it waits for the first leader's no-op entry.
 */
import type { WriteView } from '../../base/engine.ts';
import { clearVersions } from '../members/versions.ts';
import { isWritable, readMigration } from '../migration/record.ts';
import { beginCompaction } from '../mvcc/compaction.ts';
import type { StoreState } from '../mvcc/store-state.ts';
import { skipIndexes } from '../v2/event-history.ts';
import { clearHistory, isMixed, readNextMark, writeNextMark } from './marks.ts';

export interface Ending {
	/** The last index of the ended history. */
	readonly index: number;
	/** Increases the revision by this amount and compacts all earlier history. 0 keeps both. Null requests the jump. */
	readonly bumpRevision: number | null;
}

/** The start of 2026, in Unix milliseconds. */
const CLOCK_START = 1_767_225_600_000;
/** A cluster that averages fewer than 100,000 writes per second never overtakes the clock. */
const REVISIONS_PER_MILLISECOND = 100;
/** The clock reaches this revision in 2070. The store has 48 bits for a revision. */
const JUMP_MAX = 2 ** 47;
const BUMP_WITH_WRONG_CLOCK = 1_000_000_000;

/** Makes the next mark a restore mark. The members table must still be that of the ended history, and the caller must write `state`. */
export function endHistory(view: WriteView, state: StoreState, { index, bumpRevision }: Ending): void {
	if (isMixed(view)) {
		clearHistory(view);
		clearVersions(view);
	}
	if (readNextMark(view)?.reason !== 'restore') {
		writeNextMark(view, { reason: 'restore', index, revision: state.revision });
	}
	// During a migration, the store must keep etcd's revisions.
	if (isWritable(readMigration(view))) {
		state.isJumpPending ||= bumpRevision === null;
		skipRevisions(view, state, bumpRevision ?? 0);
	}
}

/** Returns the number of revisions that a jump skips, or null if the clock cannot be right. */
export function jumpSize(revision: number, unixMilliseconds: number): number | null {
	const target = REVISIONS_PER_MILLISECOND * (unixMilliseconds - CLOCK_START);
	return target > revision && target <= JUMP_MAX ? target - revision : null;
}

/** Makes the pending jump. Returns false if the clock cannot be right, in which case a fixed amount is added. */
export function jump(view: WriteView, state: StoreState, unixMilliseconds: number): boolean {
	const size = jumpSize(state.revision, unixMilliseconds);
	skipRevisions(view, state, size ?? BUMP_WITH_WRONG_CLOCK);
	state.isJumpPending = false;
	return size !== null;
}

/** The compaction makes clients reload their keys. Without it, a watcher would miss the abandoned writes without an error. */
function skipRevisions(view: WriteView, state: StoreState, count: number): void {
	if (count > 0) {
		state.revision += count;
		beginCompaction(state, state.revision);
		skipIndexes(view, { count, atLeast: state.revision });
	}
}
