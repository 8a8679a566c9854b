/** Imports the user keys and recent events of etcd's v2 store, preserving their indexes and TTLs. */
import type { WriteView } from '../../../base/engine.ts';
import { addDeadline, freeDeadlineIndex } from '../../../state/v2/deadlines.ts';
import type { NodeInfo, V2Action } from '../../../state/v2/event.ts';
import { addEvent, internalEvent } from '../../../state/v2/event-history.ts';
import { FIRST_FREE_CONTAINER } from '../../../state/v2/layout.ts';
import { putChild, ROOT, writeState } from '../../../state/v2/nodes.ts';
import { NODE_KIND, type NodeRecord } from '../../../state/v2/record.ts';
import { EXPIRATION_MIN } from '../../../state/v2/tree.ts';
import { childOf, type V2EventNode, type V2Node, type V2Store, type V2StoredEvent } from './v2-store.ts';

const USERS_KEYS = '/1/';
const encoder = new TextEncoder();

/** `store` is null if the cluster never took a snapshot. The v2 store then starts empty. */
export function importV2(view: WriteView, store: V2Store | null): void {
	if (store === null) {
		writeState(view, { index: 0, nextContainer: FIRST_FREE_CONTAINER });
		return;
	}
	const nextContainer = importNodes(view, childOf(store.Root, '1'));
	writeState(view, { index: store.CurrentIndex, nextContainer });
	const events = (store.WatcherHub?.EventHistory?.Queue?.Events ?? []).filter((event) => event !== null);
	for (const event of events.sort((a, b) => indexOf(a) - indexOf(b))) {
		importEvent(view, event);
	}
}

/** Iterative, because the tree may be deep. Returns the next free container ID (directory number, see state/v2/layout.ts). */
function importNodes(view: WriteView, root: V2Node | null): number {
	let nextContainer = FIRST_FREE_CONTAINER;
	const takeContainer = (): number => nextContainer++;
	const open: { readonly parent: NodeRecord; readonly children: V2Node['Children'] }[] = [{ parent: ROOT, children: root?.Children ?? null }];
	for (let next = open.pop(); next !== undefined; next = open.pop()) {
		for (const [name, found] of Object.entries(next.children ?? {})) {
			const isDirectory = found.Children !== null;
			const expiration = toMilliseconds(found.ExpireTime);
			const node: NodeRecord = {
				kind: isDirectory ? NODE_KIND.directory : NODE_KIND.file,
				createdIndex: found.CreatedIndex,
				modifiedIndex: found.ModifiedIndex,
				expiration,
				expirationIndex: expiration === 0 ? 0 : freeDeadlineIndex(view, expiration, found.ModifiedIndex),
				container: isDirectory ? takeContainer() : 0,
				value: encoder.encode(isDirectory ? '' : found.Value),
			};
			putChild(view, { parent: next.parent, name: encoder.encode(name), node }, takeContainer);
			addDeadline(view, node, pathOf(found.Path));
			open.push({ parent: node, children: found.Children });
		}
	}
	return nextContainer;
}

/** An event outside the user keyspace is stored too, to avoid gaps in the event indexes. It becomes a refresh, which watchers ignore. */
function importEvent(view: WriteView, event: V2StoredEvent): void {
	const { action, node, prevNode, refresh = false } = event;
	const index = indexOf(event);
	if (node.key?.startsWith(USERS_KEYS) !== true) {
		addEvent(view, internalEvent(index));
		return;
	}
	const eventNode = toEventNode(node);
	addEvent(view, {
		ok: true,
		action: action as V2Action,
		index,
		node: eventNode,
		prevNode: prevNode === undefined ? null : { ...toEventNode(prevNode), path: eventNode.path },
		// etcd does not record when an event happened. Use the expiration time instead, so that the event reports its TTL as expired.
		now: eventNode.expiration,
		refresh,
	});
}

function toEventNode({ key = '', value, dir = false, expiration, modifiedIndex = 0, createdIndex = 0 }: V2EventNode): NodeInfo {
	return {
		path: pathOf(key),
		directory: dir,
		value: dir || value === undefined ? null : encoder.encode(value),
		modifiedIndex,
		createdIndex,
		expiration: toMilliseconds(expiration),
	};
}

function indexOf(event: V2StoredEvent): number {
	return event.node.modifiedIndex ?? 0;
}

function pathOf(path: string): Uint8Array {
	return encoder.encode(path.slice('/1'.length));
}

/** Returns 0 if the node does not expire. */
function toMilliseconds(time: string | undefined): number {
	const milliseconds = Date.parse(time ?? '');
	return milliseconds >= EXPIRATION_MIN ? milliseconds : 0;
}
