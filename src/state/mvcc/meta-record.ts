/** Reads and writes records of the `meta` tree that have the common layout: a CRC-32 of the key and the content, followed by the content. */
import { copyBytes } from '../../base/bytes.ts';
import { crc32 } from '../../base/crc32.ts';
import type { ReadView, WriteView } from '../../base/engine.ts';
import { TREE } from '../../base/store-trees.ts';
import { writeUint32 } from '../../base/uint48.ts';
import { checkStoreRecord } from './check-record.ts';

const CRC_BYTES = 4;

/** Returns a copy of the content, or null if the record does not exist. */
export function readMetaRecord(view: ReadView, key: Uint8Array): Uint8Array | null {
	const bytes = view.get(TREE.meta, key);
	if (bytes === null) {
		return null;
	}
	checkStoreRecord('meta', key, bytes);
	return copyBytes(bytes.subarray(CRC_BYTES));
}

export function writeMetaRecord(view: WriteView, key: Uint8Array, content: Uint8Array): void {
	const bytes = new Uint8Array(CRC_BYTES + content.length);
	bytes.set(content, CRC_BYTES);
	writeUint32(bytes, 0, crc32(bytes, crc32(key), CRC_BYTES));
	view.put(TREE.meta, key, bytes);
}
