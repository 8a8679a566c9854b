/**
 * Finds, lists, adds and removes individual v2 nodes in the storage engine. This file also resolves long names, which are split across hidden records
 * called segments (layout.ts). The semantics of the v2 API are in tree.ts.
 */
import { assert, must } from '../../base/assert.ts';
import { compareBytes, concatBytes, copyBytes, EMPTY_BYTES, equalBytes } from '../../base/bytes.ts';
import { peek, type ReadView, type WriteView } from '../../base/engine.ts';
import { putRecord } from '../../base/store-record.ts';
import { TREE } from '../../base/store-trees.ts';
import { dropDeadline } from './deadlines.ts';
import type { V2ErrorName } from './errors.ts';
import type { V2Failure } from './event.ts';
import { CHUNK_BYTES, childKey, childrenRange, chunkOf, FIRST_FREE_CONTAINER, ROOT_CONTAINER, STATE_KEY, segmentKey } from './layout.ts';
import { joinPath, type Name } from './path.ts';
import { decodeNode, decodeState, encodeNode, encodeState, NODE_KIND, type NodeRecord, type TreeState } from './record.ts';

/** The v2 index of a new single-member etcd 3.4 cluster. At startup, etcd has already written its membership, attributes and cluster version. */
export const INDEX_AT_START = 3;

/** Limits for one page (one scan of the storage engine). The byte limit keeps a page of large values from blocking the thread for too long. */
const PAGE_RECORDS = 256;
const PAGE_VALUE_BYTES = 2 ** 18;

/** The root is not stored. It always exists, is permanent and has no indexes. */
export const ROOT: NodeRecord = {
	kind: NODE_KIND.directory,
	createdIndex: 0,
	modifiedIndex: 0,
	expiration: 0,
	expirationIndex: 0,
	container: ROOT_CONTAINER,
	value: EMPTY_BYTES,
};

export interface Child {
	readonly name: Name;
	readonly node: NodeRecord;
}

/** A node and its parent directory. The root is its own parent. */
export interface Found {
	readonly ok: true;
	readonly node: NodeRecord;
	readonly parent: NodeRecord;
}

/** True if the tree has a key, a user or the counters of a mutation. The index does not tell, because a restore advances it. */
export function hasBeenUsed(view: ReadView): boolean {
	let isUsed = false;
	view.scan(TREE.v2, EMPTY_BYTES, null, (key) => {
		isUsed = !equalBytes(key, STATE_KEY);
		return !isUsed;
	});
	return isUsed;
}

export function readState(view: ReadView): TreeState {
	const bytes = peek(view, TREE.v2, STATE_KEY);
	return bytes === null ? { index: INDEX_AT_START, nextContainer: FIRST_FREE_CONTAINER } : decodeState(STATE_KEY, bytes);
}

export function writeState(view: WriteView, state: TreeState): void {
	putRecord(view, TREE.v2, STATE_KEY, encodeState(state));
}

function readNode(view: ReadView, key: Uint8Array): NodeRecord | null {
	const bytes = view.get(TREE.v2, key);
	return bytes === null ? null : decodeNode(key, bytes);
}

export function findChild(view: ReadView, parent: NodeRecord, name: Name): NodeRecord | null {
	let container = parent.container;
	let remainder = name;
	while (remainder.length > CHUNK_BYTES) {
		const segment = readNode(view, segmentKey(container, remainder));
		if (segment === null) {
			return null;
		}
		container = segment.container;
		remainder = remainder.subarray(CHUNK_BYTES);
	}
	return readNode(view, childKey(container, remainder));
}

/** Writes a child, replacing any child of the same name. `takeContainer` allocates a container number. */
export function putChild(view: WriteView, options: { parent: NodeRecord; name: Name; node: NodeRecord }, takeContainer: () => number): void {
	let container = options.parent.container;
	let remainder = options.name;
	while (remainder.length > CHUNK_BYTES) {
		const key = segmentKey(container, remainder);
		let segment = readNode(view, key);
		if (segment === null) {
			segment = { ...ROOT, kind: NODE_KIND.segment, container: takeContainer() };
			putRecord(view, TREE.v2, key, encodeNode(segment));
		}
		container = segment.container;
		remainder = remainder.subarray(CHUNK_BYTES);
	}
	const key = childKey(container, remainder);
	putRecord(view, TREE.v2, key, encodeNode(options.node));
}

/** Removes a child recursively. Also removes segments that become empty, because hasChildren would count them as children. */
export function removeChild(view: WriteView, parent: NodeRecord, name: Name): void {
	const passed: { key: Uint8Array; container: number }[] = [];
	let container = parent.container;
	let remainder = name;
	while (remainder.length > CHUNK_BYTES) {
		const key = segmentKey(container, remainder);
		container = must(readNode(view, key), 'a segment on the path to a node that was just found').container;
		passed.push({ key, container });
		remainder = remainder.subarray(CHUNK_BYTES);
	}
	const key = childKey(container, remainder);
	const node = must(readNode(view, key), 'the node to remove, which was just found');
	if (node.container !== 0) {
		removeAllIn(view, node.container);
	}
	dropDeadline(view, node);
	view.remove(TREE.v2, key);
	for (const segment of passed.reverse()) {
		if (!isEmpty(view, segment.container)) {
			break;
		}
		view.remove(TREE.v2, segment.key);
	}
}

/** Works in pages and without recursion, because a subtree can be large and deep. */
function removeAllIn(view: WriteView, container: number): void {
	const containers = [container];
	for (let next = containers.pop(); next !== undefined; next = containers.pop()) {
		for (let { rows } = readPage(view, next, null); rows.length > 0; { rows } = readPage(view, next, null)) {
			for (const { key, node } of rows) {
				if (node.container !== 0) {
					containers.push(node.container);
				}
				dropDeadline(view, node);
				assert(view.remove(TREE.v2, key), 'record disappeared between read and removal');
			}
		}
	}
}

export function hasChildren(view: ReadView, directory: NodeRecord): boolean {
	return !isEmpty(view, directory.container);
}

function isEmpty(view: ReadView, container: number): boolean {
	let empty = true;
	const { lo, hi } = childrenRange(container);
	view.scan(TREE.v2, lo, hi, () => {
		empty = false;
		return false;
	});
	return empty;
}

interface Row {
	readonly key: Uint8Array;
	readonly node: NodeRecord;
}

interface Page {
	readonly rows: readonly Row[];
	readonly isLast: boolean;
}

/** Starts at the record key `from`, or at the container's first record. */
function readPage(view: ReadView, container: number, from: Uint8Array | null): Page {
	const rows: Row[] = [];
	let bytes = 0;
	let isLast = true;
	const { lo, hi } = childrenRange(container);
	view.scan(TREE.v2, from ?? lo, hi, (key, value) => {
		const own = copyBytes(key);
		rows.push({ key: own, node: decodeNode(own, copyBytes(value)) });
		bytes += value.length;
		isLast = rows.length < PAGE_RECORDS && bytes < PAGE_VALUE_BYTES;
		return isLast;
	});
	return { rows, isLast };
}

/** Lazily yields the children of a directory, sorted by name, starting at the name `first`. */
export function* childrenOf(view: ReadView, directory: NodeRecord, first: Name = EMPTY_BYTES): Generator<Child, void, void> {
	assert(directory.kind === NODE_KIND.directory, 'node is not a directory');
	const start = first.length === 0 ? null : childKey(directory.container, first.subarray(0, CHUNK_BYTES));
	for (const child of childrenIn(view, directory.container, { prefix: EMPTY_BYTES, start })) {
		if (compareBytes(child.name, first) >= 0) {
			yield child;
		}
	}
}

/** Recurses once per chunk of a long name, never per directory level. */
function* childrenIn(
	view: ReadView,
	container: number,
	{ prefix, start }: { readonly prefix: Uint8Array; readonly start: Uint8Array | null },
): Generator<Child, void, void> {
	for (let from = start, isLast = false; !isLast;) {
		const page = readPage(view, container, from);
		for (const { key, node } of page.rows) {
			const name = concatBytes([prefix, chunkOf(key)]);
			if (node.kind === NODE_KIND.segment) {
				yield* childrenIn(view, node.container, { prefix: name, start: null });
			} else {
				yield { name, node };
			}
		}
		const last = page.rows.at(-1);
		from = last === undefined ? null : concatBytes([last.key, Uint8Array.of(0)]);
		isLast = page.isLast;
	}
}

/**
 * Resolves a v2 path to a node.
 * Fails with error 100 if a path component is missing, or with error 104 if an ancestor is a file. The error's cause is the offending path.
 */
export function walk(view: ReadView, names: readonly Name[], index: number): Found | V2Failure {
	let parent = ROOT;
	let node = ROOT;
	for (let i = 0; i < names.length; i++) {
		if (node.kind !== NODE_KIND.directory) {
			return refuse('not_a_directory', joinPath(names, i), index);
		}
		const child = findChild(view, node, names[i] as Name);
		if (child === null) {
			return refuse('key_not_found', joinPath(names, i + 1), index);
		}
		parent = node;
		node = child;
	}
	return { ok: true, node, parent };
}

export function refuse(error: V2ErrorName, cause: Uint8Array, index: number): V2Failure {
	return { ok: false, error, cause, index };
}
