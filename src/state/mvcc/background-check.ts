/**
 * Scrubs a running store, a few records at a time, by verifying checksums and the references between records. Each key's newest version must be in
 * both the `latest` and `history` trees, and the predecessor of each uncompacted version must exist. store/integrity-scan.ts schedules the work and
 * checks the record counts.
 */
import { equalBytes } from '../../base/bytes.ts';
import type { ReadView } from '../../base/engine.ts';
import { damagedRecord, missingRecord } from '../../base/store-record.ts';
import { STORE_TREE_NAMES, TREE } from '../../base/store-trees.ts';
import { checkStoreRecord } from './check-record.ts';
import { getHistory, isTombstoneAt, keyOf, mustGetHistory, readBody, readHeader, readRevisionKey, revisionKey, verifyRecord } from './history.ts';
import { keyAfter } from './key-range.ts';
import type { LatestRecord } from './latest-record.ts';
import { LATEST, type LatestTree } from './latest-tree.ts';
import { readStoreState } from './store-state.ts';
import { decodeKeyValue } from './stored-key-value.ts';

export interface CheckedSlice {
	/** Index of the tree being read, in STORE_TREE_NAMES. */
	readonly tree: number;
	/** Number of records read from that tree so far. */
	readonly records: number;
}

export class BackgroundCheck {
	readonly #latest: LatestTree;
	#tree = 0;
	#from: Uint8Array = new Uint8Array(0);
	#records = 0;

	constructor(latest: LatestTree = LATEST) {
		this.#latest = latest;
	}

	/** Checks up to `recordsMax` records of one tree. `hasEnded` is true at the end of the tree. Throws FatalError store_damaged on corruption. */
	slice(view: ReadView, recordsMax: number): CheckedSlice & { readonly hasEnded: boolean } {
		const tree = this.#tree;
		const name = STORE_TREE_NAMES[tree] as string;
		const compacted = readStoreState(view).compactRevision;
		let next: Uint8Array | null = null;
		let read = 0;
		view.scan(tree, this.#from, null, (key, bytes) => {
			checkStoreRecord(name, key, bytes);
			if (tree === TREE.history) {
				this.#checkVersion(view, key, bytes, compacted);
			}
			read++;
			next = read === recordsMax ? keyAfter(key) : null;
			return next === null;
		});
		if (tree === TREE.latest) {
			this.#latest.scan(view, { lo: this.#from, hi: next, single: false }, (key, record) => {
				this.#checkKey(view, key, record);
				return true;
			});
		}
		this.#records += read;
		const records = this.#records;
		const hasEnded = next === null;
		if (next === null) {
			this.#tree++;
			this.#from = new Uint8Array(0);
			this.#records = 0;
		} else {
			this.#from = next;
		}
		return { tree, records, hasEnded };
	}

	get isDone(): boolean {
		return this.#tree === STORE_TREE_NAMES.length;
	}

	/** Verifies that the key points to a history record of that same key. */
	#checkKey(view: ReadView, key: Uint8Array, { main, sub, tombstone }: LatestRecord): void {
		const version = mustGetHistory(view, main, sub, 'it is the newest version of a key');
		verifyRecord(main, sub, version);
		const isRight = isTombstoneAt(version, 0) === tombstone && equalBytes(keyOf(version), key);
		if (!isRight) {
			throw damagedRecord('latest', key);
		}
	}

	#checkVersion(view: ReadView, revision: Uint8Array, bytes: Uint8Array, compacted: number): void {
		const { main, sub } = readRevisionKey(revision);
		const { previousMain, previousSub, previousIsTombstone } = readHeader(main, sub, bytes);
		// Decompressing also verifies the dictionary and the checksum that hashes rely on.
		const { key } = decodeKeyValue(readBody(view, main, sub, bytes));
		const newest = this.#latest.get(view, key);
		if (newest === null || newest.main < main || (newest.main === main && newest.sub < sub)) {
			throw missingRecord('latest', key, `the key has a version at revision ${main}`);
		}
		// Compaction drops a record only if it is a tombstone or was superseded at or below the compaction revision. Any other predecessor must exist.
		if (main > compacted && previousMain > 0 && !previousIsTombstone && getHistory(view, previousMain, previousSub) === null) {
			throw missingRecord('history', revisionKey(previousMain, previousSub), `the key's version at revision ${main} points to it`);
		}
	}
}
