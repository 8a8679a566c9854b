/**
 * Encodes mvccpb.KeyValue byte for byte as etcd does, with fields in order and zero values omitted. The `history` tree stores these bytes, so range
 * responses and HashKV can use them without re-encoding. A tombstone holds only the key.
 *
 *   key = 1 · create_revision = 2 · mod_revision = 3 · version = 4 · value = 5 · lease = 6
 */

import { assert } from '../../base/assert.ts';
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { VarintReader, varint64Size, varintSize, writeVarint, writeVarint64 } from '../../base/varint.ts';
import type { LatestRecord } from './latest-record.ts';

export interface KeyValue {
	readonly key: Uint8Array;
	readonly createRevision: number;
	readonly modRevision: number;
	readonly version: number;
	readonly value: Uint8Array;
	readonly lease: bigint;
}

const TAG_KEY = 0x0a;
const TAG_CREATE = 0x10;
const TAG_MOD = 0x18;
const TAG_VERSION = 0x20;
const TAG_VALUE = 0x2a;
const TAG_LEASE = 0x30;

export function keyValueSize(kv: KeyValue): number {
	return (
		bytesFieldSize(kv.key.length) +
		numberFieldSize(kv.createRevision) +
		numberFieldSize(kv.modRevision) +
		numberFieldSize(kv.version) +
		bytesFieldSize(kv.value.length) +
		leaseFieldSize(kv.lease)
	);
}

/** Returns the size of a live key's newest key-value without reading it. The record must have the value's size. */
export function latestKeyValueSize(key: Uint8Array, { create, main, version, valueBytes, lease }: LatestRecord): number {
	const numbers = numberFieldSize(create) + numberFieldSize(main) + numberFieldSize(version);
	return bytesFieldSize(key.length) + numbers + bytesFieldSize(valueBytes) + leaseFieldSize(lease);
}

/** Writes the key-value at offset `at` and returns the end offset. */
export function writeKeyValue(target: Uint8Array, at: number, kv: KeyValue): number {
	let end = writeBytesField(target, at, TAG_KEY, kv.key);
	end = writeNumberField(target, end, TAG_CREATE, kv.createRevision);
	end = writeNumberField(target, end, TAG_MOD, kv.modRevision);
	end = writeNumberField(target, end, TAG_VERSION, kv.version);
	end = writeBytesField(target, end, TAG_VALUE, kv.value);
	return writeLease(target, end, kv.lease);
}

export function encodeKeyValue(kv: KeyValue): Uint8Array {
	const bytes = new Uint8Array(keyValueSize(kv));
	const end = writeKeyValue(bytes, 0, kv);
	assert(end === bytes.length, () => `key-value has ${end} bytes, expected ${bytes.length}`);
	return bytes;
}

/** Accepts only bytes encoded by this file. The returned key and value are views of `bytes`. */
export function decodeKeyValue(bytes: Uint8Array): KeyValue {
	let key: Uint8Array = EMPTY_BYTES;
	let value: Uint8Array = EMPTY_BYTES;
	let createRevision = 0;
	let modRevision = 0;
	let version = 0;
	let lease = 0n;
	const reader = new VarintReader(bytes, 0);
	while (reader.at < bytes.length) {
		const tag = bytes[reader.at++];
		switch (tag) {
			case TAG_KEY:
				key = takeBytes(bytes, reader);
				break;
			case TAG_CREATE:
				createRevision = reader.next();
				break;
			case TAG_MOD:
				modRevision = reader.next();
				break;
			case TAG_VERSION:
				version = reader.next();
				break;
			case TAG_VALUE:
				value = takeBytes(bytes, reader);
				break;
			case TAG_LEASE:
				lease = reader.next64();
				break;
			default:
				assert(false, () => `unknown tag ${tag} in a stored key-value`);
		}
	}
	return { key, createRevision, modRevision, version, value, lease };
}

/** The key of a stored key-value is at bytes[lo, hi). */
export interface KeyLocation {
	readonly bytes: Uint8Array;
	readonly lo: number;
	readonly hi: number;
}

/** Finds the key of the key-value at offset `from` without decoding other fields. The key is never empty, so it is always the first field. */
export function locateKey(bytes: Uint8Array, from = 0): KeyLocation {
	assert(bytes[from] === TAG_KEY, () => `stored key-value starts with tag ${bytes[from]} instead of the key`);
	const reader = new VarintReader(bytes, from + 1);
	const length = reader.next();
	const lo = reader.at;
	assert(lo + length <= bytes.length, () => `key ending at offset ${lo + length - from} overruns a stored key-value of ${bytes.length - from} bytes`);
	return { bytes, lo, hi: lo + length };
}

function takeBytes(bytes: Uint8Array, reader: VarintReader): Uint8Array {
	const length = reader.next();
	const end = reader.at + length;
	assert(end <= bytes.length, () => `field ending at offset ${end} overruns a stored key-value of ${bytes.length} bytes`);
	const field = bytes.subarray(reader.at, end);
	reader.at = end;
	return field;
}

function bytesFieldSize(length: number): number {
	return length === 0 ? 0 : 1 + varintSize(length) + length;
}

function leaseFieldSize(lease: bigint): number {
	return lease === 0n ? 0 : 1 + varint64Size(lease);
}

export function numberFieldSize(value: number): number {
	return value === 0 ? 0 : 1 + varintSize(value);
}

function writeBytesField(target: Uint8Array, at: number, tag: number, field: Uint8Array): number {
	if (field.length === 0) {
		return at;
	}
	target[at] = tag;
	const start = writeVarint(target, at + 1, field.length);
	target.set(field, start);
	return start + field.length;
}

function writeLease(target: Uint8Array, at: number, lease: bigint): number {
	if (lease === 0n) {
		return at;
	}
	target[at] = TAG_LEASE;
	return writeVarint64(target, at + 1, lease);
}

function writeNumberField(target: Uint8Array, at: number, tag: number, value: number): number {
	if (value === 0) {
		return at;
	}
	target[at] = tag;
	return writeVarint(target, at + 1, value);
}
