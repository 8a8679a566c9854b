/** Creates the Raft log for an imported store. The log starts after the store's last applied entry, as if it had been compacted up to that entry. */
import type { Index, Term } from '../../base/brand.ts';
import type { EntryId, EntryKind, HardState } from '../../raft/state.ts';
import { appendInParts, withWal } from '../wal/files/open-wal.ts';

export interface NewEntry {
	readonly term: Term;
	readonly kind: EntryKind;
	readonly payload: Uint8Array;
}

export interface NewLog {
	readonly after: EntryId;
	readonly hardState: HardState;
	/** The consecutive entries that follow `after`. */
	readonly entries: readonly NewEntry[];
}

/** The log is durable when this returns. */
export function beginLog(dataDirectory: string, { after, hardState, entries }: NewLog): void {
	const columns = {
		first: (after.index + 1) as Index,
		terms: entries.map(({ term }) => term),
		kinds: entries.map(({ kind }) => kind),
		payloads: entries.map(({ payload }) => payload),
	};
	const commit = Math.min(hardState.commit, after.index + entries.length) as Index;
	const batch = { resetTo: after, truncateFrom: null, entries: columns, hardState: { ...hardState, commit }, mark: null };
	withWal(dataDirectory, (log) => appendInParts(log, batch));
}
