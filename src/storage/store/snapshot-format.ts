/**
 * The snapshot file format: all records of all trees, with the tree names and the applied index and term. It is independent of LMDB.
 *
 *   header   'QSNP', format, header bytes (u32 each), applied index, term (u64 each), number of trees (u32),
 *            then each name (u8 length, bytes), then the CRC-32 of all that
 *   chunks   bytes (u32), CRC-32 of the payload (u32), payload: records, each tree (u8), key bytes (u16), value bytes (u32), key, value
 *   trailer  0 (u32), number of records (u64), CRC-32 over all payloads (u32), CRC-32 of these (u32); nothing after it
 *
 * All integers are little endian. This file only encodes and decodes; snapshot-writer.ts writes snapshots and snapshot-install.ts reads them.
 */

import { assert } from '../../base/assert.ts';
import type { Index, Term } from '../../base/brand.ts';
import type { Tree } from '../../base/engine.ts';
import type { AppliedPoint } from '../../protocol/interfaces/store-environment.ts';
import { crc32 } from '../fs/crc32.ts';

export interface SnapshotHeader {
	readonly point: AppliedPoint;
	readonly trees: readonly string[];
}

export interface SnapshotTrailer {
	readonly records: number;
	readonly payloadsCrc: number;
}

const MAGIC = 0x504e5351; // 'QSNP'
const FORMAT = 1;
const HEADER_FIXED_BYTES = 32;
export const HEADER_BYTES_MAX = 4_096;
export const CHUNK_HEAD_BYTES = 8;
export const TRAILER_BYTES = 20;
const RECORD_HEAD_BYTES = 7;
/** A chunk is closed once it reaches this size. */
export const CHUNK_BYTES = 2 ** 20;
/** Hard limit on the size of a chunk. A chunk can hold one large record, but an untrusted file cannot exhaust memory. */
export const CHUNK_BYTES_MAX = 128 * 2 ** 20;

export function encodeHeader(header: SnapshotHeader): Buffer {
	const names = header.trees.map((name) => Buffer.from(name));
	const size = HEADER_FIXED_BYTES + names.reduce((sum, name) => sum + 1 + name.length, 0) + 4;
	assert(size <= HEADER_BYTES_MAX, () => `snapshot header of ${size} bytes is too large`);
	const bytes = Buffer.alloc(size);
	bytes.writeUInt32LE(MAGIC, 0);
	bytes.writeUInt32LE(FORMAT, 4);
	bytes.writeUInt32LE(size, 8);
	bytes.writeBigUInt64LE(BigInt(header.point.index), 12);
	bytes.writeBigUInt64LE(BigInt(header.point.term), 20);
	bytes.writeUInt32LE(names.length, 28);
	let at = HEADER_FIXED_BYTES;
	for (const name of names) {
		at = bytes.writeUInt8(name.length, at);
		at += name.copy(bytes, at);
	}
	bytes.writeUInt32LE(crc32(bytes.subarray(0, at)), at);
	return bytes;
}

/** Returns the header at the start of `bytes` with its length, or null if it is truncated or invalid. */
export function decodeHeader(bytes: Buffer): (SnapshotHeader & { readonly bytes: number }) | null {
	if (bytes.length < HEADER_FIXED_BYTES || bytes.readUInt32LE(0) !== MAGIC || bytes.readUInt32LE(4) !== FORMAT) {
		return null;
	}
	const size = bytes.readUInt32LE(8);
	if (size < HEADER_FIXED_BYTES + 4 || size > bytes.length || bytes.readUInt32LE(size - 4) !== crc32(bytes.subarray(0, size - 4))) {
		return null;
	}
	const trees: string[] = [];
	let at = HEADER_FIXED_BYTES;
	for (let left = bytes.readUInt32LE(28); left > 0; left--) {
		const end = at + 1 + bytes.readUInt8(at);
		assert(end <= size - 4, 'tree names overrun a snapshot header with a valid checksum');
		trees.push(bytes.toString('utf8', at + 1, end));
		at = end;
	}
	// The checksum matched, so the index and term need no further validation.
	const point = { index: Number(bytes.readBigUInt64LE(12)) as Index, term: Number(bytes.readBigUInt64LE(20)) as Term };
	return { point, trees, bytes: size };
}

export function recordBytes(key: Uint8Array, value: Uint8Array): number {
	return RECORD_HEAD_BYTES + key.length + value.length;
}

/** Writes one record at offset `at` and returns the end offset. The chunk must have enough space. */
export function writeRecord(chunk: Buffer, at: number, tree: Tree, key: Uint8Array, value: Uint8Array): number {
	chunk.writeUInt8(tree, at);
	chunk.writeUInt16LE(key.length, at + 1);
	chunk.writeUInt32LE(value.length, at + 3);
	chunk.set(key, at + RECORD_HEAD_BYTES);
	chunk.set(value, at + RECORD_HEAD_BYTES + key.length);
	return at + recordBytes(key, value);
}

/** Calls `visit` for each record of a payload. Returns false if the payload ends in the middle of a record. */
export function readRecords(payload: Buffer, visit: (tree: Tree, key: Uint8Array, value: Uint8Array) => void): boolean {
	let at = 0;
	while (at + RECORD_HEAD_BYTES <= payload.length) {
		const keyAt = at + RECORD_HEAD_BYTES;
		const valueAt = keyAt + payload.readUInt16LE(at + 1);
		const end = valueAt + payload.readUInt32LE(at + 3);
		if (end > payload.length) {
			return false;
		}
		visit(payload.readUInt8(at), payload.subarray(keyAt, valueAt), payload.subarray(valueAt, end));
		at = end;
	}
	return at === payload.length;
}

export function encodeChunkHead(payload: Buffer): Buffer {
	assert(payload.length > 0 && payload.length <= CHUNK_BYTES_MAX, () => `invalid snapshot chunk size ${payload.length}`);
	const head = Buffer.alloc(CHUNK_HEAD_BYTES);
	head.writeUInt32LE(payload.length, 0);
	head.writeUInt32LE(crc32(payload), 4);
	return head;
}

export function encodeTrailer(trailer: SnapshotTrailer): Buffer {
	const bytes = Buffer.alloc(TRAILER_BYTES);
	bytes.writeBigUInt64LE(BigInt(trailer.records), 4);
	bytes.writeUInt32LE(trailer.payloadsCrc, 12);
	bytes.writeUInt32LE(crc32(bytes.subarray(0, 16)), 16);
	return bytes;
}
