/**
 * Reads etcd's v2 store, which every .snap file contains as JSON. The store holds the members and, up to etcd 3.5, the v2 keys.
 *
 *   snappb.Snapshot   crc = 1 (CRC-32C of data), data = 2: a raftpb.Snapshot, whose data = 1 is the JSON
 *   /0/members/ID/raftAttributes, /0/members/ID/attributes, /0/removed_members/ID, /0/version      /1/... user keys      /2/... v2 auth
 */
import { crc32c } from '../../../base/crc32c.ts';
import { parseObject } from '../../../base/json.ts';
import { readProtoFields } from '../../../protocol/etcdpb/proto-reader.ts';
import type { MemberRecord } from '../../../state/members/record.ts';
import { damagedWal } from '../wal/wal-records.ts';

export interface V2Node {
	readonly Path: string;
	readonly CreatedIndex: number;
	readonly ModifiedIndex: number;
	readonly ExpireTime: string;
	readonly Value: string;
	/** Null for a file node. */
	readonly Children: { readonly [name: string]: V2Node } | null;
}

/** A node as it appears in an event. */
export interface V2EventNode {
	readonly key?: string;
	readonly value?: string;
	readonly dir?: boolean;
	readonly expiration?: string;
	readonly modifiedIndex?: number;
	readonly createdIndex?: number;
}

export interface V2StoredEvent {
	readonly action: string;
	readonly node: V2EventNode;
	readonly prevNode?: V2EventNode;
	readonly refresh?: boolean;
}

export interface V2Store {
	readonly Root: V2Node;
	readonly CurrentIndex: number;
	readonly WatcherHub?: { readonly EventHistory?: { readonly Queue?: { readonly Events?: readonly (V2StoredEvent | null)[] } } };
}

export type StoredMember = Omit<MemberRecord, 'slot'>;

const decoder = new TextDecoder();

/** `name` is for error messages. Returns null if the file is corrupt, so that the caller can try an older one. */
export function readSnapshotFile(bytes: Uint8Array, name: string): V2Store | null {
	const outer = readProtoFields(bytes);
	const data = outer?.findLast(({ number }) => number === 2)?.bytes;
	const checksum = Number(outer?.findLast(({ number }) => number === 1)?.value ?? 0n);
	if (data === undefined || data === null || crc32c(data) !== checksum) {
		return null;
	}
	const json = readProtoFields(data)?.findLast(({ number }) => number === 1)?.bytes;
	const store = parseObject(decoder.decode(json ?? undefined)) as V2Store | null;
	if (store?.Root?.Path === '/' && Number.isSafeInteger(store.CurrentIndex)) {
		return store;
	}
	throw damagedWal(name, 'the snapshot contains no v2 store');
}

/** Sorted by ID. */
export function membersOf({ Root }: V2Store): readonly StoredMember[] {
	const members = childOf(childOf(Root, '0'), 'members')?.Children ?? {};
	return Object.entries(members)
		.sort(([a], [b]) => (a < b ? -1 : 1))
		.map(([id, node]) => toStoredMember(id, { ...parse(childOf(node, 'raftAttributes')?.Value), ...parse(childOf(node, 'attributes')?.Value) }));
}

/** `fields` is etcd's JSON for the member. */
export function toStoredMember(id: string, fields: Readonly<Record<string, unknown>>): StoredMember {
	return {
		id,
		name: typeof fields['name'] === 'string' ? fields['name'] : '',
		peerUrls: texts(fields['peerURLs']).sort(),
		clientUrls: texts(fields['clientURLs']),
		learner: fields['isLearner'] === true,
	};
}

export function hasUserKeys({ Root }: V2Store): boolean {
	return Object.keys(childOf(Root, '1')?.Children ?? {}).length > 0;
}

export function removedOf({ Root }: V2Store): readonly string[] {
	return Object.keys(childOf(childOf(Root, '0'), 'removed_members')?.Children ?? {});
}

export function childOf(node: V2Node | null, name: string): V2Node | null {
	const children = node?.Children ?? null;
	return children !== null && Object.hasOwn(children, name) ? (children[name] ?? null) : null;
}

function parse(text = '{}'): Readonly<Record<string, unknown>> {
	return JSON.parse(text) as Readonly<Record<string, unknown>>;
}

function texts(value: unknown): string[] {
	return Array.isArray(value) ? value.filter((each) => typeof each === 'string') : [];
}
