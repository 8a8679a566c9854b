/**
 * Encodes and decodes the auth records in the database of etcd 3.4 and later. Decoders return null for invalid input.
 *
 *   auth        authEnabled: one byte, 1 if enabled; authRevision: u64 big endian
 *   authUsers   name -> authpb.User: name = 1, password = 2 (bcrypt hash), roles = 3, options = 4 (no_password = 1)
 *   authRoles   name -> authpb.Role: name = 1, keyPermission = 2 (permType = 1, key = 2, range_end = 3)
 */
import { EMPTY_BYTES } from '../../../base/bytes.ts';
import { decodeUtf8 } from '../../../base/text-encoding.ts';
import { bytesOf, DELIMITED, type ProtoField, readProtoFields, unsignedOf, VARINT } from '../../../protocol/etcdpb/proto-reader.ts';
import { ProtoWriter } from '../../../protocol/etcdpb/proto-writer.ts';

export const ETCD_AUTH_ENABLED = 'authEnabled';
export const ETCD_AUTH_REVISION = 'authRevision';

export interface EtcdUser {
	readonly name: string;
	readonly password: Uint8Array;
	readonly roles: readonly string[];
	readonly noPassword: boolean;
}

export interface EtcdPermission {
	readonly type: number;
	readonly key: Uint8Array;
	readonly rangeEnd: Uint8Array;
}

export interface EtcdRole {
	readonly name: string;
	readonly permissions: readonly EtcdPermission[];
}

const USER = { name: 1, password: 2, roles: 3, options: 4 } as const;
const ROLE = { name: 1, permissions: 2 } as const;
const PERMISSION = { type: 1, key: 2, rangeEnd: 3 } as const;
const NO_PASSWORD = 1;
const TYPE_MAX = 2 ** 31 - 1;
const encoder = new TextEncoder();

/** The `options` field is written even if empty, because etcd assumes that it exists when changing a password. */
export function encodeEtcdUser({ name, password, roles, noPassword }: EtcdUser): Uint8Array {
	const writer = new ProtoWriter();
	writer.bytes(tagOf(USER.name), encoder.encode(name));
	writer.bytes(tagOf(USER.password), password);
	for (const role of roles) {
		writer.message(tagOf(USER.roles), encoder.encode(role));
	}
	writer.varint(tagOf(USER.options));
	const start = writer.open();
	writer.number(tagOf(NO_PASSWORD, VARINT), noPassword ? 1 : 0);
	writer.close(start);
	return writer.take();
}

export function decodeEtcdUser(bytes: Uint8Array): EtcdUser | null {
	const fields = readProtoFields(bytes);
	const name = fields === null ? null : textOf(fields, USER.name);
	const options = fields === null ? null : readProtoFields(bytesOf(fields, USER.options));
	if (fields === null || name === null || options === null) {
		return null;
	}
	const roles = fields.filter(({ number }) => number === USER.roles).map(({ bytes: role }) => decodeUtf8(role ?? EMPTY_BYTES));
	const known = roles.filter((role) => role !== null);
	const noPassword = options.some(({ number, value }) => number === NO_PASSWORD && value !== 0n);
	return known.length === roles.length ? { name, password: bytesOf(fields, USER.password), roles: known, noPassword } : null;
}

export function encodeEtcdRole({ name, permissions }: EtcdRole): Uint8Array {
	const writer = new ProtoWriter();
	writer.bytes(tagOf(ROLE.name), encoder.encode(name));
	for (const { type, key, rangeEnd } of permissions) {
		writer.varint(tagOf(ROLE.permissions));
		const start = writer.open();
		writer.int64(tagOf(PERMISSION.type, VARINT), BigInt(type));
		writer.bytes(tagOf(PERMISSION.key), key);
		writer.bytes(tagOf(PERMISSION.rangeEnd), rangeEnd);
		writer.close(start);
	}
	return writer.take();
}

export function decodeEtcdRole(bytes: Uint8Array): EtcdRole | null {
	const fields = readProtoFields(bytes);
	const name = fields === null ? null : textOf(fields, ROLE.name);
	if (fields === null || name === null) {
		return null;
	}
	const rows = fields.filter(({ number }) => number === ROLE.permissions).map((field) => toPermission(field.bytes ?? EMPTY_BYTES));
	const permissions = rows.filter((row) => row !== null);
	return permissions.length === rows.length ? { name, permissions } : null;
}

function toPermission(bytes: Uint8Array): EtcdPermission | null {
	const fields = readProtoFields(bytes);
	const type = unsignedOf(fields ?? [], PERMISSION.type);
	if (fields === null || type > BigInt(TYPE_MAX)) {
		return null;
	}
	return { type: Number(type), key: bytesOf(fields, PERMISSION.key), rangeEnd: bytesOf(fields, PERMISSION.rangeEnd) };
}

function textOf(fields: readonly ProtoField[], number: number): string | null {
	return decodeUtf8(bytesOf(fields, number));
}

function tagOf(number: number, wireType = DELIMITED): number {
	return (number << 3) | wireType;
}
