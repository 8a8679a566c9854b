/** Reads one revision in bounded steps. A span is a range of the revision's records. No LMDB transaction stays open between the steps. */
import { skim } from '../../base/engine.ts';
import { TREE } from '../../base/store-trees.ts';
import { isHistoryComplete } from '../mvcc/compaction.ts';
import { readSubAt, revisionKey, verifyRecord } from '../mvcc/history.ts';
import { readHistoryGap } from '../mvcc/history-gap.ts';
import { readStoreState } from '../mvcc/store-state.ts';
import type { Change, HistoryView } from './record-events.ts';

/** The records with the sub-revisions [lo, hi). */
export interface Span {
	readonly revision: number;
	readonly lo: number;
	readonly hi: number;
}

export interface StepLimits {
	readonly recordsMax: number;
	readonly bytesMax: number;
}

/** Greater than every sub-revision. */
export const SUB_END = 2 ** 32 - 1;

/** Returns null if the history still has all events of the revision. Otherwise returns the oldest revision from which a watcher may read. */
export function findCompaction({ view, recent }: HistoryView, revision: number): number | null {
	if (revision >= recent.first) {
		return null;
	}
	const state = readStoreState(view);
	const gap = readHistoryGap(view);
	return isHistoryComplete(state, revision) && revision >= gap ? null : Math.max(state.compactRevision, gap);
}

/**
 * Visits the span's first records, until one reaches a limit. `visit` returns the size of the record's event, or 0 if it skipped the record.
 * Returns the sub-revision at which the next step starts, which is `hi` if the span is finished.
 */
export function readSpan({ view, recent }: HistoryView, { revision, lo, hi }: Span, limits: StepLimits, visit: (change: Change) => number): number {
	let records = 0;
	let bytes = 0;
	let next = hi;
	const take = (sub: number, record: Uint8Array): boolean => {
		verifyRecord(revision, sub, record);
		records++;
		bytes += Math.max(record.length, visit({ main: revision, sub, record }));
		const hasCapacity = records < limits.recordsMax && bytes < limits.bytesMax;
		next = hasCapacity ? hi : sub + 1;
		return hasCapacity;
	};
	if (revision < recent.first) {
		skim(view, TREE.history, revisionKey(revision, lo), revisionKey(revision, hi), (key, record) => take(readSubAt(key, 0), record));
		return next;
	}
	for (let sub = lo; sub < hi; sub++) {
		const record = recent.get(revision, sub);
		if (record === null || !take(sub, record)) {
			break;
		}
	}
	return next;
}
