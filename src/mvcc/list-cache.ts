/**
 * Stretches of the keyspace as lists answer them, kept in memory: whoever lists them again gets the same bytes. A stretch is learned when a list has read
 * it, and is changed by what history says was written since. Nothing of it is stored: each lane has its own.
 */
import { compareBytes, copyBytes } from '../base/bytes.ts';
import type { ReadView } from '../base/engine.ts';
import { partitionPoint } from '../base/partition-point.ts';
import { takeChanges } from './changes-since.ts';
import { isUntouched } from './compaction.ts';
import { isTombstoneAt, verifyRecord } from './history.ts';
import { changeList, type KeyChange, type KeyValueList } from './key-value-list.ts';
import type { StoreState } from './store-state.ts';
import { keyPlace } from './stored-key-value.ts';

/** lo <= key < hi. */
export interface LearnedStretch {
	readonly lo: Uint8Array;
	readonly hi: Uint8Array;
	readonly list: KeyValueList;
	/** It has been the same since this revision. */
	readonly since: number;
}

interface Stretch {
	readonly lo: Uint8Array;
	readonly hi: Uint8Array;
	list: KeyValueList;
	/** They wait until somebody asks for it. */
	changes: KeyChange[];
	since: number;
	bytes: number;
	/** In which round it was asked for last. */
	round: number;
}

export interface KnownStretch {
	/** null: it has to be read. */
	readonly list: KeyValueList | null;
	/** What is said holds up to here; null: for all keys that follow. */
	readonly hi: Uint8Array | null;
}

export interface ApproachOptions {
	readonly revision: number;
	/** In the measure of range-reading.ts. */
	readonly costMax: number;
	/** So much has the caller read already, or would be spared: to catch up with the store may cost as much. */
	readonly patience: number;
}

/** Beside its key-values. */
const STRETCH_BYTES = 256;
const CHANGE_BYTES = 128;
/** One that takes more of the cache is not learned: it is a large value. */
const STRETCHES_MIN = 32;
const COST_CHANGE = 3;
/** What is asked for no more goes after so many times the cache's size would have been learned, had there been room. */
const ROUND_FACTOR = 16;

export class ListCache {
	readonly #bytesMax: number;
	/** The stretches are what lives at this revision. */
	#revision = 0;
	/** In order, none over another. */
	#stretches: Stretch[] = [];
	#keys = 0;
	#bytes = 0;
	#round = 0;
	#refusedBytes = 0;
	#isUsed = false;

	constructor(bytesMax: number) {
		this.#bytesMax = bytesMax;
	}

	get bytes(): number {
		return this.#bytes;
	}

	/** Whether it can say what it knows of a revision. */
	isReadyFor(revision: number): boolean {
		return this.#stretches.length > 0 && revision <= this.#revision;
	}

	/** About so many keys it has of lo <= key < hi, in stretches that end there. */
	keysIn(lo: Uint8Array, hi: Uint8Array | null): number {
		const stretches = (hi === null ? this.#stretches.length : this.#firstBehind(hi)) - this.#firstBehind(lo);
		return stretches > 0 ? Math.floor((this.#keys * stretches) / this.#stretches.length) : 0;
	}

	/** Comes to the revision of a read, or nearer. What it cost; 0: it is there, or it is not worth it yet. */
	approach(view: ReadView, state: StoreState, { revision, costMax, patience }: ApproachOptions): number {
		const behind = revision - this.#revision;
		if (this.#stretches.length === 0 || behind > this.#keys || (behind > 0 && !isUntouched(state, this.#revision + 1))) {
			this.forget();
			this.#revision = revision;
			return 0;
		}
		if (behind <= 0 || COST_CHANGE * behind > patience) {
			return 0;
		}
		const task = { since: this.#revision, upTo: revision, costEach: COST_CHANGE, costMax };
		const come = takeChanges(view, task, (main, sub, record) => this.#change(main, sub, record));
		this.#revision = come.revision;
		return Math.max(1, come.cost);
	}

	/** Only where it is ready for the revision. */
	look(key: Uint8Array, revision: number): KnownStretch {
		this.#isUsed = true;
		const stretch = this.#stretches[this.#firstBehind(key)];
		if (stretch === undefined) {
			return { list: null, hi: null };
		}
		if (compareBytes(key, stretch.lo) < 0) {
			return { list: null, hi: stretch.lo };
		}
		if (stretch.since > revision) {
			return { list: null, hi: stretch.hi };
		}
		stretch.round = this.#round;
		this.#settle(stretch);
		return { list: stretch.list, hi: stretch.hi };
	}

	/**
	 * What was read at a revision, unless there is no room for it. If the cache is further on by now, it takes only what had not changed in that revision or
	 * later: that is so still.
	 */
	learn({ lo, hi, list, since }: LearnedStretch, revision: number): void {
		const at = this.#firstBehind(lo);
		const next = this.#stretches[at];
		const isOver = next !== undefined && compareBytes(next.lo, hi) < 0;
		const isOfThen = revision === this.#revision || (revision < this.#revision && since < revision);
		const bytes = bytesOf({ lo, hi, list });
		if (isOver || !isOfThen || bytes > this.#bytesMax / STRETCHES_MIN || !this.#hasRoomFor(bytes)) {
			return;
		}
		this.#stretches.splice(this.#firstBehind(lo), 0, { lo: copyBytes(lo), hi: copyBytes(hi), list, changes: [], since, bytes, round: this.#round });
		this.#bytes += bytes;
		this.#keys += list.ends.length;
	}

	/** Forgets all if nobody has asked for anything since the last call. */
	age(): void {
		if (!this.#isUsed) {
			this.forget();
		}
		this.#isUsed = false;
	}

	forget(): void {
		this.#stretches = [];
		this.#keys = 0;
		this.#bytes = 0;
		this.#refusedBytes = 0;
	}

	#change(main: number, sub: number, record: Uint8Array): void {
		const kvAt = verifyRecord(main, sub, record, 0, record.length);
		const { lo, hi } = keyPlace(record, kvAt);
		const key = record.subarray(lo, hi);
		const at = this.#firstBehind(key);
		const stretch = this.#stretches[at];
		if (stretch === undefined || compareBytes(key, stretch.lo) < 0) {
			return;
		}
		const body = copyBytes(record.subarray(kvAt));
		const bytes = CHANGE_BYTES + body.length;
		stretch.changes.push({ key: body.subarray(lo - kvAt, hi - kvAt), kv: isTombstoneAt(record, 0) ? null : body });
		stretch.since = main;
		stretch.bytes += bytes;
		this.#bytes += bytes;
		if (stretch.changes.length > stretch.list.ends.length || this.#bytes > this.#bytesMax) {
			this.#remove(at);
		}
	}

	#settle(stretch: Stretch): void {
		if (stretch.changes.length > 0) {
			this.#keys -= stretch.list.ends.length;
			stretch.list = changeList(stretch.list, stretch.changes);
			stretch.changes = [];
			this.#keys += stretch.list.ends.length;
			this.#bytes -= stretch.bytes;
			stretch.bytes = bytesOf(stretch);
			this.#bytes += stretch.bytes;
		}
	}

	#remove(at: number): void {
		for (const stretch of this.#stretches.splice(at, 1)) {
			this.#bytes -= stretch.bytes;
			this.#keys -= stretch.list.ends.length;
		}
	}

	#hasRoomFor(bytes: number): boolean {
		if (this.#bytes + bytes <= this.#bytesMax) {
			return true;
		}
		this.#refusedBytes += bytes;
		if (this.#refusedBytes > ROUND_FACTOR * this.#bytesMax) {
			this.#refusedBytes = 0;
			for (let at = this.#stretches.length - 1; at >= 0; at--) {
				if ((this.#stretches[at] as Stretch).round < this.#round) {
					this.#remove(at);
				}
			}
			this.#round++;
		}
		return this.#bytes + bytes <= this.#bytesMax;
	}

	/** Where the first stretch is that ends behind the key. */
	#firstBehind(key: Uint8Array): number {
		return partitionPoint(0, this.#stretches.length, (at) => compareBytes((this.#stretches[at] as Stretch).hi, key) <= 0);
	}
}

function bytesOf({ lo, hi, list }: Pick<LearnedStretch, 'lo' | 'hi' | 'list'>): number {
	return STRETCH_BYTES + lo.length + hi.length + list.framed.length + list.ends.byteLength;
}
