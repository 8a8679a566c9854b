/**
 * Stores simple tokens in the `auth` tree by their SHA-256, with indexes by age and by user. Tokens are replicated, so every member accepts a token
 * that any member issued. Each API worker enforces the token TTL itself. Beyond SIMPLE_TOKENS_MAX tokens, the oldest are evicted.
 *
 *   'N'                                  -> crc u32 | count u48
 *   'H' hash                             -> crc u32 | index u48 | user            lookup by API workers
 *   'O' index u48                        -> crc u32 | hash                        by age, oldest first
 *   'B' length u16 user index u48        -> crc u32 | hash                        by user
 */

import { assert, must } from '../../base/assert.ts';
import { concatBytes, copyBytes, prependByte } from '../../base/bytes.ts';
import type { ReadView, WriteView } from '../../base/engine.ts';
import { SIMPLE_TOKENS_MAX } from '../../base/limits.ts';
import { CRC_BYTES, checkRecord, getRecord, putContent } from '../../base/store-record.ts';
import { TREE } from '../../base/store-trees.ts';
import { decodeExactly } from '../../base/text-encoding.ts';
import { readUint48, UINT48_BYTES, uint48Bytes } from '../../base/uint48.ts';
import { endOfPrefix } from '../mvcc/key-range.ts';
import { TOKEN_HASH_BYTES } from './operations.ts';

export interface TokenRecord {
	readonly user: string;
	/** Index of the log entry that assigned the token. As in etcd, the token string also contains this index. */
	readonly index: number;
}

const COUNT_KEY = new Uint8Array([0x4e]);
const BY_HASH = 0x48;
const BY_INDEX = 0x4f;
const BY_USER = 0x42;
const USER_AT = CRC_BYTES + UINT48_BYTES;
const encoder = new TextEncoder();

/** Returns null if the token was never issued or has been invalidated. */
export function readToken(view: ReadView, hash: Uint8Array): TokenRecord | null {
	const bytes = getRecord(view, TREE.auth, hashKey(hash));
	return bytes === null ? null : { user: decodeExactly(bytes.subarray(USER_AT)), index: readUint48(bytes, CRC_BYTES) };
}

/** Tests pass a smaller `tokensMax`. */
export function putToken(view: WriteView, { user, index, hash }: TokenRecord & { readonly hash: Uint8Array }, tokensMax = SIMPLE_TOKENS_MAX): void {
	assert(hash.length === TOKEN_HASH_BYTES, () => `invalid token hash length ${hash.length}`);
	const known = readToken(view, hash);
	if (known !== null) {
		removeToken(view, hash, known);
	}
	const count = countTokens(view);
	if (count >= tokensMax) {
		drop(view, Uint8Array.of(BY_INDEX), 1);
		assert(countTokens(view) < count, 'no token is stored, although the token count is positive');
	}
	putContent(view, TREE.auth, hashKey(hash), concatBytes([uint48Bytes(index), encoder.encode(user)]));
	putContent(view, TREE.auth, indexKey(index), hash);
	putContent(view, TREE.auth, userKey(user, index), hash);
	writeCount(view, countTokens(view) + 1);
}

export function dropTokensOf(view: WriteView, user: string): void {
	drop(view, userPrefix(user));
}

export function dropAllTokens(view: WriteView): void {
	drop(view, new Uint8Array([BY_INDEX]));
}

export function countTokens(view: ReadView): number {
	const bytes = getRecord(view, TREE.auth, COUNT_KEY);
	return bytes === null ? 0 : readUint48(bytes, CRC_BYTES);
}

/** Removes the first `limit` tokens whose rows in the by-age or by-user index start with `prefix`. */
function drop(view: WriteView, prefix: Uint8Array, limit = Number.POSITIVE_INFINITY): void {
	const hashes: Uint8Array[] = [];
	view.scan(TREE.auth, prefix, endOfPrefix(prefix), (key, bytes) => {
		checkRecord(TREE.auth, key, bytes);
		hashes.push(copyBytes(bytes.subarray(CRC_BYTES)));
		return hashes.length < limit;
	});
	for (const hash of hashes) {
		removeToken(view, hash, must(readToken(view, hash), 'the token that an index row refers to'));
	}
}

function removeToken(view: WriteView, hash: Uint8Array, { user, index }: TokenRecord): void {
	view.remove(TREE.auth, hashKey(hash));
	view.remove(TREE.auth, indexKey(index));
	view.remove(TREE.auth, userKey(user, index));
	writeCount(view, countTokens(view) - 1);
}

function writeCount(view: WriteView, count: number): void {
	assert(count >= 0, () => `negative token count ${count}`);
	putContent(view, TREE.auth, COUNT_KEY, uint48Bytes(count));
}

function hashKey(hash: Uint8Array): Uint8Array {
	return prependByte(BY_HASH, hash);
}

function indexKey(index: number): Uint8Array {
	return prependByte(BY_INDEX, uint48Bytes(index));
}

/** The length prefix separates a user's rows from those of users whose names start with the same bytes. */
function userPrefix(user: string): Uint8Array {
	const name = encoder.encode(user);
	return concatBytes([Uint8Array.of(BY_USER, name.length >>> 8, name.length), name]);
}

function userKey(user: string, index: number): Uint8Array {
	return concatBytes([userPrefix(user), uint48Bytes(index)]);
}
