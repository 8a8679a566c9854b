/**
 * Read-only queries for the dashboard's key browser: one level of the v3 key tree, folder totals, search, and the versions of a key. Each query reads
 * a bounded amount of this member's store.
 */
import { compareBytes, concatBytes, copyBytes, idToHex } from '../../base/bytes.ts';
import type { ReadView } from '../../base/engine.ts';
import type { KeyHistory, KeyListing, KeyRow, KeySearch, KeyTotals } from '../../protocol/interfaces/dashboard-state.ts';
import { endOfPrefix } from '../../state/mvcc/key-range.ts';
import { LATEST } from '../../state/mvcc/latest-tree.ts';
import { rangeOf } from '../../state/mvcc/operations.ts';
import { readRange } from '../../state/mvcc/range.ts';
import { readBodyAt } from '../../state/mvcc/range-reader.ts';
import { readStoreState } from '../../state/mvcc/store-state.ts';
import { decodeKeyValue, type KeyValue } from '../../state/mvcc/stored-key-value.ts';

const ROWS_MAX = 200;
/** The maximum number of keys and tombstones that one request scans. A scan of this size takes a few milliseconds. */
const SCANNED_MAX = 5_000;
/** Replaces SCANNED_MAX for folder totals, which must also read each key's value. */
const TOTALED_MAX = 1_000;
/** The maximum number of nested folders that `listKeys` opens automatically. */
const LEVELS_MAX = 64;
const VERSIONS_MAX = 50;
/** Values larger than this are omitted from the response, which reports only their size. */
const VALUE_BYTES_MAX = 64 * 1_024;
/** The maximum total size of the values in one key's history. */
const VALUES_BYTES_MAX = 2 ** 20;
const SEPARATOR = 0x2f;
const ZERO = new Uint8Array(1);

/** Lists the keys and folders under `prefix`, up to the next slash, resuming at `after`. A folder that is the only entry is opened automatically. */
export function listKeys(view: ReadView, prefix: Uint8Array, after: Uint8Array | null): KeyListing {
	let listing = listLevel(view, prefix, after);
	for (let level = 0; after === null && level < LEVELS_MAX; level++) {
		const { folders, keys, next } = listing;
		const [only] = folders;
		if (only === undefined || folders.length + keys.length > 1 || next !== null) {
			break;
		}
		listing = listLevel(view, new Uint8Array(Buffer.from(only.prefix, 'base64')), null);
	}
	return listing;
}

function listLevel(view: ReadView, prefix: Uint8Array, after: Uint8Array | null): KeyListing {
	const folders: { readonly prefix: string }[] = [];
	const keys: KeyRow[] = [];
	const hi = endOfPrefix(prefix);
	let lo: Uint8Array | null = startOf({ prefix, after });
	let passed = 0;
	while (lo !== null && passed < SCANNED_MAX && folders.length + keys.length < ROWS_MAX) {
		let next: Uint8Array | null = null;
		LATEST.scan(view, { lo, hi, single: false }, (found, record) => {
			passed += 1;
			const key = copyBytes(found);
			next = concatBytes([key, ZERO]);
			const slash = record.tombstone ? -1 : key.indexOf(SEPARATOR, prefix.length);
			if (slash !== -1 && slash < key.length - 1) {
				const folder = key.subarray(0, slash + 1);
				folders.push({ prefix: toBase64(folder) });
				next = endOfPrefix(folder);
				return false;
			}
			if (!record.tombstone) {
				keys.push({ ...toRow(decodeKeyValue(readBodyAt(view, record.main, record.sub)), 0), value: null });
			}
			return passed < SCANNED_MAX && folders.length + keys.length < ROWS_MAX;
		});
		lo = next;
	}
	return { revision: readStoreState(view).revision, prefix: toBase64(prefix), folders, keys, next: lo === null ? null : toBase64(lo) };
}

/** Counts the keys under `prefix` and their bytes, resuming at `after`. */
export function totalKeys(view: ReadView, prefix: Uint8Array, after: Uint8Array | null): KeyTotals {
	let bytes = 0;
	const { passed, next } = scanKeys(view, { prefix, after, scannedMax: TOTALED_MAX }, (key, row) => {
		bytes += key.length + row.value.length;
		return true;
	});
	return { keys: passed, bytes, next };
}

/** Finds the keys under `prefix` that contain `text` after the prefix. */
export function searchKeys(view: ReadView, { prefix, after, text }: KeyRange & { readonly text: Uint8Array }): KeySearch {
	const wanted = Buffer.from(text);
	const keys: KeyRow[] = [];
	const isFound = (key: Uint8Array): boolean => Buffer.from(key.buffer, key.byteOffset, key.byteLength).includes(wanted, prefix.length);
	const { passed, next } = scanKeys(view, { prefix, after, scannedMax: SCANNED_MAX, isWanted: isFound }, (_key, row) => {
		keys.push({ ...toRow(row, 0), value: null });
		return keys.length < ROWS_MAX;
	});
	return { keys, passed, next };
}

export interface KeyRange {
	readonly prefix: Uint8Array;
	/** The cursor from the previous response, or null for the first request. */
	readonly after: Uint8Array | null;
}

/** Ignores a cursor below the prefix, because the cursor comes from the client, and permissions are checked only for the prefix. */
function startOf({ prefix, after }: KeyRange): Uint8Array {
	const { key } = rangeOfPrefix(prefix);
	return after !== null && compareBytes(after, key) > 0 ? after : key;
}

interface Scan extends KeyRange {
	readonly scannedMax: number;
	readonly isWanted?: (key: Uint8Array) => boolean;
}

interface ScanResult {
	/** The number of live keys scanned, including those that `isWanted` rejected. */
	readonly passed: number;
	/** The cursor at which to resume, or null if the scan is complete. */
	readonly next: string | null;
}

/** Visits live keys in order, until `visit` returns false or the scan limit is reached. Tombstones count toward the limit. */
function scanKeys(view: ReadView, { prefix, after, scannedMax, isWanted }: Scan, visit: (key: Uint8Array, row: KeyValue) => boolean): ScanResult {
	let left = scannedMax;
	let passed = 0;
	let next: string | null = null;
	LATEST.scan(view, { lo: startOf({ prefix, after }), hi: endOfPrefix(prefix), single: false }, (key, { tombstone, main, sub }) => {
		left -= 1;
		let continues = left > 0;
		if (!tombstone) {
			passed += 1;
			continues = (isWanted?.(key) === false || visit(key, decodeKeyValue(readBodyAt(view, main, sub)))) && continues;
		}
		next = continues ? null : toBase64(concatBytes([key, ZERO]));
		return continues;
	});
	return { passed, next };
}

/** Returns the uncompacted versions since the key was last created, newest first. */
export function readHistory(view: ReadView, key: Uint8Array): KeyHistory {
	const { revision, compactRevision } = readStoreState(view);
	const versions: KeyRow[] = [];
	let at = revision;
	let bytesLeft = VALUES_BYTES_MAX;
	let isWhole = false;
	while (versions.length < VERSIONS_MAX && at > 0 && at >= compactRevision) {
		const found = readRange(view, { ...rangeOf(key), revision: at, limit: 1 });
		const [body] = found.kind === 'range' ? found.kvs : [];
		if (body === undefined) {
			break;
		}
		const row = toRow(decodeKeyValue(body), bytesLeft);
		bytesLeft -= row.value === null ? 0 : row.valueBytes;
		versions.push(row);
		isWhole = row.version === 1;
		if (isWhole) {
			break;
		}
		at = row.modRevision - 1;
	}
	return { revision, compactRevision, versions, isWhole, valueBytesMax: VALUE_BYTES_MAX };
}

function toRow({ key, createRevision, modRevision, version, lease, value }: KeyValue, bytesLeft: number): KeyRow {
	const isShown = value.length <= Math.min(bytesLeft, VALUE_BYTES_MAX);
	return {
		key: toBase64(key),
		createRevision,
		modRevision,
		version,
		lease: lease === 0n ? '' : idToHex(lease),
		value: isShown ? toBase64(value) : null,
		valueBytes: value.length,
	};
}

/** Returns the `key` and `rangeEnd` of an etcd range request for all keys with this prefix. */
export function rangeOfPrefix(prefix: Uint8Array): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
	return { key: prefix.length === 0 ? ZERO : prefix, rangeEnd: endOfPrefix(prefix) ?? ZERO };
}

function toBase64(bytes: Uint8Array): string {
	return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64');
}
