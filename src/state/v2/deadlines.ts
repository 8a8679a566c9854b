/**
 * Orders the v2 nodes that have a TTL by deadline (expiration time). Ties are broken by the v2 index of the write that set the deadline.
 *
 *   deadline ms u48 | index u48  ->  crc u32 | path
 *
 * nodes.ts drops a node's deadline when it removes the node. tree.ts updates the deadline when it writes the node.
 */
import { assert } from '../../base/assert.ts';
import { concatBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import type { ReadView, WriteView } from '../../base/engine.ts';
import { CRC_BYTES, checkRecord, putContent } from '../../base/store-record.ts';
import { TREE } from '../../base/store-trees.ts';
import { readUint48, uint48Bytes } from '../../base/uint48.ts';
import type { NodeRecord } from './record.ts';

export interface Deadline {
	/** Unix time in milliseconds. */
	readonly at: number;
	readonly path: Uint8Array;
}

export function addDeadline(view: WriteView, node: NodeRecord, path: Uint8Array): void {
	if (node.expiration !== 0) {
		putContent(view, TREE.v2_deadlines, keyOf(node), path);
	}
}

export function dropDeadline(view: WriteView, node: NodeRecord): void {
	if (node.expiration !== 0) {
		assert(view.remove(TREE.v2_deadlines, keyOf(node)), () => `missing deadline ${node.expiration} for index ${node.expirationIndex}`);
	}
}

/** Returns the lowest index >= `from` that is not yet in use for this expiration time. */
export function freeDeadlineIndex(view: ReadView, expiration: number, from: number): number {
	let index = from;
	while (view.get(TREE.v2_deadlines, keyOf({ expiration, expirationIndex: index })) !== null) {
		index++;
	}
	return index;
}

/** Returns the node that expires first, or null if no node has a TTL. */
export function firstDeadline(view: ReadView): Deadline | null {
	let first: Deadline | null = null;
	view.scan(TREE.v2_deadlines, EMPTY_BYTES, null, (key, bytes) => {
		checkRecord(TREE.v2_deadlines, key, bytes);
		first = { at: readUint48(key, 0), path: Uint8Array.prototype.slice.call(bytes, CRC_BYTES) };
		return false;
	});
	return first;
}

function keyOf(node: Pick<NodeRecord, 'expiration' | 'expirationIndex'>): Uint8Array {
	return concatBytes([uint48Bytes(node.expiration), uint48Bytes(node.expirationIndex)]);
}
