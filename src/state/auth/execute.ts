/** Executes auth commands on the store, with etcd's rules and in etcd's order of checks. Invalid input yields an error code, never an exception. */
import type { Index } from '../../base/brand.ts';
import { byBytes, compareBytes, copyBytes, EMPTY_BYTES, equalBytes } from '../../base/bytes.ts';
import type { WriteView } from '../../base/engine.ts';
import { CODES } from '../../base/error-codes.ts';
import { nextCredential, noteChange, putRole, putUser, readAuthState, readRole, readUser, readUsers, removeRole, removeUser } from './auth-tree.ts';
import { isOpenEnd } from './interval-set.ts';
import { type AuthOperation, isStorableName, type Permission, ROOT, type TokenAssignment } from './operations.ts';
import { dropAllTokens, dropTokensOf, putToken } from './token-tree.ts';

type Of<Kind extends AuthOperation['kind']> = Extract<AuthOperation, { readonly kind: Kind }>;
type KeyPair = Pick<Permission, 'key' | 'rangeEnd'>;
type Execute<Operation> = (view: WriteView, operation: Operation, index: Index) => number;

const CHANGED = { isNewRevision: true } as const;
const EXECUTORS: { readonly [Kind in AuthOperation['kind']]: Execute<Of<Kind>> } = {
	auth_enable: executeEnable,
	auth_disable: executeDisable,
	auth_user_add: executeUserAdd,
	auth_user_delete: executeUserDelete,
	auth_user_change_password: executeChangePassword,
	auth_user_grant_role: executeGrantRole,
	auth_user_revoke_role: executeRevokeRole,
	auth_role_add: executeRoleAdd,
	auth_role_delete: executeRoleDelete,
	auth_role_grant_permission: executeGrantPermission,
	auth_role_revoke_permission: executeRevokePermission,
	auth_token_assign: executeAssignToken,
};

/** `index` is the command's log index. Returns 0, or an error code if the command was rejected and nothing changed. */
export function executeAuth(view: WriteView, operation: AuthOperation, index: Index): number {
	const execute = EXECUTORS[operation.kind] as Execute<AuthOperation>;
	return execute(view, operation, index);
}

/** Idempotent. As in etcd, enabling auth does not increment the auth revision. */
function executeEnable(view: WriteView): number {
	if (readAuthState(view).enabled) {
		return CODES.ok.code;
	}
	const root = readUser(view, ROOT);
	if (root === null) {
		return CODES.root_user_missing.code;
	}
	if (!root.roles.includes(ROOT)) {
		return CODES.root_role_missing.code;
	}
	noteChange(view, { enabled: true });
	return CODES.ok.code;
}

function executeDisable(view: WriteView): number {
	if (readAuthState(view).enabled) {
		dropAllTokens(view);
		noteChange(view, { enabled: false, isNewRevision: true });
	}
	return CODES.ok.code;
}

/** Checks the user again: since the API worker verified the password, the password may have changed or the user may have been recreated. */
function executeAssignToken(view: WriteView, { user, credential, hash }: TokenAssignment, index: Index): number {
	if (!readAuthState(view).enabled) {
		return CODES.auth_not_enabled.code;
	}
	const known = readUser(view, user);
	if (known === null || known.noPassword) {
		return CODES.auth_failed.code;
	}
	if (known.credential !== credential) {
		return CODES.credential_changed.code;
	}
	putToken(view, { user, index, hash });
	return CODES.ok.code;
}

function executeUserAdd(view: WriteView, { name, hashedPassword, noPassword }: Of<'auth_user_add'>): number {
	if (name === '') {
		return CODES.user_empty.code;
	}
	if (!isStorableName(name)) {
		return CODES.auth_name_too_long.code;
	}
	if (readUser(view, name) !== null) {
		return CODES.user_exists.code;
	}
	const passwordHash = noPassword ? EMPTY_BYTES : decodeBase64(hashedPassword);
	if (passwordHash === null) {
		return CODES.no_password_user.code;
	}
	putUser(view, { name, passwordHash, noPassword, roles: [], credential: nextCredential(view) });
	noteChange(view, CHANGED);
	return CODES.ok.code;
}

function executeUserDelete(view: WriteView, { name }: Of<'auth_user_delete'>): number {
	if (name === ROOT && readAuthState(view).enabled) {
		return CODES.invalid_auth_management.code;
	}
	if (readUser(view, name) === null) {
		return CODES.user_not_found.code;
	}
	removeUser(view, name);
	dropTokensOf(view, name);
	noteChange(view, CHANGED);
	return CODES.ok.code;
}

/** For a user created with noPassword, the new password is ignored, but the user's tokens are still invalidated, as in etcd. */
function executeChangePassword(view: WriteView, { name, hashedPassword }: Of<'auth_user_change_password'>): number {
	const user = readUser(view, name);
	if (user === null) {
		return CODES.user_not_found.code;
	}
	const passwordHash = user.noPassword ? EMPTY_BYTES : decodeBase64(hashedPassword);
	if (passwordHash === null) {
		return CODES.no_password_user.code;
	}
	putUser(view, { ...user, passwordHash, credential: nextCredential(view) });
	dropTokensOf(view, name);
	noteChange(view, CHANGED);
	return CODES.ok.code;
}

/** The root role need not exist. Granting a role that the user already has is a no-op. */
function executeGrantRole(view: WriteView, { user: name, role }: Of<'auth_user_grant_role'>): number {
	const user = readUser(view, name);
	if (user === null) {
		return CODES.user_not_found.code;
	}
	if (role !== ROOT && readRole(view, role) === null) {
		return CODES.role_not_found.code;
	}
	if (!user.roles.includes(role)) {
		putUser(view, { ...user, roles: [...user.roles, role].sort(byBytes) });
		noteChange(view, CHANGED);
	}
	return CODES.ok.code;
}

function executeRevokeRole(view: WriteView, { user: name, role }: Of<'auth_user_revoke_role'>): number {
	if (name === ROOT && role === ROOT && readAuthState(view).enabled) {
		return CODES.invalid_auth_management.code;
	}
	const user = readUser(view, name);
	if (user === null) {
		return CODES.user_not_found.code;
	}
	if (!user.roles.includes(role)) {
		return CODES.role_not_granted.code;
	}
	putUser(view, { ...user, roles: user.roles.filter((each) => each !== role) });
	noteChange(view, CHANGED);
	return CODES.ok.code;
}

function executeRoleAdd(view: WriteView, { name }: Of<'auth_role_add'>): number {
	if (name === '') {
		return CODES.role_empty.code;
	}
	if (!isStorableName(name)) {
		return CODES.auth_name_too_long.code;
	}
	if (readRole(view, name) !== null) {
		return CODES.role_exists.code;
	}
	putRole(view, { name, permissions: [] });
	noteChange(view, CHANGED);
	return CODES.ok.code;
}

/** Also revokes the role from all users. */
function executeRoleDelete(view: WriteView, { role }: Of<'auth_role_delete'>): number {
	if (role === ROOT && readAuthState(view).enabled) {
		return CODES.invalid_auth_management.code;
	}
	if (readRole(view, role) === null) {
		return CODES.role_not_found.code;
	}
	removeRole(view, role);
	for (const user of readUsers(view)) {
		if (user.roles.includes(role)) {
			putUser(view, { ...user, roles: user.roles.filter((each) => each !== role) });
		}
	}
	noteChange(view, CHANGED);
	return CODES.ok.code;
}

/** Replaces an existing permission with the same key and range end. */
function executeGrantPermission(view: WriteView, { role: name, permission }: Of<'auth_role_grant_permission'>): number {
	if (permission === null) {
		return CODES.permission_not_given.code;
	}
	if (!isGrantable(permission)) {
		return CODES.invalid_auth_management.code;
	}
	const role = readRole(view, name);
	if (role === null) {
		return CODES.role_not_found.code;
	}
	const { type, key, rangeEnd } = permission;
	const others = role.permissions.filter((each) => !isSamePair(each, permission));
	putRole(view, { name, permissions: [...others, { type, key: copyBytes(key), rangeEnd: copyBytes(rangeEnd) }].sort(byPair) });
	noteChange(view, CHANGED);
	return CODES.ok.code;
}

function executeRevokePermission(view: WriteView, { role: name, ...pair }: Of<'auth_role_revoke_permission'>): number {
	const role = readRole(view, name);
	if (role === null) {
		return CODES.role_not_found.code;
	}
	const permissions = role.permissions.filter((each) => !isSamePair(each, pair));
	if (permissions.length === role.permissions.length) {
		return CODES.permission_not_granted.code;
	}
	putRole(view, { name, permissions });
	noteChange(view, CHANGED);
	return CODES.ok.code;
}

/** Accepts a single key, a non-empty range, or an open-ended range. The key must not be empty. */
function isGrantable({ key, rangeEnd }: KeyPair): boolean {
	return key.length > 0 && (rangeEnd.length === 0 || isOpenEnd(rangeEnd) || compareBytes(key, rangeEnd) < 0);
}

function isSamePair(a: KeyPair, b: KeyPair): boolean {
	return equalBytes(a.key, b.key) && equalBytes(a.rangeEnd, b.rangeEnd);
}

function byPair(a: Permission, b: Permission): number {
	return compareBytes(a.key, b.key) || compareBytes(a.rangeEnd, b.rangeEnd);
}

const PADDED = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

/** Returns null if the text is not valid padded base64. */
function decodeBase64(text: string): Uint8Array | null {
	return PADDED.test(text) ? Uint8Array.from(Buffer.from(text, 'base64')) : null;
}
