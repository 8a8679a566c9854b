/**
 * Implements v2 writes; reads are in read.ts. The result depends only on the stored records and the request. All writes run inside the store's
 * transaction. A rejected request changes nothing, because all checks precede the first write.
 */
import { assert, must, unreachable } from '../../base/assert.ts';
import { concatBytes, EMPTY_BYTES, equalBytes } from '../../base/bytes.ts';
import type { WriteView } from '../../base/engine.ts';
import { addDeadline, dropDeadline, freeDeadlineIndex } from './deadlines.ts';
import type { V2ErrorName } from './errors.ts';
import { type NodeInfo, nodeInfoOf, type V2Action, type V2Failure, type V2Result } from './event.ts';
import { addEvent } from './event-history.ts';
import { type Found, findChild, hasChildren, putChild, ROOT, readState, refuse, removeChild, walk, writeState } from './nodes.ts';
import { joinPath, type Name, splitPath } from './path.ts';
import { NODE_KIND, type NodeRecord } from './record.ts';
import { V2_OPERATION, type V2Request } from './request-codec.ts';

/** In-order keys are named by their index, zero-padded so that they sort numerically (20 digits since etcd 2.2). */
const IN_ORDER_DIGITS = 20;

/** As in etcd, a new node with a deadline before the year 2000 is permanent. Such deadlines come from bad clocks or overflowed TTLs. */
export const EXPIRATION_MIN = 946_684_800_000;

const PERMANENT = { expiration: 0, expirationIndex: 0 };

const encoder = new TextEncoder();

/** Applies one mutation. The v2 index is incremented if and only if it succeeds. */
export function mutate(view: WriteView, request: V2Request): V2Result {
	const mutation = new Mutation(view, request);
	// An in-order key may be created in the root. As in etcd, a conditional delete of the root fails because it is not a file.
	if (mutation.isRoot && request.operation !== V2_OPERATION.create_in_order && request.operation !== V2_OPERATION.compare_and_delete) {
		return refuse('root_read_only', encoder.encode('/'), readState(view).index);
	}
	switch (request.operation) {
		case V2_OPERATION.set:
			return mutation.set();
		case V2_OPERATION.create:
			return mutation.create();
		case V2_OPERATION.create_in_order:
			return mutation.createInOrder();
		case V2_OPERATION.update:
			return mutation.update();
		case V2_OPERATION.compare_and_swap:
			return mutation.compareAndSwap();
		case V2_OPERATION.delete:
			return mutation.delete();
		case V2_OPERATION.compare_and_delete:
			return mutation.compareAndDelete();
		default:
			return unreachable(request.operation);
	}
}

class Mutation {
	readonly isRoot: boolean;
	readonly #view: WriteView;
	readonly #request: V2Request;
	readonly #names: readonly Name[];
	readonly #path: Uint8Array;
	/** The v2 index before this mutation (#index), and after it if it succeeds (#next). */
	readonly #index: number;
	readonly #next: number;
	#nextContainer: number;

	constructor(view: WriteView, request: V2Request) {
		const state = readState(view);
		this.#view = view;
		this.#request = request;
		this.#names = splitPath(request.path);
		this.#path = joinPath(this.#names);
		this.isRoot = this.#names.length === 0;
		this.#index = state.index;
		this.#next = state.index + 1;
		this.#nextContainer = state.nextContainer;
	}

	set(): V2Result {
		const found = this.#find(this.#names);
		if (!found.ok && found.error !== 'key_not_found') {
			return found;
		}
		if (!found.ok) {
			return this.#request.refresh ? found : this.#add('set', this.#names);
		}
		if (found.node.kind === NODE_KIND.directory) {
			return this.#refuse('not_a_file', this.#path);
		}
		// A set creates a new node with a new createdIndex, and discards the old TTL. With dir=true, a directory replaces the file.
		const node = this.#newNode(this.#newValue(found.node));
		dropDeadline(this.#view, found.node);
		this.#put(found.parent, node);
		return this.#done('set', nodeInfoOf(this.#path, node), this.#infoOf(found.node));
	}

	create(names = this.#names): V2Result {
		const found = this.#find(names);
		if (found.ok) {
			return this.#refuse('already_exists', joinPath(names));
		}
		return found.error === 'key_not_found' ? this.#add('create', names) : found;
	}

	createInOrder(): V2Result {
		return this.create([...this.#names, encoder.encode(String(this.#next).padStart(IN_ORDER_DIGITS, '0'))]);
	}

	update(): V2Result {
		const found = this.#find(this.#names);
		if (!found.ok) {
			return found;
		}
		if (found.node.kind === NODE_KIND.file) {
			return this.#rewrite('update', found);
		}
		if (this.#request.value.length > 0 || this.#request.filesOnly === true) {
			return this.#refuse('not_a_file', this.#path);
		}
		// An etcd quirk: the event shows the new index, but the directory keeps its old modifiedIndex.
		dropDeadline(this.#view, found.node);
		const deadline = this.#request.isFromEtcd === true ? this.#deadlineAsInEtcd(found.node) : this.#deadline();
		const node = { ...found.node, ...deadline };
		this.#put(found.parent, node);
		return this.#done('update', { ...this.#infoOf(node), modifiedIndex: this.#next }, this.#infoOf(found.node));
	}

	compareAndSwap(): V2Result {
		const found = this.#findEqual();
		return found.ok ? this.#rewrite('compareAndSwap', found) : found;
	}

	delete(): V2Result {
		const found = this.#find(this.#names);
		if (!found.ok) {
			return found;
		}
		const { directory, recursive } = this.#request;
		if (found.node.kind === NODE_KIND.directory && !recursive) {
			if (!directory) {
				return this.#refuse('not_a_file', this.#path);
			}
			if (hasChildren(this.#view, found.node)) {
				return this.#refuse('directory_not_empty', this.#path);
			}
		}
		return this.#remove('delete', found);
	}

	compareAndDelete(): V2Result {
		const found = this.#findEqual();
		return found.ok ? this.#remove('compareAndDelete', found) : found;
	}

	/** Returns the file at the path if the request's comparisons hold. Each failed comparison is reported as [given != actual]. */
	#findEqual(): Found | V2Failure {
		const found = this.#find(this.#names);
		if (!found.ok) {
			return found;
		}
		if (found.node.kind === NODE_KIND.directory) {
			return this.#refuse('not_a_file', this.#path);
		}
		const { prevValue, prevIndex } = this.#request;
		const causes: Uint8Array[] = [];
		if (prevValue.length > 0 && !equalBytes(prevValue, found.node.value)) {
			causes.push(encoder.encode('['), prevValue, encoder.encode(' != '), found.node.value, encoder.encode(']'));
		}
		if (prevIndex !== 0n && prevIndex !== BigInt(found.node.modifiedIndex)) {
			causes.push(encoder.encode(`${causes.length > 0 ? ' ' : ''}[${prevIndex} != ${found.node.modifiedIndex}]`));
		}
		return causes.length === 0 ? found : this.#refuse('compare_failed', concatBytes(causes));
	}

	#find(names: readonly Name[]): Found | V2Failure {
		return walk(this.#view, names, this.#index);
	}

	/** Adds a new node. Missing parents are created as directories, with the same createdIndex as the new node. */
	#add(action: V2Action, names: readonly Name[]): V2Result {
		const node = this.#newNode(this.#request.value);
		let parent = ROOT;
		for (const name of names.slice(0, -1)) {
			parent = findChild(this.#view, parent, name) ?? this.#addDirectory(parent, name);
			assert(parent.kind === NODE_KIND.directory, 'parent is a file, but walk() did not reject the path');
		}
		this.#put(parent, node, names);
		return this.#done(action, nodeInfoOf(this.#pathOf(names), node), null);
	}

	#addDirectory(parent: NodeRecord, name: Name): NodeRecord {
		const node = this.#directory();
		putChild(this.#view, { parent, name, node }, this.#takeContainer);
		return node;
	}

	/** Changes a file's value and keeps its createdIndex. The file becomes permanent if the request has no TTL. */
	#rewrite(action: V2Action, found: Found): V2Result {
		const node = { ...found.node, modifiedIndex: this.#next, value: this.#newValue(found.node), ...this.#deadline() };
		dropDeadline(this.#view, found.node);
		this.#put(found.parent, node);
		return this.#done(action, this.#infoOf(node), this.#infoOf(found.node));
	}

	#remove(action: V2Action, found: Found): V2Result {
		removeChild(this.#view, found.parent, must(this.#names.at(-1), 'the name of the node to remove; the root cannot be removed'));
		const before = this.#infoOf(found.node);
		return this.#done(action, { ...before, value: null, modifiedIndex: this.#next, expiration: 0 }, before);
	}

	#newNode(value: Uint8Array): NodeRecord {
		const deadline = this.#request.expiration < EXPIRATION_MIN ? PERMANENT : this.#deadline();
		if (this.#request.directory) {
			return { ...this.#directory(), ...deadline };
		}
		const { expiration, expirationIndex } = deadline;
		return { kind: NODE_KIND.file, createdIndex: this.#next, modifiedIndex: this.#next, expiration, expirationIndex, container: 0, value };
	}

	#directory(): NodeRecord {
		const container = this.#takeContainer();
		return { kind: NODE_KIND.directory, createdIndex: this.#next, modifiedIndex: this.#next, container, value: EMPTY_BYTES, ...PERMANENT };
	}

	/** A refresh keeps the stored value. */
	#newValue(node: NodeRecord): Uint8Array {
		return this.#request.refresh ? node.value : this.#request.value;
	}

	#deadline(): typeof PERMANENT {
		const { expiration } = this.#request;
		return expiration === 0 ? PERMANENT : { expiration, expirationIndex: this.#next };
	}

	/** Derives `expirationIndex` from modifiedIndex, as an import of an etcd snapshot does. Members that replay etcd's WAL must get the same value. */
	#deadlineAsInEtcd({ modifiedIndex }: NodeRecord): typeof PERMANENT {
		const { expiration } = this.#request;
		return expiration === 0 ? PERMANENT : { expiration, expirationIndex: freeDeadlineIndex(this.#view, expiration, modifiedIndex) };
	}

	#put(parent: NodeRecord, node: NodeRecord, names = this.#names): void {
		addDeadline(this.#view, node, this.#pathOf(names));
		putChild(this.#view, { parent, name: must(names.at(-1), 'a node name; the root cannot be written'), node }, this.#takeContainer);
	}

	#pathOf(names: readonly Name[]): Uint8Array {
		return names === this.#names ? this.#path : joinPath(names);
	}

	readonly #takeContainer = (): number => this.#nextContainer++;

	#infoOf(node: NodeRecord): NodeInfo {
		return nodeInfoOf(this.#path, node);
	}

	#done(action: V2Action, node: NodeInfo, prevNode: NodeInfo | null): V2Result {
		writeState(this.#view, { index: this.#next, nextContainer: this.#nextContainer });
		const { now } = this.#request;
		// etcd never treats a create as a refresh, even if the request has the flag.
		const refresh = this.#request.refresh && (action === 'set' || action === 'update' || action === 'compareAndSwap');
		const event = { ok: true, action, index: this.#next, node, prevNode, now, refresh } as const;
		addEvent(this.#view, event);
		return event;
	}

	#refuse(error: V2ErrorName, cause: Uint8Array): V2Failure {
		return refuse(error, cause, this.#index);
	}
}
