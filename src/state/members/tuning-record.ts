/**
 * Replicates and stores the election timeout that raft/tuning/tuner.ts chooses under --tuning=auto. The heartbeat interval is derived from this
 * timeout. The record is in the `meta` tree, so that it survives restarts and is included in snapshots.
 *
 *   record: crc u32 | milliseconds u32          command body: milliseconds u32
 */
import { assert } from '../../base/assert.ts';
import type { ReadView, WriteView } from '../../base/engine.ts';
import { CRC_BYTES, damagedRecord, getRecord, putContent } from '../../base/store-record.ts';
import { TREE } from '../../base/store-trees.ts';
import { readUint32, uint32Bytes } from '../../base/uint48.ts';

const KEY = new Uint8Array([0x74, 0x75, 0x6e, 0x69, 0x6e, 0x67]);
const BODY_BYTES = 4;
/** etcd's upper limit for --election-timeout. */
const ELECTION_MILLISECONDS_MAX = 50_000;

export function encodeTune(electionMilliseconds: number): Uint8Array {
	assert(isValidTimeout(electionMilliseconds), () => `invalid election timeout: ${electionMilliseconds} ms`);
	return uint32Bytes(electionMilliseconds);
}

/** Stores the election timeout. Returns false if the body is invalid. */
export function executeTune(view: WriteView, body: Uint8Array): boolean {
	if (body.length !== BODY_BYTES || !isValidTimeout(readUint32(body, 0))) {
		return false;
	}
	putContent(view, TREE.meta, KEY, body);
	return true;
}

/** Returns the election timeout in milliseconds, or null if it has never been tuned. */
export function tunedElection(view: ReadView): number | null {
	const record = getRecord(view, TREE.meta, KEY);
	if (record !== null && record.length !== CRC_BYTES + BODY_BYTES) {
		throw damagedRecord('meta', KEY);
	}
	return record === null ? null : readUint32(record, CRC_BYTES);
}

function isValidTimeout(milliseconds: number): boolean {
	return Number.isInteger(milliseconds) && milliseconds > 0 && milliseconds <= ELECTION_MILLISECONDS_MAX;
}
