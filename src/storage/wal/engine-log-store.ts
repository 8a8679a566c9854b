/**
 * A LogStore on LMDB that fsyncs every write. In the server, appends go to the WAL first, and full WAL segments are migrated (copied) into this
 * store. Compaction only moves the start of the log. The compacted entries are swept (deleted) later, a few with each append, so that a large
 * compaction never stalls a write. See layout.ts for the format, recover.ts for startup and log-state.ts for the invariants.
 */
import { assert } from '../../base/assert.ts';
import type { Index, Term } from '../../base/brand.ts';
import type { Engine, WriteView } from '../../base/engine.ts';
import type { EntryKind } from '../../raft/state.ts';
import type { EntrySurvey } from './entry-survey.ts';
import {
	type Checksum,
	type DecodedEntry,
	decodeEntry,
	encodeEntry,
	encodeMeta,
	entryKey,
	indexOfKey,
	LOG_FORMAT,
	LOG_TREE,
	META,
	type MetaRow,
	metaKey,
} from './layout.ts';
import { LogState } from './log-state.ts';
import type { LogBatch, LogColumns, LogContents, LogStore } from './log-store.ts';
import { recoverLog } from './recover.ts';
import type { WalMark } from './segments/mark.ts';
import type { WalStep } from './segments/steps.ts';

/** Each append sweeps two compacted entries per new entry, within these limits, so that the file cannot grow without bound under load. */
const SWEPT_WITH_APPEND_MIN = 8;
const SWEPT_WITH_APPEND_MAX = 512;

const SKIP_NONE = 0 as Index;
const FIRST_KEY = entryKey(0 as Index);

export class EngineLogStore implements LogStore {
	readonly #engine: Engine;
	readonly #checksum: Checksum;
	readonly #state: LogState;
	#walMark: WalMark | null;
	#hasStale: boolean;
	/** True after a write threw. The state on disk is then unknown, and the in-memory state may be ahead of it. */
	#isBroken = false;

	/** Opens and verifies the log. `survey` summarizes entries that the caller has verified, to avoid rereading them. Throws log_damaged. */
	constructor(engine: Engine, checksum: Checksum, survey: EntrySurvey | null = null) {
		this.#engine = engine;
		this.#checksum = checksum;
		const recovered = engine.read((view) => recoverLog(view, checksum, survey));
		this.#state = new LogState(recovered);
		this.#walMark = recovered.walMark;
		this.#hasStale = recovered.hasStale;
		if (recovered.isNew) {
			this.#write((view) => this.#putMeta(view, META.format, [LOG_FORMAT]));
		}
	}

	/** The position up to which the WAL has been migrated into this log, or null if there has never been a WAL. */
	get walMark(): WalMark | null {
		return this.#walMark;
	}

	contents(): LogContents {
		return this.#state.contents();
	}

	append(batches: readonly LogBatch[]): true {
		const steps = batches.map((batch): WalStep => ({ kind: 'batch', batch, entriesAt: 0 }));
		this.#write((view) => this.#applySteps(view, steps, SKIP_NONE));
		return true;
	}

	/**
	 * Applies WAL steps (appends and compactions) and stores `mark`, the WAL position reached, in the same transaction. `compactedTo` is the index to
	 * which a later WAL record compacted the log. Entries up to that index are skipped if `steps` shows that Raft has committed them. Uncommitted
	 * entries are always copied, because a later record may truncate them.
	 */
	migrate(steps: readonly WalStep[], mark: WalMark, compactedTo: Index = 0 as Index): void {
		const commit = steps.reduce((highest, step) => (step.kind === 'batch' ? Math.max(highest, step.batch.hardState.commit) : highest), 0);
		const skipUpTo = Math.min(compactedTo, commit) as Index;
		this.#write((view) => {
			this.#applySteps(view, steps, skipUpTo);
			this.#putMeta(view, META.journal, [mark.salt, mark.sequence, mark.chain, mark.stepsDone, mark.entriesDone]);
		});
		this.#walMark = mark;
	}

	read(lo: Index, hi: Index, bytesMax: number): LogColumns {
		assert(lo <= hi, () => `invalid read range [${lo}, ${hi})`);
		const terms: Term[] = [];
		const kinds: EntryKind[] = [];
		const payloads: Uint8Array[] = [];
		const end = Math.min(hi, this.#state.last + 1) as Index;
		if (lo > this.#state.before.index && lo < end) {
			let bytes = 0;
			this.#engine.read((view) =>
				view.scan(LOG_TREE.entries, entryKey(lo), entryKey(end), (key, record) => {
					bytes += record.length;
					if (terms.length > 0 && bytes > bytesMax) {
						return false;
					}
					const index = indexOfKey(key);
					assert(index === lo + terms.length, () => `entry ${lo + terms.length} is missing: the next one is ${index}`);
					const entry = decodeEntry(index, record, this.#checksum);
					terms.push(entry.term);
					kinds.push(entry.kind);
					payloads.push(entry.payload);
					return true;
				}),
			);
			assert(terms.length > 0, () => `entry ${lo} is missing from a log of (${this.#state.before.index}, ${this.#state.last}]`);
		}
		return { first: lo, terms, kinds, payloads };
	}

	compact(upTo: Index): void {
		if (upTo > this.#state.before.index) {
			this.#write((view) => {
				this.#applyCompaction(view, upTo);
				this.#putHardState(view);
			});
		}
	}

	sweep(recordsMax: number): boolean {
		if (this.#hasStale) {
			this.#write((view) => this.#sweepIn(view, recordsMax));
		}
		return this.#hasStale;
	}

	close(): void {
		this.#engine.close();
	}

	#write(work: (view: WriteView) => void): void {
		assert(!this.#isBroken, 'write to the log after a failed write');
		this.#isBroken = true;
		this.#engine.write(work);
		this.#isBroken = false;
	}

	/** Writes the batch's entries after `skipUpTo`, and returns their number. */
	#applyBatch(view: WriteView, batch: LogBatch, skipUpTo: Index): number {
		const { resetTo, truncateFrom, entries, mark } = batch;
		let end = this.#state.last;
		this.#state.apply(batch);
		if (resetTo !== null) {
			this.#removeEntries(view, (resetTo.index + 1) as Index, end);
			this.#putStart(view);
			view.remove(LOG_TREE.meta, metaKey(META.mark));
			end = resetTo.index;
		}
		if (truncateFrom !== null) {
			this.#removeEntries(view, truncateFrom, end);
		}
		const from = Math.max(0, skipUpTo + 1 - entries.first);
		for (let i = from; i < entries.terms.length; i++) {
			const index = (entries.first + i) as Index;
			const entry = { term: entries.terms[i], kind: entries.kinds[i], payload: entries.payloads[i] } as DecodedEntry;
			view.put(LOG_TREE.entries, entryKey(index), entries.records?.[i] ?? encodeEntry(index, entry, this.#checksum));
		}
		if (mark?.index === 0) {
			view.remove(LOG_TREE.meta, metaKey(META.mark));
		} else if (mark !== null) {
			this.#putMeta(view, META.mark, [mark.index, mark.term]);
		}
		return Math.max(0, entries.terms.length - from);
	}

	#applyCompaction(view: WriteView, upTo: Index): void {
		if (this.#state.compact(upTo)) {
			this.#putStart(view);
		}
	}

	#applySteps(view: WriteView, steps: readonly WalStep[], skipUpTo: Index): void {
		let count = 0;
		for (const step of steps) {
			if (step.kind === 'compact') {
				this.#applyCompaction(view, step.upTo);
			} else {
				count += this.#applyBatch(view, step.batch, skipUpTo);
			}
		}
		this.#applyCompaction(view, skipUpTo);
		this.#putHardState(view);
		if (this.#hasStale) {
			this.#sweepIn(view, Math.min(Math.max(2 * count, SWEPT_WITH_APPEND_MIN), SWEPT_WITH_APPEND_MAX));
		}
	}

	#removeEntries(view: WriteView, first: Index, last: Index): void {
		for (let index = first; index <= last; index++) {
			view.remove(LOG_TREE.entries, entryKey(index));
		}
	}

	/** Stores the new start of the log. Entries before it are ignored from now on, and are swept later. */
	#putStart(view: WriteView): void {
		const { index, term } = this.#state.before;
		this.#hasStale = true;
		this.#putMeta(view, META.before, [index, term]);
	}

	#sweepIn(view: WriteView, recordsMax: number): void {
		const keys: Uint8Array[] = [];
		view.scan(LOG_TREE.entries, FIRST_KEY, entryKey((this.#state.before.index + 1) as Index), (key) => {
			keys.push(key.slice());
			return keys.length < recordsMax;
		});
		for (const key of keys) {
			view.remove(LOG_TREE.entries, key);
		}
		this.#hasStale = keys.length === recordsMax;
	}

	/** Stores the hard state together with the last index, so that recovery can detect entries missing from the end of the log. */
	#putHardState(view: WriteView): void {
		const { term, vote, commit } = this.#state.hardState;
		this.#putMeta(view, META.hardState, [term, vote, commit, this.#state.last]);
	}

	#putMeta(view: WriteView, row: MetaRow, fields: readonly number[]): void {
		view.put(LOG_TREE.meta, metaKey(row), encodeMeta(row, fields, this.#checksum));
	}
}
