/**
 * Converts the auth state (users, roles, auth revision, enabled flag) to and from etcd's bbolt database. Simple tokens are not exported: they expire
 * within minutes, and etcd keeps them only in memory.
 */

import { byBytes } from '../../base/bytes.ts';
import type { ReadView, WriteView } from '../../base/engine.ts';
import { UINT48_MAX } from '../../base/uint48.ts';
import { putRole, putUser, readAuthState, readRoles, readUsers, writeEtcdAuthState } from '../../state/auth/auth-tree.ts';
import { type AuthData, isStorableName, type Role, type User } from '../../state/auth/operations.ts';
import { decodeEtcdRole, decodeEtcdUser, ETCD_AUTH_ENABLED, ETCD_AUTH_REVISION, encodeEtcdRole, encodeEtcdUser } from './bbolt/etcd-auth-schema.ts';
import { encodeUint64 } from './bbolt/etcd-schema.ts';
import type { BboltFileReader, Entry } from './bbolt/file-reader.ts';
import { damagedPage } from './bbolt/format.ts';

export type Pair = readonly [key: Uint8Array, value: Uint8Array];

const encoder = new TextEncoder();

/** Returns no records if auth was never modified. etcd creates missing records itself. */
export function authRecords(view: ReadView): readonly Pair[] {
	const { enabled, revision, changes } = readAuthState(view);
	return changes === 0
		? []
		: [
				[encoder.encode(ETCD_AUTH_ENABLED), Uint8Array.of(enabled ? 1 : 0)],
				[encoder.encode(ETCD_AUTH_REVISION), encodeUint64(BigInt(revision))],
			];
}

export function userRecords(view: ReadView): readonly Pair[] {
	return readUsers(view).map(({ name, passwordHash, noPassword, roles }) => [
		encoder.encode(name),
		encodeEtcdUser({ name, password: passwordHash, roles, noPassword }),
	]);
}

export function roleRecords(view: ReadView): readonly Pair[] {
	return readRoles(view).map(({ name, permissions }) => [encoder.encode(name), encodeEtcdRole({ name, permissions })]);
}

/** Reads and validates the whole auth state. Returns null if auth was never configured. */
export function readEtcdAuth(reader: BboltFileReader): AuthData | null {
	const users = Array.from(reader.entries('authUsers'), toUser);
	const roles = Array.from(reader.entries('authRoles'), toRole);
	const flags = new Map(Array.from(reader.entries('auth'), (entry) => [Buffer.from(entry.key).toString(), entry]));
	const enabled = flags.get(ETCD_AUTH_ENABLED)?.value[0] === 1;
	const revision = toRevision(flags.get(ETCD_AUTH_REVISION) ?? null);
	return users.length === 0 && roles.length === 0 && !enabled && revision === 1 ? null : { enabled, revision, users, roles };
}

export function importAuth(view: WriteView, { enabled, revision, users, roles }: AuthData): void {
	for (const user of users) {
		putUser(view, user);
	}
	for (const role of roles) {
		putRole(view, role);
	}
	writeEtcdAuthState(view, { enabled, revision });
}

function toUser({ key, value, page }: Entry): User {
	const user = decodeEtcdUser(value);
	if (user === null || !nameMatchesKey(user.name, key)) {
		throw damagedPage(page, 'invalid user record in bucket "authUsers", or its name does not match its key');
	}
	const { name, password, noPassword, roles } = user;
	return { name, passwordHash: password, noPassword, roles: [...new Set(roles)].sort(byBytes), credential: 0 };
}

function toRole({ key, value, page }: Entry): Role {
	const role = decodeEtcdRole(value);
	if (role === null || !nameMatchesKey(role.name, key)) {
		throw damagedPage(page, 'invalid role record in bucket "authRoles", or its name does not match its key');
	}
	return role;
}

function nameMatchesKey(name: string, key: Uint8Array): boolean {
	return name !== '' && isStorableName(name) && Buffer.compare(encoder.encode(name), key) === 0;
}

/** Defaults to 1, as on etcd's first start. */
function toRevision(entry: Entry | null): number {
	if (entry === null) {
		return 1;
	}
	const revision = entry.value.length === 8 ? Buffer.from(entry.value).readBigUInt64BE() : 0n;
	if (revision < 1n || revision > BigInt(UINT48_MAX)) {
		throw damagedPage(entry.page, 'invalid auth revision in bucket "auth"');
	}
	return Number(revision);
}
