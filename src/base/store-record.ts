/**
 * The layout that the store's records share: crc u32 | content. The CRC-32 also covers the key, so that a record under the wrong key is detected as
 * corrupt. Only history records have their own layout. A corrupt or missing record means that local data was lost, so the member must stop.
 */

import { assert } from './assert.ts';
import { ByteArena } from './byte-arena.ts';
import { copyBytes } from './bytes.ts';
import { crc32 } from './crc32.ts';
import type { ReadView, Tree, WriteView } from './engine.ts';
import { FatalError, REBUILD } from './exit-codes.ts';
import { decodeJson } from './json.ts';
import { STORE_TREE_NAMES } from './store-trees.ts';
import { readUint32, writeUint32 } from './uint48.ts';

export const CRC_BYTES = 4;

const KEY_BYTES_SHOWN = 64;

const arena = new ByteArena(2 ** 16);

/** Returns zeroed memory for a record that is about to be stored. The engine copies it, so it must not be kept. */
export function newRecord(bytes: number): Uint8Array {
	return arena.take(bytes);
}

export function isIntact(key: Uint8Array, record: Uint8Array): boolean {
	return record.length >= CRC_BYTES && readUint32(record, 0) === crc32(record, crc32(key), CRC_BYTES);
}

/** Returns the record. Throws FatalError store_damaged if it is too short or its checksum does not match. */
export function checkRecord(tree: Tree, key: Uint8Array, record: Uint8Array, bytesMin = CRC_BYTES): Uint8Array {
	if (record.length < bytesMin || !isIntact(key, record)) {
		throw damagedRecord(STORE_TREE_NAMES[tree] as string, key);
	}
	return record;
}

/** Returns the verified record, including its checksum, or null if it does not exist. */
export function getRecord(view: ReadView, tree: Tree, key: Uint8Array, bytesMin = CRC_BYTES): Uint8Array | null {
	const record = view.get(tree, key);
	return record === null ? null : checkRecord(tree, key, record, bytesMin);
}

/** Writes the checksum into the first CRC_BYTES of `record`, and stores the record. */
export function putRecord(view: WriteView, tree: Tree, key: Uint8Array, record: Uint8Array): void {
	assert(record.length >= CRC_BYTES, 'record is too short for its checksum');
	writeUint32(record, 0, crc32(record, crc32(key), CRC_BYTES));
	view.put(tree, key, record);
}

/** Returns a copy of the verified content, or null if the record does not exist. */
export function getContent(view: ReadView, tree: Tree, key: Uint8Array): Uint8Array | null {
	const record = getRecord(view, tree, key);
	return record === null ? null : copyBytes(record.subarray(CRC_BYTES));
}

export function putContent(view: WriteView, tree: Tree, key: Uint8Array, content: Uint8Array): void {
	const record = newRecord(CRC_BYTES + content.length);
	record.set(content, CRC_BYTES);
	putRecord(view, tree, key, record);
}

/** Returns null if the record does not exist. Content with a valid checksum is trusted to have the type. */
export function getJson<T>(view: ReadView, tree: Tree, key: Uint8Array): T | null {
	const record = getRecord(view, tree, key);
	return record === null ? null : decodeJson<T>(record.subarray(CRC_BYTES));
}

/** Verifies and decodes all records whose keys start with the byte `prefix`. The bytes are valid only during the call of `decode`. */
export function listRecords<T>(view: ReadView, tree: Tree, prefix: number, decode: (record: Uint8Array, key: Uint8Array) => T): T[] {
	const records: T[] = [];
	view.scan(tree, Uint8Array.of(prefix), Uint8Array.of(prefix + 1), (key, record) => {
		records.push(decode(checkRecord(tree, key, record), key));
		return true;
	});
	return records;
}

export function damagedRecord(tree: string, key: Uint8Array): FatalError {
	return new FatalError('store_damaged', `store: tree ${tree}, key ${keyToHex(key)}: record checksum mismatch; ${REBUILD}`);
}

/** Returns the error for a dangling reference. `why` completes the sentence "record is missing, although ...". */
export function missingRecord(tree: string, key: Uint8Array, why: string): FatalError {
	return new FatalError('store_damaged', `store: tree ${tree}, key ${keyToHex(key)}: record is missing, although ${why}; ${REBUILD}`);
}

function keyToHex(key: Uint8Array): string {
	const hex = Buffer.from(key.subarray(0, KEY_BYTES_SHOWN)).toString('hex');
	return key.length > KEY_BYTES_SHOWN ? `${hex}... (${key.length} bytes)` : hex;
}
