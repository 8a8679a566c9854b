/**
 * Recovers the LMDB-backed log at startup: verifies the entries, unless the caller has already done so, and collects their terms. LMDB has no page
 * checksums, so each record has its own CRC. Corruption is fatal and never repaired, because dropping an entry could lose an acknowledged write.
 */
import { type Index, NO_MEMBER, type Slot, type Term } from '../../base/brand.ts';
import type { ReadView } from '../../base/engine.ts';
import { FatalError } from '../../base/exit-codes.ts';
import type { EntryId, HardState } from '../../raft/state.ts';
import { damaged } from './damage.ts';
import { EntrySurvey } from './entry-survey.ts';
import { type Checksum, decodeMeta, entryKey, indexOfKey, LOG_FORMAT, LOG_TREE, META, type MetaRow, metaKey, verifyEntry } from './layout.ts';
import type { LogContents } from './log-store.ts';
import type { WalMark } from './segments/mark.ts';

export interface RecoveredLog extends LogContents {
	/** True if nothing was ever written, not even the format record. */
	readonly isNew: boolean;
	/** The position up to which the WAL was copied into LMDB, or null if there has never been a WAL. */
	readonly walMark: WalMark | null;
	/** True if compacted entries are waiting to be deleted. */
	readonly hasStale: boolean;
}

const FIRST_KEY = entryKey(0 as Index);

/** Pass `survey` if all entries have just been read and verified. */
export function recoverLog(view: ReadView, checksum: Checksum, survey: EntrySurvey | null = null): RecoveredLog {
	const isNew = checkFormat(view, checksum);
	const before = readPoint(view, META.before, checksum) ?? { index: 0 as Index, term: 0 as Term };
	const entries = survey ?? surveyEntries(view, before, checksum);
	const { last, terms } = checkEntries(entries, before);
	const hardState = readHardState(view, last, checksum);
	const lastTerm = (terms.at(-1) ?? before).term;
	checkHardState(hardState, { before, last, lastTerm });
	const mark = readPoint(view, META.mark, checksum);
	return { isNew, hardState, before, last, terms, mark, walMark: readWalMark(view, checksum), hasStale: hasStale(view, before) };
}

/** Returns true if the log is new. Throws if its format is unsupported, or if it has records but no format record. */
function checkFormat(view: ReadView, checksum: Checksum): boolean {
	const record = view.get(LOG_TREE.meta, metaKey(META.format));
	if (record !== null) {
		const [format] = decodeMeta(META.format, record, checksum);
		if (format !== LOG_FORMAT) {
			throw new FatalError('data_dir_unusable', `the log has format ${format}; this version reads format ${LOG_FORMAT}`);
		}
		return false;
	}
	for (const tree of [LOG_TREE.meta, LOG_TREE.entries]) {
		view.scan(tree, new Uint8Array(1), null, () => {
			throw damaged('record format', 'missing, although other records exist');
		});
	}
	return true;
}

/** Reads and verifies the retained entries. */
function surveyEntries(view: ReadView, before: EntryId, checksum: Checksum): EntrySurvey {
	const survey = new EntrySurvey();
	view.scan(LOG_TREE.entries, entryKey((before.index + 1) as Index), null, (key, record) => {
		const index = indexOfKey(key);
		survey.add(index, verifyEntry(index, record, checksum));
		return true;
	});
	return survey;
}

/** Checks that the retained entries have no gaps and that their terms never decrease. */
function checkEntries(survey: EntrySurvey, before: EntryId): Pick<LogContents, 'last' | 'terms'> {
	const terms: EntryId[] = [];
	let last: number = before.index;
	let lastTerm: number = before.term;
	for (const run of survey.runsFrom((before.index + 1) as Index)) {
		if (run.first !== last + 1) {
			throw damaged(`entry ${last + 1}`, `missing: entry ${last} is followed by entry ${run.first}`);
		}
		if (run.term < lastTerm || run.term === 0) {
			throw damaged(`entry ${run.first}`, `term ${run.term} must be at least 1 and not below the previous entry's term ${lastTerm}`);
		}
		if (run.term !== lastTerm || run.first === before.index + 1) {
			terms.push({ index: run.first, term: run.term });
		}
		last = run.last;
		lastTerm = run.term;
	}
	return { last: last as Index, terms };
}

/** Every write preserves these relations between the hard state and the entries, so a violation means corruption. */
function checkHardState(state: HardState, log: { before: EntryId; last: Index; lastTerm: Term }): void {
	if (state.commit < log.before.index || state.commit > log.last) {
		throw damaged('record hard_state', `commit index ${state.commit} must be between ${log.before.index} and the last index ${log.last}`);
	}
	if (state.term < log.lastTerm) {
		throw damaged('record hard_state', `term ${state.term} must not be below the term ${log.lastTerm} of entry ${log.last}`);
	}
}

/** Reads the hard state. Throws unless the last index in that record equals `last`, the index of the last entry actually found. */
function readHardState(view: ReadView, last: Index, checksum: Checksum): HardState {
	const record = view.get(LOG_TREE.meta, metaKey(META.hardState));
	if (record === null) {
		if (last > 0) {
			throw damaged('record hard_state', `missing, although the log reaches entry ${last}`);
		}
		return { term: 0 as Term, vote: NO_MEMBER, commit: 0 as Index };
	}
	const [term, vote, commit, lastWritten] = decodeMeta(META.hardState, record, checksum);
	if (last !== lastWritten) {
		throw damaged(`entry ${Math.min(last, lastWritten as number) + 1}`, `the last index must be ${lastWritten}, got ${last}`);
	}
	return { term: term as Term, vote: vote as Slot, commit: commit as Index };
}

function readPoint(view: ReadView, row: MetaRow, checksum: Checksum): EntryId | null {
	const record = view.get(LOG_TREE.meta, metaKey(row));
	if (record === null) {
		return null;
	}
	const [index, term] = decodeMeta(row, record, checksum);
	return { index: index as Index, term: term as Term };
}

function readWalMark(view: ReadView, checksum: Checksum): WalMark | null {
	const record = view.get(LOG_TREE.meta, metaKey(META.journal));
	if (record === null) {
		return null;
	}
	const [salt, sequence, chain, stepsDone, entriesDone] = decodeMeta(META.journal, record, checksum) as [number, number, number, number, number];
	return { salt, sequence, chain, stepsDone, entriesDone };
}

function hasStale(view: ReadView, before: EntryId): boolean {
	let found = false;
	view.scan(LOG_TREE.entries, FIRST_KEY, entryKey((before.index + 1) as Index), () => {
		found = true;
		return false;
	});
	return found;
}
