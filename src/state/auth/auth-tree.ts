/**
 * Stores users, roles and the auth-enabled flag in the `auth` tree. The tree is replicated state, which only commands may change (execute.ts). It is
 * hashed, snapshotted and wiped together with the store's other trees. It also holds the simple tokens (token-tree.ts).
 *
 *   'S'            -> crc u32 | enabled u8 | revision u48 | changes u48
 *   'U' name       -> user                    'R' name -> role                    (auth-record.ts)
 */

import { assert } from '../../base/assert.ts';
import { prependByte } from '../../base/bytes.ts';
import type { ReadView, WriteView } from '../../base/engine.ts';
import { CRC_BYTES, getRecord, listRecords, putRecord } from '../../base/store-record.ts';
import { TREE } from '../../base/store-trees.ts';
import { decodeExactly } from '../../base/text-encoding.ts';
import { readUint48, UINT48_BYTES, writeUint48 } from '../../base/uint48.ts';
import { decodeRole, decodeUser, encodeRole, encodeUser } from './auth-record.ts';
import { isStorableName, type Role, type User } from './operations.ts';

export interface AuthState {
	readonly enabled: boolean;
	/** etcd's auth revision: 1 in a new store, and incremented by every change except enabling auth. */
	readonly revision: number;
	/** Incremented by every change, including enabling auth. A cached copy of the tree is valid while this counter is unchanged. */
	readonly changes: number;
}

export const NEW_AUTH_STATE: AuthState = { enabled: false, revision: 1, changes: 0 };

const STATE_KEY = new Uint8Array([0x53]);
const USER = 0x55;
const ROLE = 0x52;
const REVISION_AT = CRC_BYTES + 1;
const CHANGES_AT = REVISION_AT + UINT48_BYTES;
const STATE_BYTES = CHANGES_AT + UINT48_BYTES;
const encoder = new TextEncoder();

export function readAuthState(view: ReadView): AuthState {
	const bytes = getRecord(view, TREE.auth, STATE_KEY);
	if (bytes === null) {
		return NEW_AUTH_STATE;
	}
	assert(bytes.length === STATE_BYTES, () => `auth state record has an invalid length of ${bytes.length} bytes`);
	return { enabled: bytes[CRC_BYTES] === 1, revision: readUint48(bytes, REVISION_AT), changes: readUint48(bytes, CHANGES_AT) };
}

export function writeAuthState(view: WriteView, { enabled, revision, changes }: AuthState): void {
	assert(revision >= 1, () => `invalid auth revision ${revision}`);
	const bytes = new Uint8Array(STATE_BYTES);
	bytes[CRC_BYTES] = enabled ? 1 : 0;
	writeUint48(bytes, REVISION_AT, revision);
	writeUint48(bytes, CHANGES_AT, changes);
	putRecord(view, TREE.auth, STATE_KEY, bytes);
}

export interface Change {
	/** Unchanged by default. */
	readonly enabled?: boolean;
	/** Increments the auth revision, which makes earlier tokens and requests stale. False by default. */
	readonly isNewRevision?: boolean;
}

/** Must be called for every change to the tree, except token changes, so that cached copies are rebuilt. */
export function noteChange(view: WriteView, { enabled, isNewRevision = false }: Change): void {
	const state = readAuthState(view);
	writeAuthState(view, {
		enabled: enabled ?? state.enabled,
		revision: state.revision + (isNewRevision ? 1 : 0),
		changes: state.changes + 1,
	});
}

/** Returns the User.credential (password version) to store with a new password. Must be called before noteChange. */
export function nextCredential(view: ReadView): number {
	return readAuthState(view).changes + 1;
}

export function readUser(view: ReadView, name: string): User | null {
	return readNamed(view, USER, name, decodeUser);
}

export function putUser(view: WriteView, user: User): void {
	assert(user.name !== '' && isStorableName(user.name), () => `invalid user name of ${user.name.length} characters`);
	putRecord(view, TREE.auth, keyOf(USER, user.name), encodeUser(user));
}

export function removeUser(view: WriteView, name: string): void {
	view.remove(TREE.auth, keyOf(USER, name));
}

/** Sorted bytewise by name. */
export function readUsers(view: ReadView): User[] {
	return readAll(view, USER, decodeUser);
}

export function readRole(view: ReadView, name: string): Role | null {
	return readNamed(view, ROLE, name, decodeRole);
}

export function putRole(view: WriteView, role: Role): void {
	assert(role.name !== '' && isStorableName(role.name), () => `invalid role name of ${role.name.length} characters`);
	putRecord(view, TREE.auth, keyOf(ROLE, role.name), encodeRole(role));
}

export function removeRole(view: WriteView, name: string): void {
	view.remove(TREE.auth, keyOf(ROLE, name));
}

/** Sorted bytewise by name. */
export function readRoles(view: ReadView): Role[] {
	return readAll(view, ROLE, decodeRole);
}

type Decode<T> = (name: string, bytes: Uint8Array) => T;

function readNamed<T>(view: ReadView, kind: number, name: string, decode: Decode<T>): T | null {
	const bytes = isStorableName(name) ? getRecord(view, TREE.auth, keyOf(kind, name)) : null;
	return bytes === null ? null : decode(name, bytes);
}

function readAll<T>(view: ReadView, kind: number, decode: Decode<T>): T[] {
	return listRecords(view, TREE.auth, kind, (bytes, key) => decode(decodeExactly(key.subarray(1)), bytes));
}

function keyOf(kind: number, name: string): Uint8Array {
	return prependByte(kind, encoder.encode(name));
}

/**
 * Normalizes auth state that was imported from etcd. The two counters that etcd lacks (AuthState.changes and User.credential) are derived from etcd's
 * state, so that members agree on them even if they switch from etcd to quorate at different log positions.
 * Derives AuthState.changes from the auth revision and the enabled flag, because enabling auth does not increment the revision.
 */
export function writeEtcdAuthState(view: WriteView, { enabled, revision }: Omit<AuthState, 'changes'>): void {
	writeAuthState(view, { enabled, revision, changes: 2 * revision + (enabled ? 1 : 0) });
}

/** Must be called after applying a change from etcd's log. Resets every User.credential to 0 and recomputes AuthState.changes. */
export function normalizeEtcdAuth(view: WriteView): void {
	for (const user of readUsers(view).filter(({ credential }) => credential !== 0)) {
		putUser(view, { ...user, credential: 0 });
	}
	const before = readAuthState(view);
	writeEtcdAuthState(view, before);
	assert(readAuthState(view).changes >= before.changes, () => `auth change count decreased from ${before.changes}`);
}
