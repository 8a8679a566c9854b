/**
 * Executes v2 user and role commands in the store and returns the encoded response (v2/response-codec.ts). The checks run in the same transaction as
 * the write, so concurrent changes cannot race. Their order and messages match etcd's. A malformed body never causes an exception.
 */
import { unreachable } from '../../../base/assert.ts';
import { byBytes, equalBytes } from '../../../base/bytes.ts';
import type { WriteView } from '../../../base/engine.ts';
import { V2_AUTH_NAME_BYTES_MAX } from '../../../base/limits.ts';
import { readState } from '../nodes.ts';
import { encodeResponse, type V2Context } from '../response-codec.ts';
import {
	type AuthResponse,
	GUEST_NAME,
	GUEST_ROLE,
	isEmptyPatterns,
	type KeyPatterns,
	type Names,
	printRole,
	printUser,
	ROOT_NAME,
	V2AuthError,
	type V2Role,
	type V2User,
	withRootRole,
} from './auth-data.ts';
import { isV2AuthEnabled, prepare, readRole, readUser, remove, writeEnabled, writeRole, writeUser } from './auth-tree.ts';
import { decodeV2AuthCommand, type PutRole, type PutUser, type V2AuthChange } from './changes.ts';
import { mayAdminister } from './permissions.ts';

const EMPTY_OK: AuthResponse = { status: 200, json: '' };
const UNAUTHORIZED: AuthResponse = { status: 401, json: '{"message":"Insufficient credentials"}' };
const INTERNAL_ERROR: AuthResponse = { status: 500, json: '{"message":"Internal Server Error"}' };

const encoder = new TextEncoder();

/** Runs in the store's transaction. `context` is the log position of the command. */
export function executeV2Auth(view: WriteView, body: Uint8Array, context: V2Context): Uint8Array {
	const command = decodeV2AuthCommand(body);
	let response = INTERNAL_ERROR;
	if (command !== null) {
		response = mayAdminister(view, bytesOf(command.by)) ? change(view, command.change) : UNAUTHORIZED;
	}
	return encodeResponse({ ...response, index: readState(view).index, context });
}

function change(view: WriteView, request: V2AuthChange): AuthResponse {
	switch (request.kind) {
		case 'enable':
			return enable(view);
		case 'disable':
			return disable(view);
		case 'put_user':
			return putUser(view, request);
		case 'put_role':
			return putRole(view, request);
		case 'delete_user':
			return deleteUser(view, bytesOf(request.name));
		case 'delete_role':
			return deleteRole(view, bytesOf(request.name));
		default:
			return unreachable(request);
	}
}

function enable(view: WriteView): AuthResponse {
	if (isV2AuthEnabled(view)) {
		return new V2AuthError(409, 'already enabled');
	}
	if (readUser(view, encoder.encode(ROOT_NAME)) === null) {
		return new V2AuthError(409, 'No root user available, please create one');
	}
	if (readRole(view, encoder.encode(GUEST_NAME)) === null) {
		writeRole(view, GUEST_ROLE);
	}
	writeEnabled(view, true);
	return EMPTY_OK;
}

function disable(view: WriteView): AuthResponse {
	if (!isV2AuthEnabled(view)) {
		return new V2AuthError(409, 'already disabled');
	}
	writeEnabled(view, false);
	return EMPTY_OK;
}

/** A request with `roles` creates the user. A request with `grant` or `revoke` updates the user. Any other request is an upsert. */
function putUser(view: WriteView, request: PutUser): AuthResponse {
	const name = encoder.encode(request.user);
	if (name.length > V2_AUTH_NAME_BYTES_MAX) {
		return new V2AuthError(400, `user name must be at most ${V2_AUTH_NAME_BYTES_MAX} bytes`);
	}
	const old = readUser(view, name);
	const merges = isNonEmpty(request.grant) || isNonEmpty(request.revoke);
	if (!merges && (old === null || isNonEmpty(request.roles))) {
		// etcd responds with 201 only for an upsert that creates the user.
		return createUser(view, request, { old, status: isNonEmpty(request.roles) ? 200 : 201 });
	}
	if (old === null) {
		return new V2AuthError(404, 'User ', name, ' does not exist.');
	}
	const user = mergeUser(old, request);
	if (user instanceof V2AuthError) {
		return user;
	}
	if (JSON.stringify(user) === JSON.stringify({ user: old.user, hash: old.hash, roles: old.roles })) {
		return new V2AuthError(400, 'User not updated. Use grant/revoke/password to update the user.');
	}
	writeUser(view, user);
	return { status: 200, json: `${printUser(user)}\n` };
}

function createUser(view: WriteView, request: PutUser, { old, status }: { readonly old: V2User | null; readonly status: number }): AuthResponse {
	if (request.hash === '') {
		return new V2AuthError(400, 'Cannot create user ', request.user, ' with an empty password');
	}
	prepare(view);
	if (old !== null) {
		return new V2AuthError(409, 'User ', request.user, ' already exists.');
	}
	const user = withRootRole({ user: request.user, hash: request.hash, roles: request.roles });
	writeUser(view, user);
	return { status, json: `${printUser(user)}\n` };
}

function deleteUser(view: WriteView, name: Uint8Array): AuthResponse {
	if (isV2AuthEnabled(view) && equalBytes(name, bytesOf(ROOT_NAME))) {
		return new V2AuthError(403, 'Cannot delete root user while auth is enabled.');
	}
	return remove(view, 'users', name) ? EMPTY_OK : new V2AuthError(404, 'User ', name, ' does not exist');
}

function putRole(view: WriteView, request: PutRole): AuthResponse {
	const name = encoder.encode(request.role);
	if (request.role === ROOT_NAME) {
		return rootRoleRefusal(name);
	}
	if (name.length > V2_AUTH_NAME_BYTES_MAX) {
		return new V2AuthError(400, `role name must be at most ${V2_AUTH_NAME_BYTES_MAX} bytes`);
	}
	const old = readRole(view, name);
	if (isEmptyPatterns(request.grant) && isEmptyPatterns(request.revoke)) {
		prepare(view);
		if (old !== null) {
			return new V2AuthError(409, 'Role ', name, ' already exists.');
		}
		const role = { role: request.role, permissions: request.permissions, grant: request.grant, revoke: request.revoke };
		writeRole(view, role);
		return { status: 201, json: `${printRole(role)}\n` };
	}
	if (old === null) {
		return new V2AuthError(404, 'Role ', name, ' does not exist.');
	}
	const role = mergeRole(old, request);
	if (role instanceof V2AuthError) {
		return role;
	}
	if (printRole(role) === printRole(old)) {
		return new V2AuthError(400, 'Role not updated. Use grant/revoke to update the role.');
	}
	writeRole(view, role);
	return { status: 200, json: `${printRole(role)}\n` };
}

function deleteRole(view: WriteView, name: Uint8Array): AuthResponse {
	if (equalBytes(name, bytesOf(ROOT_NAME))) {
		return rootRoleRefusal(name);
	}
	return remove(view, 'roles', name) ? EMPTY_OK : new V2AuthError(404, 'Role ', name, " doesn't exist.");
}

function rootRoleRefusal(name: Uint8Array): V2AuthError {
	return new V2AuthError(403, 'Cannot modify role ', name, ': is root role.');
}

function isNonEmpty(names: readonly string[] | null): boolean {
	return names !== null && names.length > 0;
}

/** Converts a byte string to bytes. */
function bytesOf(text: string): Uint8Array {
	return Uint8Array.from(text, (character) => character.charCodeAt(0));
}

/**
 * Applies grants and revocations to a v2 user, with etcd's quirks.
 * The resulting role list is sorted, deduplicated and never null. It can therefore differ from the old list even if no role changed.
 */
function mergeUser(old: V2User, { user, hash, grant, revoke }: PutUser): V2User | V2AuthError {
	const roles = new Set(old.roles ?? []);
	for (const role of grant ?? []) {
		if (roles.has(role)) {
			return new V2AuthError(409, `Granting duplicate role `, role, ` for user ${user}`);
		}
		roles.add(role);
	}
	for (const role of revoke ?? []) {
		if (!roles.delete(role)) {
			return new V2AuthError(409, `Revoking ungranted role `, role, ` for user ${user}`);
		}
	}
	return { user: old.user, hash: hash === '' ? old.hash : hash, roles: [...roles].sort(byBytes) };
}

/** Revoking a permission that was never granted is a no-op. */
function mergeRole(old: V2Role, { grant, revoke }: PutRole): V2Role | V2AuthError {
	const granted = grant === null ? old.permissions : grantPatterns(old.permissions, grant);
	if (granted instanceof V2AuthError) {
		return granted;
	}
	const permissions =
		revoke === null ? granted : { read: revokePatterns(granted.read, revoke.read), write: revokePatterns(granted.write, revoke.write) };
	return { role: old.role, permissions, grant: null, revoke: null };
}

function grantPatterns(have: KeyPatterns, more: KeyPatterns): KeyPatterns | V2AuthError {
	const read = grantList(have.read, more.read, 'read');
	if (read instanceof V2AuthError) {
		return read;
	}
	const write = grantList(have.write, more.write, 'write');
	return write instanceof V2AuthError ? write : { read, write };
}

function grantList(have: Names, more: Names, what: string): readonly string[] | V2AuthError {
	const patterns = new Set(have ?? []);
	for (const pattern of more ?? []) {
		if (patterns.has(pattern)) {
			return new V2AuthError(409, `Granting duplicate ${what} permission `, pattern);
		}
		patterns.add(pattern);
	}
	return [...patterns].sort(byBytes);
}

function revokePatterns(have: Names, less: Names): readonly string[] {
	const revoked = new Set(less);
	return [...new Set(have)].filter((pattern) => !revoked.has(pattern)).sort(byBytes);
}
