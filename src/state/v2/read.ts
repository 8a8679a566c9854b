/** Reads the v2 tree for GET and HEAD requests on an API worker. Children are always sorted by name, even if `sorted` is not requested. */
import { concatBytes, copyBytes } from '../../base/bytes.ts';
import { type ReadView, skim } from '../../base/engine.ts';
import { TREE } from '../../base/store-trees.ts';
import { nodeInfoOf, type V2Failure } from './event.ts';
import { writeNode, writeNodeHead, writeNodeTail } from './event-json.ts';
import { json } from './go-json.ts';
import { childrenRange, chunkOf } from './layout.ts';
import { readState, refuse, walk } from './nodes.ts';
import { isHidden, joinPath, SLASH_BYTES, splitPath } from './path.ts';
import { decodeNode, NODE_KIND, type NodeRecord } from './record.ts';

/** Larger listings are rejected, because a listing is held in memory and sent as one response. */
export const LISTING_BYTES_MAX = 2 ** 28;

/** Down to this depth, a container is listed while the scan of its parent stays open. Resuming a scan costs as much as printing several nodes. */
const NESTED_SCANS_MAX = 8;

const TOO_LARGE = new TextEncoder().encode('etcdserver: response is too large');

export interface V2Read {
	readonly path: Uint8Array;
	/** List the whole subtree instead of one level. */
	readonly recursive: boolean;
	/** The time from which TTLs are computed, in Unix milliseconds. */
	readonly now: number;
}

/** A container whose records are being listed: a directory's own, or a segment of a long name in it (layout.ts). */
interface OpenContainer {
	readonly node: NodeRecord;
	/** Shared by a directory and its segments. */
	readonly directory: { shown: number };
	/** The length of the path up to the names in this container. */
	readonly pathBytes: number;
	/** The keys that remain to be listed. */
	lo: Uint8Array;
	readonly hi: Uint8Array;
}

/**
 * Writes a file or a directory listing as JSON, straight from the store's records. The view must stay open until the listing is complete.
 * server/v2/large-listing.ts prints a large one in short steps.
 */
export class V2Listing {
	/** The X-Etcd-Index header. */
	readonly index: number;
	#view: ReadView;
	readonly #read: V2Read;
	/** The requested node, until it has been printed. */
	#top: NodeRecord | null;
	/** An explicit stack, because recursing through a deep tree could overflow the call stack. */
	readonly #open: OpenContainer[] = [];
	/** Starts with the path of the node that was printed last, and so with the paths of all open containers. */
	#path: Uint8Array;
	/** A piece that `printWhole` could not return. */
	#first: Uint8Array | null = null;

	/** `read.path` must be canonical. */
	constructor(view: ReadView, read: V2Read, found: { readonly index: number; readonly node: NodeRecord }) {
		this.index = found.index;
		this.#view = view;
		this.#read = read;
		this.#top = found.node;
		this.#path = read.path;
	}

	/** Returns the whole body, or null if it exceeds about `bytesMax`. In that case, `print` still returns all pieces. */
	printWhole(bytesMax: number): Uint8Array | null {
		const body = (this.#top?.value.length ?? 0) > bytesMax ? null : this.print(bytesMax);
		this.#first = this.#open.length === 0 ? null : body;
		return this.#first === null ? body : null;
	}

	/** Continues in a later view of the same store. Returns false if the tree has changed since the listing was opened. */
	moveTo(view: ReadView): boolean {
		this.#view = view;
		return readState(view).index === this.index;
	}

	/** Returns the next piece of the body, which has about `bytesMax` bytes or one larger node. Returns null at the end. */
	print(bytesMax: number): Uint8Array | null {
		const first = this.#first;
		if (first !== null) {
			this.#first = null;
			return first;
		}
		if (this.#top !== null) {
			json.ascii('{"action":"get","node":');
			this.#printNode(this.#read.path, this.#top, true);
			this.#top = null;
		} else if (this.#open.length === 0) {
			return null;
		}
		for (let container = this.#open.at(-1); container !== undefined; container = this.#open.at(-1)) {
			if (!this.#printContainer(container, bytesMax)) {
				return json.take();
			}
		}
		return json.ascii('}\n').take();
	}

	/** Prints until the container ends or another one is left open. Returns false if it stopped because the piece is full. */
	#printContainer(container: OpenContainer, bytesMax: number): boolean {
		let hasSpace = true;
		skim(this.#view, TREE.v2, container.lo, container.hi, (key, record) => {
			hasSpace = json.length === 0 || json.length + record.length <= bytesMax;
			if (!hasSpace) {
				container.lo = copyBytes(key);
				return false;
			}
			this.#printChild(container, chunkOf(key), decodeNode(key, record));
			const child = this.#open.at(-1) ?? container;
			if (child !== container && this.#open.length <= NESTED_SCANS_MAX) {
				this.#printContainer(child, bytesMax);
			}
			if (this.#open.at(-1) !== container) {
				container.lo = concatBytes([key, Uint8Array.of(0)]);
				return false;
			}
			return true;
		});
		if (hasSpace && this.#open.at(-1) === container) {
			this.#open.pop();
			if (container.node.kind === NODE_KIND.directory) {
				writeNodeTail(json.ascii(container.directory.shown > 0 ? ']' : ''), container.node);
			}
		}
		return hasSpace;
	}

	#printChild({ node: parent, directory, pathBytes }: OpenContainer, chunk: Uint8Array, node: NodeRecord): void {
		if (parent.kind === NODE_KIND.directory && isHidden(chunk)) {
			return;
		}
		const path = this.#extendPath(pathBytes, chunk);
		if (node.kind === NODE_KIND.segment) {
			this.#open.push({ node, directory, pathBytes: path.length, ...childrenRange(node.container) });
		} else {
			json.ascii(directory.shown === 0 ? ',"nodes":[' : ',');
			directory.shown += 1;
			this.#printNode(path, node, this.#read.recursive);
		}
	}

	#printNode(path: Uint8Array, node: NodeRecord, listsChildren: boolean): void {
		if (node.kind === NODE_KIND.directory && listsChildren) {
			writeNodeHead(json, nodeInfoOf(path, node), this.#read.now);
			const pathBytes = this.#extendPath(path.length, SLASH_BYTES).length;
			this.#open.push({ node, directory: { shown: 0 }, pathBytes, ...childrenRange(node.container) });
		} else {
			writeNode(json, nodeInfoOf(path, node), this.#read.now);
		}
	}

	/** Returns the first `keptBytes` of the current path followed by `more`. The result is valid until the next call. */
	#extendPath(keptBytes: number, more: Uint8Array): Uint8Array {
		const length = keptBytes + more.length;
		if (length > this.#path.length) {
			this.#path = concatBytes([this.#path, new Uint8Array(length)]);
		}
		this.#path.set(more, keptBytes);
		return this.#path.subarray(0, length);
	}
}

export function openV2(view: ReadView, { path, recursive, now }: V2Read): V2Listing | V2Failure {
	const { index } = readState(view);
	const names = splitPath(path);
	const found = walk(view, names, index);
	return found.ok ? new V2Listing(view, { path: joinPath(names), recursive, now }, { index, node: found.node }) : found;
}

export function tooLarge(index: number): V2Failure {
	return refuse('raft_internal', TOO_LARGE, index);
}
