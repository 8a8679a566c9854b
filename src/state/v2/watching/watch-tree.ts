/**
 * Indexes the live v2 watchers in a trie of path components. Matching an event takes one step per component, plus one per matching watcher. While
 * there are watchers, the tree must receive every event, in order.
 *
 * Deleting a directory notifies the watchers of a path inside it only if that path existed. The event does not list the directory's contents, so each
 * watched path has an `exists` flag. The flag is read from the store when the path's first watcher is added, and later events update it.
 */
import { assert } from '../../../base/assert.ts';
import { keyText } from '../../../base/key-text.ts';
import type { V2Event } from '../event.ts';
import { isHidden, type Name, splitPath } from '../path.ts';

export interface TreeWatcher {
	readonly recursive: boolean;
	/** The watcher ignores events before this index. */
	readonly next: number;
}

/** A trie node, which holds the watchers of one path. */
export interface WatchNode<W> {
	readonly parent: WatchNode<W> | null;
	readonly name: string;
	readonly children: Map<string, WatchNode<W>>;
	readonly watchers: Set<W>;
	/** Whether the path exists in the store. Valid only while the node has watchers. */
	exists: boolean;
}

function nodeUnder<W>(parent: WatchNode<W> | null, name: string): WatchNode<W> {
	return { parent, name, children: new Map(), watchers: new Set(), exists: false };
}

export class WatchTree<W extends TreeWatcher> {
	readonly #root: WatchNode<W> = nodeUnder(null, '');
	#size = 0;

	/** Total number of watchers. */
	get size(): number {
		return this.#size;
	}

	/** `exists` returns whether the path is currently in the store. It is called only for the path's first watcher. */
	add(path: Uint8Array, watcher: W, exists: () => boolean): WatchNode<W> {
		let node = this.#root;
		for (const name of splitPath(path)) {
			const text = keyText(name);
			const parent = node;
			node = parent.children.getOrInsertComputed(text, () => nodeUnder(parent, text));
		}
		if (node.watchers.size === 0) {
			node.exists = exists();
		}
		assert(!node.watchers.has(watcher), 'watcher was added twice');
		node.watchers.add(watcher);
		this.#size += 1;
		return node;
	}

	remove(node: WatchNode<W>, watcher: W): void {
		assert(node.watchers.delete(watcher), 'removed watcher is not in the tree');
		this.#size -= 1;
		for (let at: WatchNode<W> | null = node; at !== null && at.parent !== null && at.watchers.size === 0 && at.children.size === 0; at = at.parent) {
			at.parent.children.delete(at.name);
		}
	}

	all(): W[] {
		return [...subtreeOf(this.#root)].flatMap((node) => [...node.watchers]);
	}

	/** Returns the watchers that match the event, without duplicates, and updates the `exists` flags. Does not remove any watchers. */
	match(event: V2Event): W[] {
		const found: W[] = [];
		if (event.refresh) {
			return found;
		}
		const isRemoval = event.action === 'delete' || event.action === 'expire' || event.action === 'compareAndDelete';
		const own = this.#matchAncestors(event, isRemoval, found);
		if (own !== null) {
			own.exists = !isRemoval;
			collect(own, event, found);
			if (isRemoval) {
				collectBelow(own, event, found);
			}
		}
		return found;
	}

	/** Collects the recursive watchers of the ancestors of the event's path. Returns the path's node, or null if the trie has no such node. */
	#matchAncestors(event: V2Event, isRemoval: boolean, found: W[]): WatchNode<W> | null {
		const names = splitPath(event.node.path);
		const lastHidden = names.findLastIndex(isHidden);
		let node = this.#root;
		for (let depth = 0; depth < names.length; depth++) {
			if (!isRemoval) {
				node.exists = true;
			}
			if (lastHidden < depth) {
				collect(node, event, found, true);
			}
			const child = node.children.get(keyText(names[depth] as Name));
			if (child === undefined) {
				return null;
			}
			node = child;
		}
		return node;
	}
}

function collect<W extends TreeWatcher>(node: WatchNode<W>, event: V2Event, found: W[], isAncestor = false): void {
	for (const watcher of node.watchers) {
		if ((watcher.recursive || !isAncestor) && watcher.next <= event.index) {
			found.push(watcher);
		}
	}
}

function collectBelow<W extends TreeWatcher>(top: WatchNode<W>, event: V2Event, found: W[]): void {
	for (const node of subtreeOf(top)) {
		if (node !== top && node.exists) {
			collect(node, event, found);
			node.exists = false;
		}
	}
}

/** Yields the node and its descendants. Does not recurse, because a deep path could overflow the call stack. */
function* subtreeOf<W>(top: WatchNode<W>): Generator<WatchNode<W>, void, void> {
	const open = [top];
	for (let node = open.pop(); node !== undefined; node = open.pop()) {
		yield node;
		for (const child of node.children.values()) {
			open.push(child);
		}
	}
}
