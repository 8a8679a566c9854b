/** The basic Raft data types: entries, hard state and membership. The terminology follows Ongaro's Raft thesis. */
import type { Index, Slot, Term } from '../base/brand.ts';

/** The core interprets only an entry's kind, never its data. */
export const ENTRY_KIND = {
	/** An empty entry that each new leader appends, because it can directly commit only entries from its own term (thesis 3.6.2). */
	noop: 0,
	/** A command for the store. */
	command: 1,
	/**
	 * A membership change. At most one may be uncommitted or unapplied (thesis 4.1). An entry with no data ends a joint configuration: it moves
	 * learnersNext to the learners and clears the outgoing voters. It is valid only in a joint configuration, where no other change is allowed. With
	 * autoLeave, the leader appends this empty entry automatically.
	 */
	membership: 2,
} as const;
export type EntryKind = (typeof ENTRY_KIND)[keyof typeof ENTRY_KIND];

export interface EntryId {
	readonly index: Index;
	readonly term: Term;
}

export interface Entry {
	readonly index: Index;
	readonly term: Term;
	readonly kind: EntryKind;
	readonly data: Uint8Array;
}

/** The entry with the initial membership, which every founding member writes itself. */
export const BOOTSTRAP_INDEX = 1 as Index;

export const NO_ENTRIES: readonly Entry[] = [];

/** While a snapshot is being installed, the log stores the snapshot's entry ID, called the mark. NO_MARK means that no install is in progress. */
export const NO_MARK: EntryId = { index: 0 as Index, term: 0 as Term };

/** State that must be durable before responding to a vote or append request, plus the commit index at that time. */
export interface HardState {
	readonly term: Term;
	/** The candidate voted for in this term, or NO_MEMBER. */
	readonly vote: Slot;
	readonly commit: Index;
}

/** The cluster configuration that the store has applied. The Raft core learns about membership only from the store. */
export interface Membership {
	/** Index of the entry that established this configuration, or 0 if none is known yet. */
	readonly index: Index;
	readonly voters: readonly Slot[];
	/** In a joint configuration, the voters of the old configuration. Otherwise empty (thesis 4.3). */
	readonly votersOutgoing: readonly Slot[];
	readonly learners: readonly Slot[];
	/** Voters that become learners when the joint configuration is left. */
	readonly learnersNext: readonly Slot[];
	readonly autoLeave: boolean;
}

/** The contents of the log at boot. */
export interface LogSummary {
	readonly hardState: HardState;
	/** The entry just before the first retained one: the last compacted entry, an installed snapshot's entry, or (0, 0). */
	readonly before: EntryId;
	/** Index of the last entry, or before.index if the log is empty. */
	readonly last: Index;
	/** The terms of the retained entries, run-length encoded: each run starts at its index and ends before the next run. */
	readonly terms: readonly EntryId[];
}
