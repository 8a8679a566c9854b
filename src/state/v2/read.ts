/** Reads the v2 tree for GET and HEAD requests on an API worker. Children are always sorted by name, even if `sorted` is not requested. */
import type { ReadView } from '../../base/engine.ts';
import { type NodeInfo, nodeInfoOf, type V2Failure } from './event.ts';
import { nodeHead, nodeTail } from './event-json.ts';
import { goJsonEscape } from './go-json.ts';
import { type Child, childrenOf, readState, refuse, walk } from './nodes.ts';
import { isHidden, joinPath, splitPath } from './path.ts';
import { NODE_KIND, type NodeRecord } from './record.ts';

/** Larger listings are rejected, because a listing is held in memory and sent as one response. */
export const LISTING_BYTES_MAX = 2 ** 28;
/** Approximate JSON size of a node, excluding its path and value. */
const NODE_BYTES = 64;

const TOO_LARGE = new TextEncoder().encode('etcdserver: response is too large');

export interface V2Read {
	readonly path: Uint8Array;
	/** List the whole subtree instead of one level. */
	readonly recursive: boolean;
	/** The time from which TTLs are computed, in Unix milliseconds. */
	readonly now: number;
}

/** The opening JSON of a node, plus its closing JSON if `hasTail` is true. If `node` is null, the part only closes a directory. */
interface ListingPart {
	/** Text to emit before the node. */
	readonly before: string;
	readonly escapedPath: string;
	readonly node: NodeInfo | null;
	readonly hasTail: boolean;
}

const encoder = new TextEncoder();

/**
 * Formats a v2 file or directory listing as JSON incrementally, one node at a time. The nodes are either read in advance, or read lazily from a store
 * view that stays open until the listing is complete. server/v2/large-listing.ts sends large ones in short steps.
 */
export class V2Listing {
	/** The X-Etcd-Index header. */
	readonly index: number;
	readonly #parts: Iterator<ListingPart, void, void>;
	/** The time from which TTLs are computed. */
	readonly #now: number;
	#isStarted = false;
	#isDone = false;

	constructor(index: number, parts: Iterator<ListingPart, void, void>, now: number) {
		this.index = index;
		this.#parts = parts;
		this.#now = now;
	}

	/** Returns the next chunk of the body, which exceeds `charactersMax` by at most one node. Returns null at the end. */
	print(charactersMax: number): Uint8Array | null {
		if (this.#isDone) {
			return null;
		}
		const texts = this.#isStarted ? [] : ['{"action":"get","node":'];
		this.#isStarted = true;
		for (let characters = 0; characters < charactersMax && !this.#isDone; ) {
			const part = this.#parts.next();
			const text = part.done === true ? '}\n' : this.#textOf(part.value);
			this.#isDone = part.done === true;
			characters += text.length;
			texts.push(text);
		}
		return encoder.encode(texts.join(''));
	}

	#textOf({ before, escapedPath, node, hasTail }: ListingPart): string {
		return node === null ? before : before + nodeHead(escapedPath, node, this.#now) + (hasTail ? nodeTail(node) : '');
	}
}

/** Reads the whole listing into memory. Stops and returns 'larger' as soon as its estimated size exceeds `bytesMax`. */
export function openV2(view: ReadView, read: V2Read, bytesMax: number): V2Listing | V2Failure | 'larger' {
	const found = find(view, read);
	if ('ok' in found) {
		return found;
	}
	const { index, top } = found;
	const parts: ListingPart[] = [];
	let bytes = 0;
	for (const part of readParts(view, top)) {
		parts.push(part);
		bytes += bytesOf(part);
		if (bytes > Math.min(bytesMax, LISTING_BYTES_MAX)) {
			return bytesMax < LISTING_BYTES_MAX ? 'larger' : tooLarge(index);
		}
	}
	return new V2Listing(index, parts.values(), read.now);
}

/** Like openV2, but reads lazily during formatting. The caller must keep the view open until the end and enforce LISTING_BYTES_MAX. */
export function openLargeV2(view: ReadView, read: V2Read): V2Listing | V2Failure {
	const found = find(view, read);
	return 'ok' in found ? found : new V2Listing(found.index, readParts(view, found.top), read.now);
}

export function tooLarge(index: number): V2Failure {
	return refuse('raft_internal', TOO_LARGE, index);
}

interface ListingRoot {
	readonly path: Uint8Array;
	readonly node: NodeRecord;
	readonly recursive: boolean;
}

function find(view: ReadView, { path, recursive }: V2Read): { readonly index: number; readonly top: ListingRoot } | V2Failure {
	const { index } = readState(view);
	const names = splitPath(path);
	const found = walk(view, names, index);
	return found.ok ? { index, top: { path: joinPath(names), node: found.node, recursive } } : found;
}

/** A directory whose children are being read. */
interface OpenDirectory {
	readonly escapedPath: string;
	readonly face: NodeInfo;
	readonly children: Generator<Child, void, void>;
	shown: number;
}

/** Uses an explicit stack, because recursing through a deep tree could overflow the call stack. */
function* readParts(view: ReadView, top: ListingRoot): Generator<ListingPart, void, void> {
	const escapedPath = goJsonEscape(top.path);
	const face = nodeInfoOf(top.path, top.node);
	const isFile = top.node.kind === NODE_KIND.file;
	yield { before: '', escapedPath, node: face, hasTail: isFile };
	const open: OpenDirectory[] = isFile ? [] : [{ escapedPath, face, children: childrenOf(view, top.node), shown: 0 }];
	for (let current = open.at(-1); current !== undefined; current = open.at(-1)) {
		const child = current.children.next();
		if (child.done) {
			yield endOf(current);
			open.pop();
		} else if (!isHidden(child.value.name)) {
			const part = partOf(current, child.value, top.recursive);
			yield part;
			if (part.node !== null && !part.hasTail) {
				open.push({ escapedPath: part.escapedPath, face: part.node, children: childrenOf(view, child.value.node), shown: 0 });
			}
		}
	}
}

function partOf(parent: OpenDirectory, { name, node }: Child, isRecursive: boolean): ListingPart {
	const before = parent.shown === 0 ? ',"nodes":[' : ',';
	parent.shown++;
	const hasTail = node.kind !== NODE_KIND.directory || !isRecursive;
	// Formatting uses only the escaped path, so do not build each child's full byte path.
	return { before, escapedPath: `${parent.escapedPath}/${goJsonEscape(name)}`, node: nodeInfoOf(name, node), hasTail };
}

function endOf({ shown, face }: OpenDirectory): ListingPart {
	return { before: `${shown > 0 ? ']' : ''}${nodeTail(face)}`, escapedPath: '', node: null, hasTail: false };
}

function bytesOf({ escapedPath, node }: ListingPart): number {
	return NODE_BYTES + escapedPath.length + (node?.value?.length ?? 0);
}
