/**
 * Reads the records of one etcd WAL file. Stops at the end of the file or at a torn write. On corruption, throws an error that names the offset.
 *
 *   length u64 little endian (low 56 bits; if the top bit is set, bits 56-58 hold the padding length) | walpb.Record | zero padding
 *   walpb.Record   type = 1, crc = 2 (running CRC-32C over the data of all records so far), data = 3
 *
 * A length of 0 marks preallocated space. Each file starts with a crc record that holds the final checksum of the previous file.
 */
import { crc32c } from '../../../base/crc32c.ts';
import { FatalError } from '../../../base/exit-codes.ts';
import { bytesOf, numberOf, readProtoFields } from '../../../protocol/etcdpb/proto-reader.ts';

export const WAL_RECORD = { metadata: 1, entry: 2, state: 3, crc: 4, snapshot: 5 } as const;

export interface WalRecord {
	readonly type: number;
	/** A view of the file's bytes. */
	readonly data: Uint8Array;
}

export interface WalFile {
	/** For error messages. */
	readonly name: string;
	readonly bytes: Uint8Array;
	/** Only the newest file may end in a torn write, whose content was never acknowledged. */
	readonly isLast: boolean;
}

const LENGTH_BYTES = 8;
const SECTOR_BYTES = 512;
const TYPE = 1;
const CRC = 2;
const DATA = 3;

/** Visits each record and returns the running checksum. `previousChecksum` is the final checksum of the previous file, or null if there is none. */
export function readWalFile({ name, bytes, isLast }: WalFile, previousChecksum: number | null, visit: (record: WalRecord) => void): number {
	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
	let chain = previousChecksum;
	let at = 0;
	while (at + LENGTH_BYTES <= bytes.length) {
		const high = view.getUint32(at + 4, true);
		const size = view.getUint32(at, true) + (high & 0xff_ff_ff) * 2 ** 32;
		if (size === 0 && high === 0) {
			break;
		}
		const begin = at + LENGTH_BYTES;
		const end = begin + size + ((high & 0x80_00_00_00) === 0 ? 0 : (high >>> 24) & 7);
		const isComplete = end <= bytes.length;
		const record = isComplete ? toRecord(bytes.subarray(begin, begin + size)) : null;
		const next: number = record === null ? 0 : record.type === WAL_RECORD.crc ? record.crc : crc32c(record.data, chain ?? 0);
		const isValid = record !== null && record.crc === next && (record.type !== WAL_RECORD.crc || chain === null || chain === next);
		if (!isValid) {
			if (isLast && (isComplete ? hasEmptySector(bytes, begin, end) : !endsWithPreallocation(bytes))) {
				break;
			}
			throw damagedWal(`${name}, byte ${at}`, 'record checksum mismatch');
		}
		chain = next;
		visit(record);
		at = end;
	}
	return chain ?? 0;
}

/** The error for corrupt etcd files, with a remedy. */
export function damagedWal(location: string, what: string): FatalError {
	const other = 'etcd cannot start with this data either: rebuild this member from the others, or load a snapshot with quorate import';
	return new FatalError('snapshot_unusable', `etcd's data is corrupt: ${location}: ${what}; ${other}`);
}

function toRecord(bytes: Uint8Array): (WalRecord & { readonly crc: number }) | null {
	const fields = readProtoFields(bytes);
	if (fields === null) {
		return null;
	}
	return { type: numberOf(fields, TYPE), crc: numberOf(fields, CRC), data: bytesOf(fields, DATA) };
}

/** Called for a record that runs past the end of the file. If the file ends in zeros, the record's length is corrupt; if not, the write was torn. */
function endsWithPreallocation(bytes: Uint8Array): boolean {
	return bytes.subarray(-LENGTH_BYTES).every((byte) => byte === 0);
}

/** Detects a torn write. Disks write whole sectors, so an all-zero sector inside a record is assumed never to have been written. */
function hasEmptySector(bytes: Uint8Array, begin: number, end: number): boolean {
	for (let at = begin; at < end;) {
		const next = Math.min(end, at - (at % SECTOR_BYTES) + SECTOR_BYTES);
		if (bytes.subarray(at, next).every((byte) => byte === 0)) {
			return true;
		}
		at = next;
	}
	return false;
}
