/** Basic identity and key permission checks, on which check.ts and check-lease.ts build. Each returns an error code, or 0 on success. */
import { CODES } from '../../base/error-codes.ts';
import type { AuthTable } from './auth-table.ts';
import { type Identity, MEMBER_IDENTITY } from './identity.ts';

/** Requires that the user exists in the auth table. No permissions are needed. */
export function checkKnown(table: AuthTable, identity: Identity): number {
	if (!table.enabled || identity === MEMBER_IDENTITY) {
		return CODES.ok.code;
	}
	if (identity.user === '') {
		return CODES.user_empty.code;
	}
	return table.user(identity.user) === null ? CODES.permission_denied.code : CODES.ok.code;
}

/**
 * Requires an existing user, or a trusted certificate with any name. etcd requires no more for health probes and lease holders. Only API workers may
 * use this check. At apply time, commands must use checkKnown, so that members running different releases reach the same result.
 */
export function checkAuthenticated(table: AuthTable, identity: Identity): number {
	return identity.isCertificate === true && identity.user !== '' ? CODES.ok.code : checkKnown(table, identity);
}

/** Returns the identity for proposing a command that needs only checkAuthenticated: MEMBER_IDENTITY if the caller's certificate matches no user. */
export function proposerFor(table: AuthTable, identity: Identity): Identity {
	return checkKnown(table, identity) !== CODES.ok.code && checkAuthenticated(table, identity) === CODES.ok.code ? MEMBER_IDENTITY : identity;
}

/** Requires a user that currently has the root role. As in etcd, the auth revision of its token is ignored. */
export function checkRoot(table: AuthTable, identity: Identity): number {
	const code = checkKnown(table, identity);
	if (code !== CODES.ok.code || !table.enabled || identity === MEMBER_IDENTITY) {
		return code;
	}
	return table.grantsOf(identity.user)?.isRoot === true ? CODES.ok.code : CODES.permission_denied.code;
}

/** Requires MEMBER_IDENTITY, which a member uses for the commands that it issues itself. */
export function checkMember(table: AuthTable, identity: Identity): number {
	return !table.enabled || identity === MEMBER_IDENTITY ? CODES.ok.code : CODES.permission_denied.code;
}

/** Advances an identity to the revision of `table`, if its user still has the password with which it logged in. */
export function revalidated(table: AuthTable, identity: Identity): Identity {
	const { user, revision, credential } = identity;
	const isStillValid = revision < table.revision && credential !== undefined && credential === table.user(user)?.credential;
	return isStillValid ? { ...identity, revision: table.revision } : identity;
}

/** Returns the identity of a user whose password or simple token is valid according to `table`. */
export function loggedIn(table: AuthTable, user: string): Identity {
	return { user, revision: table.revision, credential: table.user(user)?.credential };
}

export type Access = 'read' | 'write';

/** `rangeEnd` is the unmodified value from the request. */
export function checkKeys(table: AuthTable, identity: Identity, access: Access, key: Uint8Array, rangeEnd: Uint8Array): number {
	if (!table.enabled || identity === MEMBER_IDENTITY) {
		return CODES.ok.code;
	}
	if (identity.user === '' || identity.revision === 0) {
		return CODES.user_empty.code;
	}
	// The caller's credentials may have been revoked since they were checked. As in etcd, the caller must retry.
	if (revalidated(table, identity).revision < table.revision) {
		return CODES.auth_old_revision.code;
	}
	const grants = table.grantsOf(identity.user);
	const isPermitted = grants !== null && (grants.isRoot || grants[access].covers(key, rangeEnd));
	return isPermitted ? CODES.ok.code : CODES.permission_denied.code;
}
