/**
 * Stores the most recent v2 events, so that a watch can start at an earlier index. Each mutation and expiry adds its event in the same transaction.
 * TTL refreshes are stored too, because they increment the v2 index. Readers must not deliver refreshes to watchers.
 *
 *   v2 index u48  ->  crc u32 | action u8 | flags u8 | now ms u48 | path length u32 | path | node | previous node
 *   each node: modified u48 | created u48 | expiration ms u48 | value length u32 | value
 */
import { assert } from '../../base/assert.ts';
import type { ReadView, WriteView } from '../../base/engine.ts';
import { checkRecord, newRecord, putRecord } from '../../base/store-record.ts';
import { TREE } from '../../base/store-trees.ts';
import { readUint32, readUint48, uint48Bytes, writeUint32, writeUint48 } from '../../base/uint48.ts';
import type { NodeInfo, V2Action, V2Event } from './event.ts';
import { INDEX_AT_START, readState, writeState } from './nodes.ts';

/** Same as in etcd. */
export const EVENTS_KEPT = 1_000;

/** The positions in this list are stored on disk and must never be reused. */
const ACTIONS: readonly V2Action[] = ['get', 'create', 'set', 'update', 'delete', 'compareAndSwap', 'compareAndDelete', 'expire'];
const FLAG = { refresh: 1, directory: 2, value: 4, previous: 8, previousDirectory: 16, previousValue: 32 } as const;
const HEAD_BYTES = 16;
const NODE_BYTES = 22;

/** The event's index must directly follow that of the previous event, because the history has no gaps. */
export function addEvent(view: WriteView, event: V2Event): void {
	putRecord(view, TREE.v2_events, uint48Bytes(event.index), encode(event));
	if (event.index > EVENTS_KEPT) {
		view.remove(TREE.v2_events, uint48Bytes(event.index - EVENTS_KEPT));
	}
}

/** Removes the oldest events until they add up to `bytes`. The event at index `hi` and later ones stay. */
export function trimEvents(view: WriteView, { hi, bytes }: { readonly hi: number; readonly bytes: number }): void {
	const indexes: number[] = [];
	let left = bytes;
	view.scan(TREE.v2_events, new Uint8Array(0), uint48Bytes(hi), (key, record) => {
		indexes.push(readUint48(key, 0));
		left -= record.length;
		return left > 0;
	});
	for (const index of indexes) {
		view.remove(TREE.v2_events, uint48Bytes(index));
	}
}

/** Returns up to `max` events in index order, starting at or after `from`. */
export function readEvents(view: ReadView, from: number, max: number): V2Event[] {
	assert(max > 0, () => `event limit must be positive, got ${max}`);
	const events: V2Event[] = [];
	view.scan(TREE.v2_events, uint48Bytes(from), null, (key, bytes) => {
		events.push(decode(key, bytes));
		return events.length < max;
	});
	return events;
}

/**
 * Returns the oldest index at which a watch can start. Returns 0 if there are no events, in which case any index is valid. The result can be lower
 * than the index of the first stored event, because etcd uses the first few indexes for internal events that clients never see.
 */
export function oldestEventIndex(view: ReadView): number {
	let [oldest, newest] = [0, 0];
	view.scan(TREE.v2_events, new Uint8Array(0), null, (key) => {
		oldest = readUint48(key, 0);
		return false;
	});
	view.scanBack(TREE.v2_events, new Uint8Array(0), null, (key) => {
		newest = readUint48(key, 0);
		return false;
	});
	return oldest <= INDEX_AT_START + 1 ? Math.max(oldest === 0 ? 0 : 1, newest - EVENTS_KEPT + 1) : oldest;
}

function encode(event: V2Event): Uint8Array {
	const { node, prevNode } = event;
	assert(prevNode === null || prevNode.path.length === node.path.length, 'node and previous node of an event have different paths');
	const nodeAt = HEAD_BYTES + node.path.length;
	const prevAt = nodeAt + nodeBytes(node);
	const bytes = newRecord(prevAt + (prevNode === null ? 0 : nodeBytes(prevNode)));
	bytes[4] = ACTIONS.indexOf(event.action);
	bytes[5] = flagsOf(event);
	writeUint48(bytes, 6, event.now);
	writeUint32(bytes, 12, node.path.length);
	bytes.set(node.path, HEAD_BYTES);
	writeNode(bytes, nodeAt, node);
	if (prevNode !== null) {
		writeNode(bytes, prevAt, prevNode);
	}
	return bytes;
}

function flagsOf({ refresh, node, prevNode }: V2Event): number {
	const own = (refresh ? FLAG.refresh : 0) | (node.directory ? FLAG.directory : 0) | (node.value === null ? 0 : FLAG.value);
	if (prevNode === null) {
		return own;
	}
	return own | FLAG.previous | (prevNode.directory ? FLAG.previousDirectory : 0) | (prevNode.value === null ? 0 : FLAG.previousValue);
}

function nodeBytes(info: NodeInfo): number {
	return NODE_BYTES + (info.value?.length ?? 0);
}

function writeNode(bytes: Uint8Array, at: number, info: NodeInfo): void {
	writeUint48(bytes, at, info.modifiedIndex);
	writeUint48(bytes, at + 6, info.createdIndex);
	writeUint48(bytes, at + 12, info.expiration);
	writeUint32(bytes, at + 18, info.value?.length ?? 0);
	if (info.value !== null) {
		bytes.set(info.value, at + NODE_BYTES);
	}
}

function decode(key: Uint8Array, record: Uint8Array): V2Event {
	checkRecord(TREE.v2_events, key, record, HEAD_BYTES);
	// `record` is valid only temporarily. Copy it once, and return the path and values as views of the copy.
	const bytes: Uint8Array = Uint8Array.prototype.slice.call(record);
	const flags = bytes[5] as number;
	const path = bytes.subarray(HEAD_BYTES, HEAD_BYTES + readUint32(bytes, 12));
	const nodeAt = HEAD_BYTES + path.length;
	const prevAt = nodeAt + NODE_BYTES + readUint32(bytes, nodeAt + 18);
	const node = readNode(bytes, nodeAt, { path, directory: (flags & FLAG.directory) !== 0, hasValue: (flags & FLAG.value) !== 0 });
	const previous = { path, directory: (flags & FLAG.previousDirectory) !== 0, hasValue: (flags & FLAG.previousValue) !== 0 };
	return {
		ok: true,
		action: ACTIONS[bytes[4] as number] as V2Action,
		index: readUint48(key, 0),
		node,
		prevNode: (flags & FLAG.previous) === 0 ? null : readNode(bytes, prevAt, previous),
		now: readUint48(bytes, 6),
		refresh: (flags & FLAG.refresh) !== 0,
	};
}

function readNode(bytes: Uint8Array, at: number, info: { path: Uint8Array; directory: boolean; hasValue: boolean }): NodeInfo {
	const valueAt = at + NODE_BYTES;
	return {
		path: info.path,
		directory: info.directory,
		value: info.hasValue ? bytes.subarray(valueAt, valueAt + readUint32(bytes, at + 18)) : null,
		modifiedIndex: readUint48(bytes, at),
		createdIndex: readUint48(bytes, at + 6),
		expiration: readUint48(bytes, at + 12),
	};
}

/** Advances the v2 index for internal writes (users, roles and etcd's membership records). Each index gets a placeholder event. */
export function consumeIndexes(view: WriteView, count: number): void {
	const state = readState(view);
	for (let index = state.index + 1; index <= state.index + count; index++) {
		addEvent(view, internalEvent(index));
	}
	writeState(view, { ...state, index: state.index + count });
}

/** Advances the v2 index after a restore, and clears the history, so that watchers of an earlier index get an error and read the keys again. */
export function skipIndexes(view: WriteView, { count, atLeast }: { readonly count: number; readonly atLeast: number }): void {
	const state = readState(view);
	const index = Math.max(state.index + count, atLeast);
	trimEvents(view, { hi: index, bytes: Number.POSITIVE_INFINITY });
	addEvent(view, internalEvent(index));
	writeState(view, { ...state, index });
}

/** Returns a placeholder event, because watchers rely on a history without gaps. It is marked as a TTL refresh so that no watcher receives it. */
export function internalEvent(index: number): V2Event {
	const node = { path: new Uint8Array(0), directory: true, value: null, modifiedIndex: index, createdIndex: index, expiration: 0 };
	return { ok: true, action: 'set', index, node, prevNode: null, now: 0, refresh: true };
}
