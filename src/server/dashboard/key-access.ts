/** What one user may do in the key browser's v3 keyspace. */
import { compareBytes, EMPTY_BYTES, equalBytes } from '../../base/bytes.ts';
import { CODES } from '../../base/error-codes.ts';
import type { Readable } from '../../protocol/interfaces/key-browser.ts';
import type { AuthTable } from '../../state/auth/auth-table.ts';
import { checkRange } from '../../state/auth/check.ts';
import { checkKeys, checkRoot } from '../../state/auth/check-user.ts';
import type { Identity } from '../../state/auth/identity.ts';
import { isOpenEnd } from '../../state/auth/interval-set.ts';
import { PERMISSION } from '../../state/auth/operations.ts';
import { endOfPrefix } from '../../state/mvcc/key-range.ts';
import { rangeOfPrefix } from './key-queries.ts';
import { toBase64 } from './key-requests.ts';

interface Range {
	readonly key: Uint8Array;
	readonly rangeEnd: Uint8Array;
}

export class UserAccess {
	readonly #table: AuthTable;
	readonly #identity: Identity;

	constructor(table: AuthTable, identity: Identity) {
		this.#table = table;
		this.#identity = identity;
	}

	mayList(prefix: Uint8Array): boolean {
		return checkRange(this.#table, this.#identity, rangeOfPrefix(prefix)) === CODES.ok.code;
	}

	mayRead(key: Uint8Array): boolean {
		return checkKeys(this.#table, this.#identity, 'read', key, EMPTY_BYTES) === CODES.ok.code;
	}

	mayWrite(key: Uint8Array): boolean {
		return checkKeys(this.#table, this.#identity, 'write', key, EMPTY_BYTES) === CODES.ok.code;
	}

	/** True if the user may write at least one key with this prefix. */
	mayWriteUnder(prefix: Uint8Array): boolean {
		const end = endOfPrefix(prefix);
		const writable = this.#table.grantsOf(this.#identity.user)?.write.intervals ?? [];
		return (
			checkRoot(this.#table, this.#identity) === CODES.ok.code ||
			writable.some(({ lo, hi }) => (end === null || compareBytes(lo, end) < 0) && (hi === null || compareBytes(prefix, hi) < 0))
		);
	}

	/** Returns the user's read permissions in key order, or null if the user may read all keys. */
	readable(): readonly Readable[] | null {
		if (this.mayList(EMPTY_BYTES)) {
			return null;
		}
		// Several roles may grant the same range.
		return [...new Map(this.#readRanges().map((range) => [`${toBase64(range.key)} ${toBase64(range.rangeEnd)}`, toReadable(range)])).values()];
	}

	firstListable(): Uint8Array | null {
		return [EMPTY_BYTES, ...this.#readRanges().map(({ key }) => key)].find((prefix) => this.mayList(prefix)) ?? null;
	}

	/** Uses the permissions as they were granted, because merged intervals no longer show which of them are prefixes. */
	#readRanges(): readonly Range[] {
		return (this.#table.user(this.#identity.user)?.roles ?? [])
			.flatMap((name) => this.#table.role(name)?.permissions ?? [])
			.filter(({ type }) => type === PERMISSION.read || type === PERMISSION.readWrite)
			.sort((a, b) => compareBytes(a.key, b.key));
	}
}

function toReadable({ key, rangeEnd }: Range): Readable {
	if (rangeEnd.length === 0) {
		return { kind: 'key', key: toBase64(key) };
	}
	if (equalBytes(rangeEnd, rangeOfPrefix(key).rangeEnd)) {
		return { kind: 'prefix', key: toBase64(key) };
	}
	return { kind: 'range', key: toBase64(key), end: isOpenEnd(rangeEnd) ? null : toBase64(rangeEnd) };
}
