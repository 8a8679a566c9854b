/**
 * Encodes and decodes the bodies of auth commands (Raft log entries). Each body is an etcd request, except for quorate's token assignment, shown
 * below. Decoders return null for malformed bytes. The API worker uses the encoders to replace a password with its hash before proposing the command.
 * Read-only auth requests are not commands and are not handled here.
 *
 *   assignment   credential u48 | hash (32 bytes) | user
 *
 * `credential` is a counter that identifies the password that was verified, and `hash` is the hash of the token.
 */

import { assert } from '../../base/assert.ts';
import { copyBytes, EMPTY_BYTES } from '../../base/bytes.ts';
import { orNull } from '../../base/reason.ts';
import { decodeExactly } from '../../base/text-encoding.ts';
import { readUint48, UINT48_BYTES, writeUint48 } from '../../base/uint48.ts';
import { type AuthOperation, isStorableName, type Permission, TOKEN_HASH_BYTES, type TokenAssignment } from '../../state/auth/operations.ts';
import { type authpb, etcdserverpb as pb } from './generated/messages.js';
import { encodeHeader, type ResponseHeader } from './response-header.ts';

type Of<Kind extends AuthOperation['kind']> = Extract<AuthOperation, { readonly kind: Kind }>;
type Decode<Kind extends AuthOperation['kind']> = (bytes: Uint8Array) => Of<Kind> | null;

const USER_AT = UINT48_BYTES + TOKEN_HASH_BYTES;
const encoder = new TextEncoder();

export const decodeEnable = decoder(pb.AuthEnableRequest, () => ({ kind: 'auth_enable' }));

export const decodeDisable = decoder(pb.AuthDisableRequest, () => ({ kind: 'auth_disable' }));

/** Ignores the plaintext password field. The password must be hashed before the command is proposed. */
export const decodeUserAdd = decoder(pb.AuthUserAddRequest, ({ name, hashedPassword, options }) => {
	return { kind: 'auth_user_add', name, hashedPassword, noPassword: options?.no_password ?? false };
});

export function encodeUserAdd({ name, hashedPassword, noPassword }: Omit<Of<'auth_user_add'>, 'kind'>): Uint8Array {
	return pb.AuthUserAddRequest.encode({ name, hashedPassword, options: { no_password: noPassword } }).finish();
}

export const decodeUserDelete = decoder(pb.AuthUserDeleteRequest, ({ name }) => ({ kind: 'auth_user_delete', name }));

export const decodeChangePassword = decoder(pb.AuthUserChangePasswordRequest, ({ name, hashedPassword }) => {
	return { kind: 'auth_user_change_password', name, hashedPassword };
});

export function encodeChangePassword({ name, hashedPassword }: Omit<Of<'auth_user_change_password'>, 'kind'>): Uint8Array {
	return pb.AuthUserChangePasswordRequest.encode({ name, hashedPassword }).finish();
}

export const decodeGrantRole = decoder(pb.AuthUserGrantRoleRequest, ({ user, role }) => ({ kind: 'auth_user_grant_role', user, role }));

export const decodeRevokeRole = decoder(pb.AuthUserRevokeRoleRequest, ({ name, role }) => ({ kind: 'auth_user_revoke_role', user: name, role }));

export const decodeRoleAdd = decoder(pb.AuthRoleAddRequest, ({ name }) => ({ kind: 'auth_role_add', name }));

export const decodeRoleDelete = decoder(pb.AuthRoleDeleteRequest, ({ role }) => ({ kind: 'auth_role_delete', role }));

export const decodeGrantPermission = decoder(pb.AuthRoleGrantPermissionRequest, ({ name, perm }) => {
	return { kind: 'auth_role_grant_permission', role: name, permission: perm ? toPermission(perm) : null };
});

export const decodeRevokePermission = decoder(pb.AuthRoleRevokePermissionRequest, ({ role, key, range_end }) => {
	return { kind: 'auth_role_revoke_permission', role, key, rangeEnd: range_end };
});

export const decodeTokenAssignment: Decode<'auth_token_assign'> = (bytes) => {
	if (bytes.length <= USER_AT) {
		return null;
	}
	const hash = copyBytes(bytes.subarray(UINT48_BYTES, USER_AT));
	const user = decodeExactly(bytes.subarray(USER_AT));
	return isStorableName(user) ? { kind: 'auth_token_assign', user, credential: readUint48(bytes, 0), hash } : null;
};

export function encodeTokenAssignment({ user, credential, hash }: Omit<TokenAssignment, 'kind'>): Uint8Array {
	const name = encoder.encode(user);
	const bytes = new Uint8Array(USER_AT + name.length);
	writeUint48(bytes, 0, credential);
	bytes.set(hash, UINT48_BYTES);
	bytes.set(name, USER_AT);
	return bytes;
}

/** Encodes an AuthenticateResponse whose token field holds only the Raft index. The API worker uses the index to build the full token. */
export function encodeTokenAssigned(header: ResponseHeader, index: number): Uint8Array {
	return pb.AuthenticateResponse.encode({ header: pb.ResponseHeader.decode(encodeHeader(header)), token: String(index) }).finish();
}

/** Extracts the index from a response made by `encodeTokenAssigned`. */
export function decodeTokenAssigned(response: Uint8Array): number {
	const index = Number(pb.AuthenticateResponse.decode(response).token);
	assert(Number.isSafeInteger(index) && index > 0, () => `invalid entry index ${index} in a token assignment`);
	return index;
}

function decoder<Request>(type: { decode(bytes: Uint8Array): Request }, convert: (request: Request) => AuthOperation): Decode<AuthOperation['kind']> {
	return (bytes) => orNull(() => convert(type.decode(bytes)));
}

function toPermission({ permType, key, range_end }: authpb.Permission.$Properties): Permission {
	return { type: permType ?? 0, key: key ?? EMPTY_BYTES, rangeEnd: range_end ?? EMPTY_BYTES };
}
