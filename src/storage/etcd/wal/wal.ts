/**
 * Replays etcd's WAL files, oldest first, to obtain the member and cluster IDs, the hard state, the snapshot records and the entries. As in any Raft
 * log, an entry replaces all earlier entries with the same or a higher index.
 *
 *   metadata   NodeID = 1, ClusterID = 2
 *   state      term = 1, vote = 2, commit = 3
 *   snapshot   index = 1, term = 2
 *   entry      type = 1 (0 normal, 1 membership change), term = 2, index = 3, data = 4
 */
import { idToHex } from '../../../base/bytes.ts';
import { bytesOf, numberOf, type ProtoField, readProtoFields, unsignedOf } from '../../../protocol/etcdpb/proto-reader.ts';
import { damagedWal, readWalFile, WAL_RECORD, type WalFile } from './wal-records.ts';

export const ETCD_ENTRY = { normal: 0, members: 1 } as const;

export interface EtcdEntry {
	readonly type: number;
	readonly term: number;
	readonly index: number;
	readonly data: Uint8Array;
}

export interface EtcdPoint {
	readonly index: number;
	readonly term: number;
}

export interface EtcdHardState {
	readonly term: number;
	/** Member ID in hex, or "0" for no vote. */
	readonly vote: string;
	readonly commit: number;
}

export class EtcdWal {
	/** In hex. Empty until the first metadata record. */
	memberId = '';
	clusterId = '';
	hardState: EtcdHardState = { term: 0, vote: '0', commit: 0 };
	/** The last entry, whether or not it was kept. */
	last: EtcdPoint = { index: 0, term: 0 };
	/** Oldest first. */
	readonly snapshots: EtcdPoint[] = [];
	/** The entries that passed the filter, in order. */
	readonly entries: EtcdEntry[] = [];
	/** The first index of each term. */
	readonly #terms: EtcdPoint[] = [];
	/** Index of the first entry found. */
	#first = 0;
	#hasEntries = false;
	/** The last snapshot record, if not yet installed. It is installed when a hard state commits it or an entry directly follows it. */
	#pending: EtcdPoint | null = null;
	#checksum: number | null = null;
	readonly #keeps: (entry: EtcdEntry) => boolean;

	/** `keeps` selects the entries to retain. For all other entries, only the index and term are tracked. */
	constructor(keeps: (entry: EtcdEntry) => boolean) {
		this.#keeps = keeps;
	}

	add(file: WalFile): void {
		this.#checksum = readWalFile(file, this.#checksum, ({ type, data }) => this.#applyRecord(type, data, file.name));
	}

	/** Returns null if the index is outside the log. */
	termAt(index: number): number | null {
		return index < this.#first || index > this.last.index || this.#first === 0
			? null
			: (this.#terms.findLast((run) => run.index <= index)?.term ?? null);
	}

	/** True if all entries after `index` are present. */
	reachesBackTo(index: number): boolean {
		return this.last.index <= index || (this.#first > 0 && this.#first <= index + 1);
	}

	#applyRecord(type: number, data: Uint8Array, name: string): void {
		const fields = readProtoFields(data);
		if (fields === null && type !== WAL_RECORD.crc) {
			throw damagedWal(name, `cannot decode a record of type ${type}`);
		}
		const numbers = fields ?? [];
		switch (type) {
			case WAL_RECORD.metadata:
				this.memberId = idToHex(unsignedOf(numbers, 1));
				this.clusterId = idToHex(unsignedOf(numbers, 2));
				break;
			case WAL_RECORD.state:
				this.hardState = { term: numberOf(numbers, 1), vote: idToHex(unsignedOf(numbers, 2)), commit: numberOf(numbers, 3) };
				this.#installCommitted();
				break;
			case WAL_RECORD.snapshot:
				this.#noteSnapshot({ index: numberOf(numbers, 1), term: numberOf(numbers, 2) });
				break;
			case WAL_RECORD.entry:
				this.#append(toEntry(numbers), name);
				break;
			case WAL_RECORD.crc:
				break;
			default:
				throw damagedWal(name, `unknown record type ${type} (not written by etcd 3.7 or earlier)`);
		}
	}

	/** etcd writes a snapshot record before the hard state that commits it. If it crashes between the two writes, it ignores the snapshot. */
	#noteSnapshot(point: EtcdPoint): void {
		if (point.index > 0) {
			this.snapshots.push(point);
			this.#pending = point;
			this.#installCommitted();
		}
	}

	#installCommitted(): void {
		if (this.#pending !== null && this.#pending.index <= this.hardState.commit) {
			this.#install(this.#pending);
		}
	}

	/** A snapshot from the leader replaces the log if the log ends before the snapshot's index, or has a different term at that index. */
	#install(point: EtcdPoint): void {
		this.#pending = null;
		if (point.index > this.last.index || (this.termAt(point.index) ?? point.term) !== point.term) {
			this.#first = point.index;
			this.#terms.length = 0;
			this.#terms.push(point);
			this.entries.length = 0;
			this.last = point;
		}
	}

	#append(entry: EtcdEntry, name: string): void {
		const { index, term } = entry;
		if (this.#pending !== null && index === this.#pending.index + 1) {
			this.#install(this.#pending);
		}
		const isGap = index > this.last.index + 1;
		if (isGap && this.#hasEntries) {
			throw damagedWal(name, `gap between entries ${this.last.index} and ${index}`);
		}
		// A gap before the first entry is allowed, because older WAL files may have been purged.
		this.#first = isGap || this.#first === 0 ? index : Math.min(this.#first, index);
		this.#hasEntries = true;
		while ((this.#terms.at(-1)?.index ?? -1) >= index) {
			this.#terms.pop();
		}
		if (this.#terms.at(-1)?.term !== term) {
			this.#terms.push({ index, term });
		}
		while ((this.entries.at(-1)?.index ?? -1) >= index) {
			this.entries.pop();
		}
		this.last = { index, term };
		if (this.#keeps(entry)) {
			// Copy the data, so that one entry does not keep the whole file in memory.
			this.entries.push({ ...entry, data: Uint8Array.prototype.slice.call(entry.data) });
		}
	}
}

function toEntry(fields: readonly ProtoField[]): EtcdEntry {
	return { type: numberOf(fields, 1), term: numberOf(fields, 2), index: numberOf(fields, 3), data: bytesOf(fields, 4) };
}
