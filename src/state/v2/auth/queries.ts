/** Builds the responses to GET requests of the v2 auth API, as pure functions of a store view. */

import { byBytes } from '../../../base/bytes.ts';
import type { ReadView } from '../../../base/engine.ts';
import { decodeExactly } from '../../../base/text-encoding.ts';
import { type AuthResponse, printRole, printUserWithRoles, ROOT_NAME, ROOT_ROLE, V2AuthError, type V2Role } from './auth-data.ts';
import { isV2AuthEnabled, listNames, readRole, readUser } from './auth-tree.ts';

const encoder = new TextEncoder();

export function getAuthEnabled(view: ReadView): AuthResponse {
	return { status: 200, json: `{"enabled":${isV2AuthEnabled(view)}}\n` };
}

/** Lists all users with their roles. Roles that do not exist are omitted. */
export function listUsers(view: ReadView): AuthResponse {
	const users = listNames(view, 'users').map((name) => {
		const roles = (readUser(view, name)?.roles ?? []).map((role) => findRole(view, role));
		return printUserWithRoles(
			decodeExactly(name),
			roles.filter((role) => role !== null),
		);
	});
	return { status: 200, json: `{"users":${users.length === 0 ? 'null' : `[${users.join(',')}]`}}\n` };
}

/** Lists all roles by name, including the built-in root role. */
export function listRoles(view: ReadView): AuthResponse {
	const names = [...listNames(view, 'roles').map((name) => decodeExactly(name)), ROOT_NAME];
	const printed = [...names].sort(byBytes).map((name) => printRole(findRole(view, name) ?? ROOT_ROLE));
	return { status: 200, json: `{"roles":[${printed.join(',')}]}\n` };
}

/** As in etcd, the request fails if any of the user's roles does not exist. */
export function getUser(view: ReadView, name: Uint8Array): AuthResponse {
	const user = readUser(view, name);
	if (user === null) {
		return new V2AuthError(404, 'User ', name, ' does not exist.');
	}
	const roles: V2Role[] = [];
	for (const each of user.roles ?? []) {
		const role = findRole(view, each);
		if (role === null) {
			return new V2AuthError(404, 'Role ', each, ' does not exist.');
		}
		roles.push(role);
	}
	return { status: 200, json: `${printUserWithRoles(user.user, roles)}\n` };
}

export function getRole(view: ReadView, name: Uint8Array): AuthResponse {
	const role = decodeExactly(name) === ROOT_NAME ? ROOT_ROLE : readRole(view, name);
	return role === null ? new V2AuthError(404, 'Role ', name, ' does not exist.') : { status: 200, json: `${printRole(role)}\n` };
}

function findRole(view: ReadView, name: string): V2Role | null {
	return name === ROOT_NAME ? ROOT_ROLE : readRole(view, encoder.encode(name));
}
