/**
 * Expires v2 nodes. The leader's SYNC command carries a cutoff time, so every member removes the same nodes in the same order. Each removal gets its
 * own v2 index and event. actors/store/v2-expiry.ts decides when to propose the command.
 *
 *   body: version u8 (1) | cutoff ms u48          result: u8, 1 if the command stopped after V2_EXPIRIES_MAX nodes
 */
import { assert } from '../../base/assert.ts';
import { prependByte } from '../../base/bytes.ts';
import type { WriteView } from '../../base/engine.ts';
import { V2_EXPIRIES_MAX } from '../../base/limits.ts';
import { readUint48, uint48Bytes } from '../../base/uint48.ts';
import { firstDeadline } from './deadlines.ts';
import { nodeInfoOf } from './event.ts';
import { addEvent } from './event-history.ts';
import { readState, removeChild, walk, writeState } from './nodes.ts';
import { splitPath } from './path.ts';
import { countExpiries } from './stats.ts';

const VERSION = 1;
const BYTES = 7;

/** `cutoff` is Unix time in milliseconds. */
export function encodeV2Sync(cutoff: number): Uint8Array {
	return prependByte(VERSION, uint48Bytes(cutoff));
}

/** Runs in the store's transaction. Returns null if the body is malformed or has an unknown format version. */
export function executeV2Sync(view: WriteView, body: Uint8Array): Uint8Array | null {
	if (body.length !== BYTES || body[0] !== VERSION) {
		return null;
	}
	const cutoff = readUint48(body, 1);
	let expired = 0;
	while (expired < V2_EXPIRIES_MAX && expireFirst(view, cutoff)) {
		expired++;
	}
	countExpiries(view, expired);
	return Uint8Array.of(expired === V2_EXPIRIES_MAX ? 1 : 0);
}

/** True if executeV2Sync stopped at its limit, in which case expired nodes may remain. */
export function hasMoreExpired(result: Uint8Array): boolean {
	return result[0] === 1;
}

/** An expired directory is removed recursively in one event, along with the deadlines of its descendants. */
function expireFirst(view: WriteView, cutoff: number): boolean {
	const first = firstDeadline(view);
	if (first === null || first.at > cutoff) {
		return false;
	}
	const state = readState(view);
	const index = state.index + 1;
	const names = splitPath(first.path);
	const found = walk(view, names, state.index);
	const name = names.at(-1);
	assert(found.ok && name !== undefined && found.node.expiration === first.at, "deadline does not match any node's expiration");
	const prevNode = nodeInfoOf(first.path, found.node);
	removeChild(view, found.parent, name);
	writeState(view, { ...state, index });
	const node = { ...prevNode, value: null, modifiedIndex: index, expiration: 0 };
	addEvent(view, { ok: true, action: 'expire', index, node, prevNode, now: cutoff, refresh: false });
	return true;
}
