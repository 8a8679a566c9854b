/** Translates an etcd WAL entry into a quorate command. Reads and etcd-internal requests become no-ops, so that log indexes are preserved. */

import { EMPTY_BYTES, idToHex } from '../../../base/bytes.ts';
import { FatalError } from '../../../base/exit-codes.ts';
import { isStringArray, parseObject } from '../../../base/json.ts';
import { decodeExactly } from '../../../base/text-encoding.ts';
import { COMMAND_KIND, type CommandKind } from '../../../protocol/command.ts';
import { decodeLeaseGrant, encodeLeaseGrant } from '../../../protocol/etcdpb/lease-codec.ts';
import { bytesOf, numberOf, type ProtoField, readProtoFields, unsignedOf } from '../../../protocol/etcdpb/proto-reader.ts';
import type { Identity } from '../../../state/auth/identity.ts';
import { ANONYMOUS } from '../../../state/auth/identity.ts';
import { encodeAddMember, encodeMemberId, encodePublish, encodeUpdateMember } from '../../../state/members/commands.ts';
import { slotOf } from './slots.ts';
import { type EtcdVersionTraits, NO_OP, type TranslatedEntry, unknownEntry } from './translated-entry.ts';
import { translateV2 } from './v2-request.ts';
import { ETCD_ENTRY, type EtcdEntry } from './wal.ts';

/** Options that are the same on all members of a cluster. */
export interface SharedOptions {
	readonly minLeaseTtlSeconds: number;
	readonly learnersMax: number;
}

/** Requests for which etcd checks the user's permissions, by field number in etcdserverpb.InternalRaftRequest. */
const CHECKED_REQUESTS: ReadonlyMap<number, CommandKind> = new Map([
	[4, COMMAND_KIND.put],
	[5, COMMAND_KIND.delete_range],
	[6, COMMAND_KIND.txn],
	[9, COMMAND_KIND.lease_revoke],
	[1000, COMMAND_KIND.auth_enable],
	[1011, COMMAND_KIND.auth_disable],
	[1100, COMMAND_KIND.auth_user_add],
	[1101, COMMAND_KIND.auth_user_delete],
	[1103, COMMAND_KIND.auth_user_change_password],
	[1104, COMMAND_KIND.auth_user_grant_role],
	[1105, COMMAND_KIND.auth_user_revoke_role],
	[1200, COMMAND_KIND.auth_role_add],
	[1201, COMMAND_KIND.auth_role_delete],
	[1203, COMMAND_KIND.auth_role_grant_permission],
	[1204, COMMAND_KIND.auth_role_revoke_permission],
]);
/** Requests that are applied without a permission check. */
const UNCHECKED_REQUESTS: ReadonlyMap<number, CommandKind> = new Map([
	[7, COMMAND_KIND.compact],
	[10, COMMAND_KIND.alarm],
	[11, COMMAND_KIND.lease_checkpoint],
]);
const FIELD = { id: 1, v2: 2, leaseGrant: 8, header: 100, clusterVersion: 1300, memberAttributes: 1301 } as const;
/** Field numbers of the requests that become no-ops: reads, authentication and downgrade state. */
const WITHOUT_EFFECT: ReadonlySet<number> = new Set([3, 1012, 1013, 1102, 1106, 1107, 1202, 1302, 9900]);
const HEADER = { user: 2, authRevision: 3 } as const;
const PASSWORD = { plain: 2, hashed: 4 } as const;
/** The tag bytes of fields 1 and 2, and the continuation bit that marks the two-byte tags of fields 16 and above. */
const TAG = { id: 0x08, v2: 0x12, continued: 0x80 } as const;
const V2_FIELD = { method: 2, path: 3, value: 4 } as const;
const V2_WRITES: ReadonlySet<string> = new Set(['PUT', 'POST', 'DELETE']);

const CHANGE = { add: 0, remove: 1, update: 2, addLearner: 3 } as const;
/** How far etcd advances the v2 index for each membership change. A removal writes two v2 keys. */
const V2_INDEXES = { change: 1, removal: 2 } as const;

/** Throws data_dir_unusable for an unsupported entry. */
export function translateEntry(entry: EtcdEntry, shared: SharedOptions & EtcdVersionTraits): TranslatedEntry {
	if (entry.data.length === 0) {
		return NO_OP;
	}
	if (entry.type === ETCD_ENTRY.members) {
		return translateMemberChange(entry, shared.learnersMax);
	}
	const fields = entry.type === ETCD_ENTRY.normal ? readProtoFields(entry.data) : null;
	if (fields === null) {
		throw unknownEntry(entry, `unknown or malformed entry of type ${entry.type}`);
	}
	// v2 requests are not wrapped in an InternalRaftRequest. They are recognized by the method name in field 2.
	return translateV2(entry, fields, shared) ?? translateRequest(entry, fields, shared);
}

function translateRequest(entry: EtcdEntry, fields: readonly ProtoField[], shared: SharedOptions & EtcdVersionTraits): TranslatedEntry {
	const request = fields.find(({ number }) => number !== FIELD.id && number !== FIELD.header);
	if (request === undefined || WITHOUT_EFFECT.has(request.number)) {
		return NO_OP;
	}
	const { number, bytes } = request;
	const body = bytes ?? EMPTY_BYTES;
	const checkedKind = CHECKED_REQUESTS.get(number);
	if (checkedKind !== undefined) {
		rejectPlaintextPassword(entry, checkedKind, body);
		return { ...NO_OP, kind: checkedKind, identity: identityOf(fields), body };
	}
	const uncheckedKind = UNCHECKED_REQUESTS.get(number);
	if (uncheckedKind !== undefined) {
		return { ...NO_OP, kind: uncheckedKind, body };
	}
	switch (number) {
		case FIELD.leaseGrant:
			return { ...NO_OP, kind: COMMAND_KIND.lease_grant, body: raiseTtl(body, shared) };
		case FIELD.clusterVersion:
			return { ...NO_OP, v2Indexes: 1 };
		case FIELD.memberAttributes:
			return translateAttributes(body);
		case FIELD.v2:
			return translateV2(entry, readProtoFields(body) ?? [], shared) ?? NO_OP;
		default:
			throw unknownEntry(entry, `unknown request type ${number}`);
	}
}

function identityOf(fields: readonly ProtoField[]): Identity {
	const header = readProtoFields(bytesOf(fields, FIELD.header)) ?? [];
	const user = decodeExactly(bytesOf(header, HEADER.user));
	const revision = numberOf(header, HEADER.authRevision);
	return user === '' ? ANONYMOUS : { user, revision };
}

/** Raises the TTL to the configured minimum, as etcd does when it applies a lease grant. */
function raiseTtl(body: Uint8Array, { minLeaseTtlSeconds }: SharedOptions): Uint8Array {
	const grant = decodeLeaseGrant(body);
	return grant === null ? body : encodeLeaseGrant({ id: grant.id, ttl: Math.max(grant.ttl, minLeaseTtlSeconds) });
}

/** Throws if the entry contains only a plaintext password. etcd 3.4 writes such entries, and hashes the password when it applies them. */
function rejectPlaintextPassword(entry: EtcdEntry, kind: CommandKind, body: Uint8Array): void {
	if (kind !== COMMAND_KIND.auth_user_add && kind !== COMMAND_KIND.auth_user_change_password) {
		return;
	}
	const fields = readProtoFields(body) ?? [];
	const has = (wanted: number): boolean => fields.some(({ number, bytes }) => number === wanted && (bytes?.length ?? 0) > 0);
	if (has(PASSWORD.plain) && !has(PASSWORD.hashed)) {
		const advice = 'start etcd again on all members, then stop it with SIGTERM';
		throw new FatalError('data_dir_unusable', `entry ${entry.index} of etcd's WAL contains a password that etcd has not hashed yet: ${advice}`);
	}
}

/** membershippb.ClusterMemberAttrSetRequest: member_ID = 1, member_attributes = 2 (name = 1, client_urls = 2). */
function translateAttributes(body: Uint8Array): TranslatedEntry {
	const fields = readProtoFields(body) ?? [];
	const attributes = readProtoFields(bytesOf(fields, 2)) ?? [];
	const texts = (wanted: number): string[] =>
		attributes.filter(({ number }) => number === wanted).map(({ bytes }) => decodeExactly(bytes ?? EMPTY_BYTES));
	const id = idToHex(unsignedOf(fields, 1));
	return {
		...NO_OP,
		kind: COMMAND_KIND.publish,
		body: encodePublish({ id, name: texts(1).at(-1) ?? '', clientUrls: texts(2) }),
		v2Indexes: 1,
	};
}

/**
 * True if the entry affects state that etcd keeps outside its database: members, the cluster version or the v2 store. Key and lease requests are
 * ruled out without decoding: fields are encoded in numeric order, so these requests start with a one-byte tag instead of the header's two-byte tag.
 */
export function touchesOtherStores({ type, data }: EtcdEntry): boolean {
	const [first = 0] = data;
	if (type !== ETCD_ENTRY.normal || first === TAG.id || first === TAG.v2) {
		return true;
	}
	const fields = first < TAG.continued ? null : readProtoFields(data);
	return fields?.some(({ number }) => number === FIELD.clusterVersion || number === FIELD.memberAttributes) ?? false;
}

/** Returns the cluster version that the entry sets, or null. etcd 3.4 and 3.5 set it with a v2 request. */
export function clusterVersionOf({ type, data }: EtcdEntry): string | null {
	const fields = (type === ETCD_ENTRY.normal ? readProtoFields(data) : null) ?? [];
	if (fields.some(({ number }) => number === FIELD.clusterVersion)) {
		return decodeExactly(bytesOf(readProtoFields(bytesOf(fields, FIELD.clusterVersion)) ?? [], 1));
	}
	return valueAt('/0/version', fields);
}

/** Returns true if the entry enables v2 auth, false if it disables it, and null otherwise. */
export function v2AuthOf({ type, data }: EtcdEntry): boolean | null {
	const value = valueAt('/2/enabled', (type === ETCD_ENTRY.normal ? readProtoFields(data) : null) ?? []);
	return value === null ? null : value === 'true';
}

/** Returns the value that a v2 PUT writes to `path`, or null for any other request. */
function valueAt(path: string, fields: readonly ProtoField[]): string | null {
	const text = (number: number): string => decodeExactly(bytesOf(fields, number));
	return text(V2_FIELD.method) === 'PUT' && text(V2_FIELD.path) === path ? text(V2_FIELD.value) : null;
}

/** True if the entry is a client's write to a v2 key. */
export function isV2Write({ type, data }: EtcdEntry): boolean {
	const fields = (type === ETCD_ENTRY.normal ? readProtoFields(data) : null) ?? [];
	const text = (number: number): string => decodeExactly(bytesOf(fields, number));
	return V2_WRITES.has(text(V2_FIELD.method)) && text(V2_FIELD.path).startsWith('/1/');
}

/**
 * Translates etcd's membership changes into commands. raftpb.ConfChange has type = 2, node_id = 3 and context = 4, which is JSON. IDs are read from
 * the protobuf message, because JavaScript would round the numbers in the JSON.
 */
function translateMemberChange(entry: EtcdEntry, learnersMax: number): TranslatedEntry {
	const fields = readProtoFields(entry.data) ?? [];
	const type = numberOf(fields, 2);
	const id = idToHex(unsignedOf(fields, 3));
	if (type === CHANGE.remove) {
		return { ...NO_OP, kind: COMMAND_KIND.remove_member, body: encodeMemberId({ id }), v2Indexes: V2_INDEXES.removal };
	}
	const context = parseObject(decodeExactly(bytesOf(fields, 4)));
	// A promotion has no URLs, and Go encodes that as null.
	const urls = context?.['peerURLs'] ?? [];
	if (context === null || !isStringArray(urls) || (type !== CHANGE.add && type !== CHANGE.update && type !== CHANGE.addLearner)) {
		throw unknownEntry(entry, `unknown or malformed membership change of type ${type}`);
	}
	const peerUrls = urls.toSorted();
	if (type === CHANGE.update) {
		return { ...NO_OP, kind: COMMAND_KIND.update_member, body: encodeUpdateMember({ id, peerUrls }), v2Indexes: V2_INDEXES.change };
	}
	if (context['isPromote'] === true) {
		return { ...NO_OP, kind: COMMAND_KIND.promote_member, body: encodeMemberId({ id }), v2Indexes: V2_INDEXES.change };
	}
	const learner = type === CHANGE.addLearner || context['isLearner'] === true;
	const body = encodeAddMember({ id, peerUrls, learner, learnersMax, slot: slotOf(id) });
	return { ...NO_OP, kind: COMMAND_KIND.add_member, body, v2Indexes: V2_INDEXES.change };
}
