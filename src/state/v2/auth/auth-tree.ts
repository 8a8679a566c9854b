/**
 * Stores the users and roles of the v2 API in the v2 tree, so that snapshots and exports include them. Their keys start with 0, a prefix that no
 * client path can reach (v2/layout.ts). Each record is crc u32 | JSON.
 *
 *   0 u48 | "auth/enabled"          whether auth is enabled; absent before the first auth write
 *   0 u48 | "auth/users/" name      0 u48 | "auth/roles/" name
 *
 * Every write increments the v2 index, as it does in etcd, where users and roles are nodes under /2. Watchers are not notified of these writes.
 */
import { assert } from '../../../base/assert.ts';
import { concatBytes, copyBytes } from '../../../base/bytes.ts';
import type { ReadView, WriteView } from '../../../base/engine.ts';
import { FatalError, REBUILD } from '../../../base/exit-codes.ts';
import { encodeJson } from '../../../base/json.ts';
import { V2_AUTH_NAME_BYTES_MAX } from '../../../base/limits.ts';
import { CRC_BYTES, getRecord, putContent } from '../../../base/store-record.ts';
import { TREE } from '../../../base/store-trees.ts';
import { consumeIndexes } from '../event-history.ts';
import { internalKey } from '../layout.ts';
import { type V2Role, type V2User, withRootRole } from './auth-data.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const ENABLED_KEY = internalKey(encoder.encode('auth/enabled'));
const PREFIX = { users: internalKey(encoder.encode('auth/users/')), roles: internalKey(encoder.encode('auth/roles/')) } as const;
/** Before storing its first user or role, etcd uses up four v2 indexes: it creates three directories and writes enabled=false. */
const INDEXES_OF_FIRST_WRITE = 4;

export type AuthKind = keyof typeof PREFIX;

export function isV2AuthEnabled(view: ReadView): boolean {
	return readRecord(view, ENABLED_KEY) === true;
}

export function readUser(view: ReadView, name: Uint8Array): V2User | null {
	const user = isName(name) ? (readRecord(view, keyOf('users', name)) as V2User | null) : null;
	return user === null ? null : withRootRole(user);
}

/** Returns only stored roles, not the built-in root role. */
export function readRole(view: ReadView, name: Uint8Array): V2Role | null {
	return isName(name) ? (readRecord(view, keyOf('roles', name)) as V2Role | null) : null;
}

/** Sorted bytewise. */
export function listNames(view: ReadView, kind: AuthKind): Uint8Array[] {
	const names: Uint8Array[] = [];
	const lo = PREFIX[kind];
	const hi = copyBytes(lo);
	// Increment the trailing slash to get the end of the prefix range.
	hi[hi.length - 1] = (hi.at(-1) ?? 0) + 1;
	view.scan(TREE.v2, lo, hi, (key) => {
		names.push(copyBytes(key.subarray(lo.length)));
		return true;
	});
	return names;
}

/** Initializes the auth records on first use. Must be called before any write or attempted removal. */
export function prepare(view: WriteView): void {
	if (view.get(TREE.v2, ENABLED_KEY) === null) {
		consumeIndexes(view, INDEXES_OF_FIRST_WRITE);
		putContent(view, TREE.v2, ENABLED_KEY, encodeJson(false));
	}
}

export function writeEnabled(view: WriteView, enabled: boolean): void {
	write(view, ENABLED_KEY, enabled);
}

export function writeUser(view: WriteView, user: V2User): void {
	write(view, keyOf('users', encoder.encode(user.user)), user);
}

export function writeRole(view: WriteView, role: V2Role): void {
	write(view, keyOf('roles', encoder.encode(role.role)), role);
}

/** Returns false if the user or role does not exist. */
export function remove(view: WriteView, kind: AuthKind, name: Uint8Array): boolean {
	prepare(view);
	const found = isName(name) && view.remove(TREE.v2, keyOf(kind, name));
	if (found) {
		consumeIndexes(view, 1);
	}
	return found;
}

function write(view: WriteView, key: Uint8Array, value: V2User | V2Role | boolean): void {
	prepare(view);
	consumeIndexes(view, 1);
	putContent(view, TREE.v2, key, encodeJson(value));
}

function keyOf(kind: AuthKind, name: Uint8Array): Uint8Array {
	assert(isName(name), () => `invalid name length ${name.length}`);
	return concatBytes([PREFIX[kind], name]);
}

/** The store never holds a name over the limit, because requests to create one are rejected. */
function isName(name: Uint8Array): boolean {
	return name.length > 0 && name.length <= V2_AUTH_NAME_BYTES_MAX;
}

/** Returns null if the record does not exist. A record with a valid checksum is trusted without further validation. */
function readRecord(view: ReadView, key: Uint8Array): unknown {
	const bytes = getRecord(view, TREE.v2, key);
	if (bytes === null) {
		return null;
	}
	try {
		return JSON.parse(decoder.decode(bytes.subarray(CRC_BYTES)));
	} catch {
		throw new FatalError('store_damaged', `v2 auth: a user or role record is not valid JSON; ${REBUILD}`);
	}
}
