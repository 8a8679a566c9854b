/** Verifies the checksum of any store record without interpreting its contents. Used by store/check.ts and store/integrity-scan.ts. */
import { crc32 } from '../../base/crc32.ts';
import { STORE_TREE_NAMES, TREE } from '../../base/store-trees.ts';
import { readUint32 } from '../../base/uint48.ts';
import { damagedRecord } from './damage.ts';
import { readRevisionKey, verifyRecord } from './history.ts';

const CRC_BYTES = 4;
const REVISION_BYTES = 12;

/** Throws FatalError store_damaged on a mismatch. Every record starts with a CRC of its key and contents. History records have two CRCs. */
export function checkStoreRecord(tree: string, key: Uint8Array, bytes: Uint8Array): void {
	if (tree === STORE_TREE_NAMES[TREE.history]) {
		if (key.length !== REVISION_BYTES) {
			throw damagedRecord(tree, key);
		}
		const { main, sub } = readRevisionKey(key);
		verifyRecord(main, sub, bytes, 0, bytes.length);
		return;
	}
	if (bytes.length < CRC_BYTES || readUint32(bytes, 0) !== crc32(bytes, crc32(key), CRC_BYTES)) {
		throw damagedRecord(tree, key);
	}
}
