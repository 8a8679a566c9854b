/** Replaces the users and roles with those of the source. Tokens stay valid unless the password of their user has changed. */
import { equalBytes } from '../../base/bytes.ts';
import type { WriteView } from '../../base/engine.ts';
import {
	nextCredential,
	putRole,
	putUser,
	readAuthState,
	readRoles,
	readUser,
	readUsers,
	removeRole,
	removeUser,
	writeAuthState,
} from '../auth/auth-tree.ts';
import type { AuthData } from '../auth/operations.ts';
import { dropAllTokens, dropTokensOf } from '../auth/token-tree.ts';
import type { AuthCopy } from './steps.ts';

export function toAuthCopy({ enabled, revision, users, roles }: AuthData): AuthCopy {
	return {
		enabled,
		revision,
		users: users.map(({ name, passwordHash, noPassword, roles: held }) => ({ name, hash: [...passwordHash], noPassword, roles: held })),
		roles: roles.map(({ name, permissions }) => ({
			name,
			permissions: permissions.map(({ type, key, rangeEnd }) => [type, [...key], [...rangeEnd]]),
		})),
	};
}

export function copyAuth(view: WriteView, { enabled, revision, users, roles }: AuthCopy): void {
	const names = new Set(users.map(({ name }) => name));
	for (const { name } of readUsers(view).filter((user) => !names.has(user.name))) {
		removeUser(view, name);
		dropTokensOf(view, name);
	}
	for (const { name, hash, noPassword, roles: held } of users) {
		const passwordHash = Uint8Array.from(hash);
		const before = readUser(view, name);
		const isSame = before !== null && equalBytes(before.passwordHash, passwordHash);
		if (!isSame) {
			dropTokensOf(view, name);
		}
		putUser(view, { name, passwordHash, noPassword, roles: held, credential: isSame ? before.credential : nextCredential(view) });
	}
	for (const { name } of readRoles(view)) {
		removeRole(view, name);
	}
	for (const { name, permissions } of roles) {
		putRole(view, {
			name,
			permissions: permissions.map(([type, key, end]) => ({ type, key: Uint8Array.from(key), rangeEnd: Uint8Array.from(end) })),
		});
	}
	if (!enabled) {
		dropAllTokens(view);
	}
	writeAuthState(view, { enabled, revision, changes: readAuthState(view).changes + 1 });
}
