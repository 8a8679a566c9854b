/**
 * Encodes users and roles as records of the `auth` tree. Like every record in the store, each starts with a checksum of its key and its remaining
 * bytes (base/store-record.ts). Strings and byte fields are prefixed with a u32 length.
 *
 *   user   crc u32 | no password u8 | credential u48 | password hash | roles...
 *   role   crc u32 | (type u32, key, range end)...
 */

import { assert } from '../../base/assert.ts';
import { concatBytes, copyBytes } from '../../base/bytes.ts';
import { CRC_BYTES } from '../../base/store-record.ts';
import { decodeExactly } from '../../base/text-encoding.ts';
import { readUint32, readUint48, UINT48_BYTES, uint32Bytes, writeUint48 } from '../../base/uint48.ts';
import type { Permission, Role, User } from './operations.ts';

const USER_FIXED_BYTES = 1 + UINT48_BYTES;
const encoder = new TextEncoder();

export function encodeUser({ passwordHash, noPassword, roles, credential }: User): Uint8Array {
	const fixed = new Uint8Array(CRC_BYTES + USER_FIXED_BYTES);
	fixed[CRC_BYTES] = noPassword ? 1 : 0;
	writeUint48(fixed, CRC_BYTES + 1, credential);
	return concatBytes([fixed, ...lengthPrefixed(passwordHash), ...roles.flatMap((role) => lengthPrefixed(encoder.encode(role)))]);
}

export function decodeUser(name: string, bytes: Uint8Array): User {
	const reader = new FieldReader(bytes, CRC_BYTES + USER_FIXED_BYTES);
	const passwordHash = reader.bytes();
	const roles: string[] = [];
	while (!reader.isAtEnd) {
		roles.push(decodeExactly(reader.bytes()));
	}
	return { name, passwordHash, noPassword: bytes[CRC_BYTES] === 1, roles, credential: readUint48(bytes, CRC_BYTES + 1) };
}

export function encodeRole({ permissions }: Role): Uint8Array {
	return concatBytes([
		new Uint8Array(CRC_BYTES),
		...permissions.flatMap(({ type, key, rangeEnd }) => [uint32Bytes(type), ...lengthPrefixed(key), ...lengthPrefixed(rangeEnd)]),
	]);
}

export function decodeRole(name: string, bytes: Uint8Array): Role {
	const reader = new FieldReader(bytes, CRC_BYTES);
	const permissions: Permission[] = [];
	while (!reader.isAtEnd) {
		permissions.push({ type: reader.number(), key: reader.bytes(), rangeEnd: reader.bytes() });
	}
	return { name, permissions };
}

function lengthPrefixed(bytes: Uint8Array): readonly [Uint8Array, Uint8Array] {
	return [uint32Bytes(bytes.length), bytes];
}

/** Reads length-prefixed fields. The record's checksum was already verified, so an overrun is a bug, not corruption. */
class FieldReader {
	readonly #bytes: Uint8Array;
	#at: number;

	constructor(bytes: Uint8Array, at: number) {
		this.#bytes = bytes;
		this.#at = at;
	}

	get isAtEnd(): boolean {
		return this.#at === this.#bytes.length;
	}

	number(): number {
		assert(this.#at + 4 <= this.#bytes.length, () => `u32 at offset ${this.#at} overruns an auth record of ${this.#bytes.length} bytes`);
		this.#at += 4;
		return readUint32(this.#bytes, this.#at - 4);
	}

	bytes(): Uint8Array {
		const end = this.number() + this.#at;
		assert(end <= this.#bytes.length, () => `field ending at offset ${end} overruns an auth record of ${this.#bytes.length} bytes`);
		const taken = copyBytes(this.#bytes.subarray(this.#at, end));
		this.#at = end;
		return taken;
	}
}
