/**
 * The log actor's interface to the durable Raft log. It is implemented by the WAL (storage/wal/segments/wal-log-store.ts), and by the LMDB-backed log
 * (engine-log-store.ts) into which full WAL segments are migrated (copied).
 */
import type { Index, Term } from '../../base/brand.ts';
import type { EntryId, EntryKind, HardState, LogSummary } from '../../raft/state.ts';

/** Entries as parallel arrays, where element i belongs to index first + i. Matches EntryColumns in protocol/messages.ts. */
export interface LogColumns {
	readonly first: Index;
	readonly terms: readonly Term[];
	readonly kinds: readonly EntryKind[];
	readonly payloads: readonly Uint8Array[];
	/** The encoded form of each entry, if it is already available. Otherwise the entries are encoded when they are written. */
	readonly records?: readonly Uint8Array[];
}

/** One write, applied in the order of its fields: reset, truncate, append, then hard state and mark. */
export interface LogBatch {
	/** Drops all entries and restarts the log after the given entry. */
	readonly resetTo: EntryId | null;
	/** Drops the entries from this index on. */
	readonly truncateFrom: Index | null;
	readonly entries: LogColumns;
	readonly hardState: HardState;
	/** Records that a snapshot is about to be installed at this entry. Index 0 clears the mark. */
	readonly mark: EntryId | null;
}

export interface LogContents extends LogSummary {
	readonly mark: EntryId | null;
}

export interface LogStore {
	contents(): LogContents;
	/**
	 * Writes the batches in order, in one transaction with one fsync, and returns true if they are durable. If `onDurable` is given, append may return
	 * false instead: the batches are readable, but the last fsync continues in the background. `onDurable` is called when that fsync completes. Until
	 * then, the caller must not append or compact.
	 */
	append(batches: readonly LogBatch[], onDurable?: () => void): boolean;
	/** Returns entries [lo, hi), limited to `bytesMax` bytes but at least one entry. Returns no entries if `lo` was compacted or truncated. */
	read(lo: Index, hi: Index, bytesMax: number): LogColumns;
	/** Makes the log start after `upTo`, which must already be applied. This is cheap, because sweep() deletes the entries later. */
	compact(upTo: Index): void;
	/** Does background work on up to `recordsMax` entries: deletes compacted ones and migrates segments. Returns true if work remains. */
	sweep(recordsMax: number): boolean;
	close(): void;
}
