/**
 * Types for users, roles, permissions and the commands that change them, with etcd's fields. They are decoded by protocol/etcdpb/auth-codec.ts,
 * executed by execute.ts and stored by auth-tree.ts.
 */

/** The name of both the root role, which has all permissions, and the root user. Auth can be enabled only if that user has that role. */
export const ROOT = 'root';

/** authpb.Permission.Type. Unknown values permit nothing. */
export const PERMISSION = { read: 0, write: 1, readWrite: 2 } as const;

export interface Permission {
	readonly type: number;
	readonly key: Uint8Array;
	/** As in a range request: empty for a single key, or a zero byte for all keys >= key. */
	readonly rangeEnd: Uint8Array;
}

export interface User {
	readonly name: string;
	/** A bcrypt hash. If empty, no password matches. */
	readonly passwordHash: Uint8Array;
	/** True if the user can authenticate only with a certificate. */
	readonly noPassword: boolean;
	/** Sorted bytewise. */
	readonly roles: readonly string[];
	/** The password version, which changes with every new password and when the user is recreated. Used to reject logins with an old password. */
	readonly credential: number;
}

export interface Role {
	readonly name: string;
	/** Sorted by key, then by range end. */
	readonly permissions: readonly Permission[];
}

export type AuthOperation =
	| { readonly kind: 'auth_enable' }
	| { readonly kind: 'auth_disable' }
	/** `hashedPassword` is a base64-encoded bcrypt hash. Commands never contain the password itself. */
	| { readonly kind: 'auth_user_add'; readonly name: string; readonly hashedPassword: string; readonly noPassword: boolean }
	| { readonly kind: 'auth_user_delete'; readonly name: string }
	| { readonly kind: 'auth_user_change_password'; readonly name: string; readonly hashedPassword: string }
	| { readonly kind: 'auth_user_grant_role'; readonly user: string; readonly role: string }
	| { readonly kind: 'auth_user_revoke_role'; readonly user: string; readonly role: string }
	| { readonly kind: 'auth_role_add'; readonly name: string }
	| { readonly kind: 'auth_role_delete'; readonly role: string }
	| { readonly kind: 'auth_role_grant_permission'; readonly role: string; readonly permission: Permission | null }
	| { readonly kind: 'auth_role_revoke_permission'; readonly role: string; readonly key: Uint8Array; readonly rangeEnd: Uint8Array }
	| TokenAssignment;

/** Registers a simple token by its SHA-256. The token itself is never written to the log or to disk. */
export interface TokenAssignment {
	readonly kind: 'auth_token_assign';
	readonly user: string;
	/** The value of User.credential when the password was verified. The command fails if the value has changed. */
	readonly credential: number;
	/** TOKEN_HASH_BYTES long. */
	readonly hash: Uint8Array;
}

export const TOKEN_HASH_BYTES = 32;
/** Limit in UTF-8 bytes. Names are bounded because they are storage engine keys and are included in every command envelope. */
export const AUTH_NAME_BYTES_MAX = 1_024;

const encoder = new TextEncoder();

export function isStorableName(name: string): boolean {
	return name.length <= AUTH_NAME_BYTES_MAX && encoder.encode(name).length <= AUTH_NAME_BYTES_MAX;
}

export interface AuthData {
	readonly enabled: boolean;
	readonly revision: number;
	readonly users: readonly User[];
	readonly roles: readonly Role[];
}
