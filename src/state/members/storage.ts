/**
 * The storage format of the `members` tree (see table.ts). Each record is a checksum followed by JSON, which is easy to read in a dump.
 *
 *   'c' -> ClusterRecord      'm', slot u16 -> MemberRecord      'r', id as hex -> RemovedRecord
 */
import { assert } from '../../base/assert.ts';
import type { Slot } from '../../base/brand.ts';
import type { ReadView, WriteView } from '../../base/engine.ts';
import { decodeJson, encodeJson, isStringArray } from '../../base/json.ts';
import { CRC_BYTES, getJson, listRecords, putContent } from '../../base/store-record.ts';
import { TREE } from '../../base/store-trees.ts';
import type { MemberRecord } from './record.ts';

export interface ClusterRecord {
	readonly clusterId: string;
	/** Index of the entry that last changed the membership. */
	readonly membershipIndex: number;
	/** The slot (Raft ID) for the next new member. Slots are never reused, so a removed member's messages cannot be mistaken for another member's. */
	readonly nextSlot: number;
	/** Set while a member is being replaced, otherwise null. */
	readonly joint: JointRecord | null;
}

/** A joint configuration, in which decisions need a majority of the old voters and a majority of the new voters (Raft thesis, 4.3). */
export interface JointRecord {
	/** The voters of the old configuration. */
	readonly outgoing: readonly Slot[];
	/** The voter being replaced. It is removed when the cluster leaves the joint configuration. */
	readonly leaving: Slot;
}

/** A removed member, whose ID can never be used again. */
export interface RemovedRecord {
	readonly id: string;
	readonly slot: Slot;
}

export const SLOT_MAX = 65_535;
const CLUSTER_KEY = new Uint8Array([0x63]);
const MEMBER_PREFIX = 0x6d;
const REMOVED_PREFIX = 0x72;
const NOT_JOINT = { joint: null };
const HEX_ID = /^[0-9a-f]{1,16}$/;
const encoder = new TextEncoder();

export function readCluster(view: ReadView): ClusterRecord | null {
	const record = getJson<ClusterRecord>(view, TREE.members, CLUSTER_KEY);
	// A stored record may lack the `joint` field.
	return record === null ? null : { ...NOT_JOINT, ...record };
}

export function putCluster(view: WriteView, record: ClusterRecord): void {
	put(view, CLUSTER_KEY, record);
}

/** Returns the members in slot order. */
export function readMembers(view: ReadView): MemberRecord[] {
	return readAll<MemberRecord>(view, MEMBER_PREFIX);
}

export function putMember(view: WriteView, member: MemberRecord): void {
	assert(isStorable(member), () => `invalid record for member ${member.id} in slot ${member.slot}`);
	put(view, memberKey(member.slot), member);
}

/** Removes the member and records its ID as removed. */
export function moveToRemoved(view: WriteView, { id, slot }: MemberRecord): void {
	view.remove(TREE.members, memberKey(slot));
	put(view, removedKey(id), { id, slot });
}

export function isRemoved(view: ReadView, id: string): boolean {
	return view.get(TREE.members, removedKey(id)) !== null;
}

export function readRemoved(view: ReadView): RemovedRecord[] {
	return readAll<RemovedRecord>(view, REMOVED_PREFIX);
}

/** Validates a member or cluster ID. Commands are parsed from JSON, so the types of their fields must be checked at run time. */
export function isId(value: unknown): value is string {
	return typeof value === 'string' && HEX_ID.test(value);
}

export function isStorable(member: MemberRecord): boolean {
	return (
		typeof member === 'object' &&
		member !== null &&
		Number.isInteger(member.slot) &&
		member.slot > 0 &&
		member.slot <= SLOT_MAX &&
		isId(member.id) &&
		typeof member.name === 'string' &&
		isStringArray(member.peerUrls) &&
		isStringArray(member.clientUrls)
	);
}

function memberKey(slot: Slot): Uint8Array {
	return new Uint8Array([MEMBER_PREFIX, slot >>> 8, slot & 0xff]);
}

function removedKey(id: string): Uint8Array {
	return new Uint8Array([REMOVED_PREFIX, ...encoder.encode(id)]);
}

function readAll<T>(view: ReadView, prefix: number): T[] {
	return listRecords(view, TREE.members, prefix, (record) => decodeJson<T>(record.subarray(CRC_BYTES)));
}

function put(view: WriteView, key: Uint8Array, record: ClusterRecord | MemberRecord | RemovedRecord): void {
	putContent(view, TREE.members, key, encodeJson(record));
}
