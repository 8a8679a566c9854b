/**
 * Stores the compression dictionaries in the `meta` tree. A dictionary exists exactly as long as a history record uses it. Its ID is derived from its
 * content, so a cached dictionary is valid in every store.
 *
 *   'dict/' | ID u48 | 'c'  ->  crc u32 | content
 *   'dict/' | ID u48 | 'n'  ->  crc u32 | number of history records u48
 */
import { copyBytes, EMPTY_BYTES } from '../../../base/bytes.ts';
import { crc32 } from '../../../base/crc32.ts';
import { crc32c } from '../../../base/crc32c.ts';
import { peek, type ReadView, type WriteView } from '../../../base/engine.ts';
import { CRC_BYTES, checkRecord, missingRecord, putContent, putRecord } from '../../../base/store-record.ts';
import { TREE } from '../../../base/store-trees.ts';
import { readUint48, writeUint48 } from '../../../base/uint48.ts';

export interface Dictionary {
	readonly id: number;
	readonly content: Uint8Array;
}

/** Stands for compression without a dictionary. It is never stored. */
export const NO_DICTIONARY: Dictionary = { id: 0, content: EMPTY_BYTES };

const ID_AT = 5;
const PART_AT = 11;
const CONTENT = 0x63;
const COUNT = 0x6e;
const REASON = 'a compressed value uses this dictionary';

/** Both buffers are reused, because the storage engine does not retain keys or values. */
const key = new Uint8Array(PART_AT + 1);
key.set(new TextEncoder().encode('dict/'));
const countRecord = new Uint8Array(CRC_BYTES + 6);

export function makeDictionary(content: Uint8Array): Dictionary {
	return { id: crc32(content) * 2 ** 16 + ((crc32c(content) & 0xffff) | 1), content };
}

export function readDictionary(view: ReadView, id: number): Uint8Array {
	const content = id === NO_DICTIONARY.id ? EMPTY_BYTES : readPart(view, id, CONTENT);
	if (content === null) {
		throw missingRecord('meta', keyOf(id, CONTENT), REASON);
	}
	return copyBytes(content);
}

/** Counts one more record that uses the dictionary, and stores the dictionary if that record is the first. */
export function retainDictionary(view: WriteView, { id, content }: Dictionary): void {
	if (id === NO_DICTIONARY.id) {
		return;
	}
	const count = readCount(view, id);
	if (count === 0) {
		putContent(view, TREE.meta, keyOf(id, CONTENT), content);
	}
	writeCount(view, id, count + 1);
}

/** Counts one record less, and deletes the dictionary with its last record. */
export function releaseDictionary(view: WriteView, id: number): void {
	if (id === NO_DICTIONARY.id) {
		return;
	}
	const count = readCount(view, id);
	if (count === 0) {
		throw missingRecord('meta', keyOf(id, COUNT), REASON);
	}
	if (count > 1) {
		writeCount(view, id, count - 1);
	} else {
		view.remove(TREE.meta, keyOf(id, COUNT));
		view.remove(TREE.meta, keyOf(id, CONTENT));
	}
}

function readCount(view: ReadView, id: number): number {
	const bytes = readPart(view, id, COUNT);
	return bytes === null ? 0 : readUint48(bytes, 0);
}

function writeCount(view: WriteView, id: number, count: number): void {
	writeUint48(countRecord, CRC_BYTES, count);
	putRecord(view, TREE.meta, keyOf(id, COUNT), countRecord);
}

/** The result is valid until the next read. */
function readPart(view: ReadView, id: number, part: number): Uint8Array | null {
	const record = peek(view, TREE.meta, keyOf(id, part));
	return record === null ? null : checkRecord(TREE.meta, key, record).subarray(CRC_BYTES);
}

function keyOf(id: number, part: number): Uint8Array {
	writeUint48(key, ID_AT, id);
	key[PART_AT] = part;
	return key;
}
