/** The searches of the models: the bounds within which each must hold, the conditions that each needs, and the states that each must reach. */

export interface Search {
	readonly model: 'promises' | 'store' | 'reads' | 'membership';
	/** The definitions for spin's preprocessor, separated by spaces. ENTRIES counts the entries after the first leader's own. */
	readonly bounds: string;
}

export interface Removal extends Search {
	/** The switch in the model. scenarios.ts and planted.ts use the same name. */
	readonly condition: string;
	readonly violates: 'isAcknowledgedWriteKept' | 'isReadFresh' | 'isCheckpointInWal' | 'isAppliedWalCurrent';
}

const PROMISES: Search = { model: 'promises', bounds: 'MEMBERS=3 TERMS=3 ENTRIES=1' };
const STORE: Search = { model: 'store', bounds: 'MEMBERS=3 TERMS=2 ENTRIES=1' };
const READS: Search = { model: 'reads', bounds: 'MEMBERS=3 TERMS=2 ENTRIES=1' };
const LONGER_PROMISES: Search = { model: 'promises', bounds: 'ONE_WRITE MEMBERS=3 TERMS=3 ENTRIES=2' };
const LONGER_READS: Search = { model: 'reads', bounds: 'MEMBERS=3 TERMS=2 ENTRIES=2' };
const MEMBERSHIP: Search = { model: 'membership', bounds: 'NO_PROMISES TERMS=2 ENTRIES=3' };
const REPLACEMENT: Search = { model: 'membership', bounds: 'NO_PROMISES REPLACEMENT TERMS=2 ENTRIES=3' };
const PROMISED_CHANGES: Search = { model: 'membership', bounds: 'TERMS=1 ENTRIES=3' };
/** A part of MEMBERSHIP, in which a lost write is the first error. */
const CHANGES: Search = { model: 'membership', bounds: `NO_READS ${MEMBERSHIP.bounds}` };

export const SMALL: readonly Search[] = [PROMISES, STORE, READS, { model: 'membership', bounds: 'NO_PROMISES REPLACEMENT TERMS=2 ENTRIES=2' }];

export const LARGE: readonly Search[] = [
	LONGER_PROMISES,
	{ model: 'store', bounds: 'MEMBERS=3 TERMS=2 ENTRIES=2' },
	LONGER_READS,
	{ model: 'reads', bounds: 'MEMBERS=3 TERMS=3 ENTRIES=1' },
	{ model: 'reads', bounds: 'MEMBERS=4 TERMS=2 ENTRIES=1' },
	MEMBERSHIP,
	REPLACEMENT,
	PROMISED_CHANGES,
];

export const REMOVALS: readonly Removal[] = [
	{ ...PROMISES, condition: 'ackAfterFsync', violates: 'isAcknowledgedWriteKept' },
	{ ...PROMISES, condition: 'voteAfterFsync', violates: 'isAcknowledgedWriteKept' },
	{ ...PROMISES, condition: 'promiseAfterLeaderFsync', violates: 'isAcknowledgedWriteKept' },
	{ ...PROMISES, condition: 'commitAfterOwnFsync', violates: 'isAcknowledgedWriteKept' },
	{ ...PROMISES, condition: 'promisedEntryOfTerm', violates: 'isAcknowledgedWriteKept' },
	{ ...LONGER_PROMISES, condition: 'promiseEndsWithTerm', violates: 'isAcknowledgedWriteKept' },
	{ ...LONGER_PROMISES, condition: 'matchOfOwnTerm', violates: 'isAcknowledgedWriteKept' },
	{ ...STORE, condition: 'checkpointAfterFsync', violates: 'isCheckpointInWal' },
	{ ...STORE, condition: 'applyAfterFsyncInTerm', violates: 'isAppliedWalCurrent' },
	{ ...LONGER_READS, condition: 'readAfterOwnCommit', violates: 'isReadFresh' },
	{ ...READS, condition: 'boundCoversPromises', violates: 'isReadFresh' },
	{ ...READS, condition: 'roundAwaitsReports', violates: 'isReadFresh' },
	{ ...READS, condition: 'roundNeedsQuorum', violates: 'isReadFresh' },
	{ ...READS, condition: 'witnessInTerm', violates: 'isReadFresh' },
	{ ...READS, condition: 'witnessAfterBegin', violates: 'isReadFresh' },
	{ ...READS, condition: 'witnessIsVoter', violates: 'isReadFresh' },
	{ ...MEMBERSHIP, condition: 'offerInSameConfig', violates: 'isReadFresh' },
	{ ...PROMISED_CHANGES, condition: 'noPromiseDuringChange', violates: 'isReadFresh' },
	{ ...CHANGES, condition: 'oneChangeAtATime', violates: 'isAcknowledgedWriteKept' },
	{ ...CHANGES, condition: 'commitWithChange', violates: 'isAcknowledgedWriteKept' },
	{ ...CHANGES, condition: 'campaignAfterApply', violates: 'isAcknowledgedWriteKept' },
	{
		model: 'membership',
		bounds: 'NO_READS NO_PROMISES REPLACEMENT TERMS=2 ENTRIES=2',
		condition: 'jointQuorum',
		violates: 'isAcknowledgedWriteKept',
	},
];

export const GOALS: readonly (Search & { readonly goal: string })[] = [
	{ ...PROMISES, goal: 'followerCommitsFirst' },
	{ ...PROMISES, goal: 'followerCommitsAfterLeaderHasGone' },
	{ ...STORE, goal: 'storeAheadOfWal' },
	{ ...READS, goal: 'readOfUncommittedIndex' },
	{ ...READS, goal: 'readByOffer' },
	{ ...LONGER_READS, goal: 'readAtDeposedLeader' },
	{ ...LONGER_READS, goal: 'roundEndsByReports' },
	{ ...REPLACEMENT, goal: 'offerAfterTwoChanges' },
];
