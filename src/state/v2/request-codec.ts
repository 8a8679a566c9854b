/**
 * Encodes a v2 mutation as the body of a command (COMMAND_KIND.v2). server/v2 builds it from a parsed request, and execute.ts reads it.
 *
 *   version u8 (2) | operation u8 | flags u8 | prevIndex u64 | now ms u48 | expiration ms u48 | path length u32 | prevValue length u32 | path | prevValue | value
 *
 * If the request has a user, the user name precedes the path: length u16 | user. Format version 1, which has no `now` field, can still occur in a
 * replayed log.
 */
import { assert } from '../../base/assert.ts';
import { ByteArena } from '../../base/byte-arena.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { V2_AUTH_NAME_BYTES_MAX } from '../../base/limits.ts';
import { readUint48, UINT48_BYTES, writeUint48 } from '../../base/uint48.ts';

/** The operation that the request's parameters select. The numbers are stored on disk and must never be reused. */
export const V2_OPERATION = {
	set: 1,
	create: 2,
	create_in_order: 3,
	update: 4,
	compare_and_swap: 5,
	delete: 6,
	compare_and_delete: 7,
} as const;
export type V2Operation = (typeof V2_OPERATION)[keyof typeof V2_OPERATION];

export interface V2Request {
	readonly operation: V2Operation;
	readonly path: Uint8Array;
	readonly directory: boolean;
	readonly recursive: boolean;
	readonly value: Uint8Array;
	/** Not compared if empty. */
	readonly prevValue: Uint8Array;
	/** The expected modifiedIndex, which can be any uint64. Not compared if 0. */
	readonly prevIndex: bigint;
	/** Omits node and prevNode from the response (noValueOnSuccess). */
	readonly quiet: boolean;
	/** Changes only the TTL and keeps the stored value. */
	readonly refresh: boolean;
	/** The time at which the API worker received the request, in Unix milliseconds. All members compute TTLs from this time. */
	readonly now: number;
	/** Unix time in milliseconds, or 0 for a permanent node. */
	readonly expiration: number;
	/** The authenticated user. Absent or empty for a guest; while auth is disabled, every caller is a guest. */
	readonly user?: Uint8Array;
	/** True if the request was imported from etcd's WAL. */
	readonly isFromEtcd?: boolean;
	/** Restricts an update to files, as in etcd 3.5, which rejects updates of directories. */
	readonly filesOnly?: boolean;
}

export const V2_DEFAULTS = {
	directory: false,
	recursive: false,
	value: EMPTY_BYTES,
	prevValue: EMPTY_BYTES,
	prevIndex: 0n,
	quiet: false,
	refresh: false,
};

const VERSION = 2;
const HEADER_BYTES = 31;
const VERSION_WITHOUT_NOW = 1;
const FLAG = { directory: 1, recursive: 2, quiet: 4, refresh: 8, user: 16, isFromEtcd: 32, filesOnly: 64 } as const;
const FLAGS_KNOWN = 127;
const USER_LENGTH_BYTES = 2;
const OPERATIONS: ReadonlySet<number> = new Set(Object.values(V2_OPERATION));
const arena = new ByteArena(2 ** 13);

export function encodeV2Request(request: V2Request): Uint8Array {
	assert(request.prevIndex >= 0n && request.prevIndex < 2n ** 64n, () => `prevIndex ${request.prevIndex} is not a uint64`);
	const user = request.user ?? EMPTY_BYTES;
	assert(user.length <= V2_AUTH_NAME_BYTES_MAX, () => `user name of ${user.length} bytes is too long`);
	const pathAt = HEADER_BYTES + (user.length === 0 ? 0 : USER_LENGTH_BYTES + user.length);
	const prevValueAt = pathAt + request.path.length;
	const valueAt = prevValueAt + request.prevValue.length;
	const bytes = arena.takeToFill(valueAt + request.value.length);
	const view = new DataView(bytes.buffer, bytes.byteOffset);
	bytes[0] = VERSION;
	bytes[1] = request.operation;
	bytes[2] = flagsOf(request);
	view.setBigUint64(3, request.prevIndex);
	writeUint48(bytes, 11, request.now);
	writeUint48(bytes, 17, request.expiration);
	view.setUint32(23, request.path.length);
	view.setUint32(27, request.prevValue.length);
	if (user.length > 0) {
		view.setUint16(HEADER_BYTES, user.length);
		bytes.set(user, HEADER_BYTES + USER_LENGTH_BYTES);
	}
	bytes.set(request.path, pathAt);
	bytes.set(request.prevValue, prevValueAt);
	bytes.set(request.value, valueAt);
	return bytes;
}

function flagsOf({ directory, recursive, quiet, refresh, user, isFromEtcd, filesOnly }: V2Request): number {
	const basic = (directory ? FLAG.directory : 0) | (recursive ? FLAG.recursive : 0) | (quiet ? FLAG.quiet : 0) | (refresh ? FLAG.refresh : 0);
	const etcdFlags = (isFromEtcd === true ? FLAG.isFromEtcd : 0) | (filesOnly === true ? FLAG.filesOnly : 0);
	return basic | etcdFlags | (user === undefined || user.length === 0 ? 0 : FLAG.user);
}

/** Returns null if the bytes are malformed or have an unknown format version. The byte fields of the result are views of `bytes`. */
export function decodeV2Request(bytes: Uint8Array): V2Request | null {
	const headerBytes = bytes[0] === VERSION_WITHOUT_NOW ? HEADER_BYTES - UINT48_BYTES : HEADER_BYTES;
	const isKnown = (bytes[0] === VERSION || bytes[0] === VERSION_WITHOUT_NOW) && OPERATIONS.has(bytes[1] as number);
	if (!isKnown || bytes.length < headerBytes) {
		return null;
	}
	const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
	const flags = bytes[2] as number;
	const user = (flags & FLAG.user) === 0 ? null : readUser(bytes, view, headerBytes);
	const pathAt = headerBytes + (user === null ? 0 : USER_LENGTH_BYTES + user.length);
	const prevValueAt = pathAt + view.getUint32(headerBytes - 8);
	const valueAt = prevValueAt + view.getUint32(headerBytes - 4);
	if (valueAt > bytes.length || flags > FLAGS_KNOWN) {
		return null;
	}
	return {
		operation: bytes[1] as V2Operation,
		path: bytes.subarray(pathAt, prevValueAt),
		directory: (flags & FLAG.directory) !== 0,
		recursive: (flags & FLAG.recursive) !== 0,
		value: bytes.subarray(valueAt),
		prevValue: bytes.subarray(prevValueAt, valueAt),
		prevIndex: view.getBigUint64(3),
		quiet: (flags & FLAG.quiet) !== 0,
		refresh: (flags & FLAG.refresh) !== 0,
		now: bytes[0] === VERSION ? readUint48(bytes, 11) : 0,
		expiration: readUint48(bytes, headerBytes - 14),
		...(user === null || user.length === 0 ? null : { user }),
		...((flags & FLAG.isFromEtcd) === 0 ? null : { isFromEtcd: true }),
		...((flags & FLAG.filesOnly) === 0 ? null : { filesOnly: true }),
	};
}

/** Does not check for truncation. The caller detects a truncated name when it checks that the path fits in the input. */
function readUser(bytes: Uint8Array, view: DataView, at: number): Uint8Array {
	const length = at + USER_LENGTH_BYTES <= bytes.length ? view.getUint16(at) : 0;
	return bytes.subarray(at + USER_LENGTH_BYTES, at + USER_LENGTH_BYTES + length);
}

/** Selects the operation as etcd does. `compares` is true if the request has a prevIndex or a prevValue. */
export function operationOf(
	method: string,
	{ compares, prevExist }: { readonly compares: boolean; readonly prevExist: boolean | null },
): V2Operation {
	if (method === 'DELETE') {
		return compares ? V2_OPERATION.compare_and_delete : V2_OPERATION.delete;
	}
	if (method === 'POST') {
		return V2_OPERATION.create_in_order;
	}
	if (prevExist === false) {
		return V2_OPERATION.create;
	}
	if (compares) {
		return V2_OPERATION.compare_and_swap;
	}
	return prevExist === true ? V2_OPERATION.update : V2_OPERATION.set;
}
