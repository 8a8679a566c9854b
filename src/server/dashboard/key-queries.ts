/**
 * Read-only queries for the dashboard's key browser: one level of the v3 key tree, search, totals, and the versions of a key. Each query reads a
 * bounded amount of this member's store.
 */
import { copyBytes, idToHex, MEBIBYTE } from '../../base/bytes.ts';
import type { ReadView } from '../../base/engine.ts';
import type { KeyHistory, KeyListing, KeyTotal, KeyVersion, ListedRow } from '../../protocol/interfaces/key-browser.ts';
import { liveBytes } from '../../state/mvcc/key-observer.ts';
import { endOfPrefix } from '../../state/mvcc/key-range.ts';
import { LATEST } from '../../state/mvcc/latest-tree.ts';
import { rangeOf } from '../../state/mvcc/operations.ts';
import { readRange } from '../../state/mvcc/range.ts';
import { readStoreState } from '../../state/mvcc/store-state.ts';
import { decodeKeyValue } from '../../state/mvcc/stored-key-value.ts';
import { type FolderTotal, listFolders } from '../../state/usage/folder-totals.ts';
import { isMatch, type ListRequest, ROWS_MAX, SCANNED_MAX, toBase64 } from './key-requests.ts';

/** The maximum number of nested folders that `branchingPrefix` skips. */
const LEVELS_MAX = 16;
const VERSIONS_MAX = 50;
/** A history ends once its values exceed this size, but not before it has the two versions that a difference needs. */
const VALUES_BYTES_MAX = MEBIBYTE;
const VERSIONS_MIN = 2;
/** A longer key counts as several records in a scan, because a key may be as long as a request. */
const RECORD_KEY_BYTES = 1_024;
const SEPARATOR = 0x2f;
const ZERO = new Uint8Array(1);

/** How the keys under a prefix are counted: from the store's counters if they cover the prefix, and otherwise by a scan. */
export interface Counting {
	readonly counterOf: (prefix: Uint8Array) => FolderTotal | null;
	readonly scannedMax: number;
}

export function countingWith(folders: readonly FolderTotal[], scannedMax: number): Counting {
	const byPrefix = new Map(folders.map((folder) => [toBase64(folder.prefix), folder]));
	// A leading slash and a partial name have no counter of their own, but may be a sum of counters.
	const isFolder = (prefix: Uint8Array): boolean => prefix.length > 1 && prefix.at(-1) === SEPARATOR;
	return { scannedMax, counterOf: (prefix) => (isFolder(prefix) ? byPrefix.get(toBase64(prefix)) : listFolders(folders, prefix, 1)?.[0]) ?? null };
}

/** Lists the keys and folders up to the next slash after the prefix. A search lists the matching keys of all levels instead. */
export function listKeys(view: ReadView, request: ListRequest, counting: Counting): Pick<KeyListing, 'rows' | 'next'> {
	const { prefix, find, hi } = request;
	const rows: ListedRow[] = [];
	let scanned = 0;
	let next: string | null = null;
	for (let lo: Uint8Array | null = request.lo; lo !== null;) {
		let folder = null as Uint8Array | null;
		let before = lo;
		LATEST.scan(view, { lo: lo.length === 0 ? ZERO : lo, hi, single: false }, (key, record) => {
			if (scanned >= SCANNED_MAX || rows.length >= ROWS_MAX) {
				next = toBase64(cursorAt(key, before));
				return false;
			}
			scanned += costOf(key);
			before = key.length > RECORD_KEY_BYTES ? copyBytes(key) : before;
			if (record.tombstone || !isMatch(request, key)) {
				return true;
			}
			folder = find.length === 0 ? folderOf(key, prefix.length) : null;
			if (folder === null) {
				const valueBytes = liveBytes(view, key, record) - key.length;
				rows.push({ kind: 'key', key: toBase64(key), modRevision: record.main, valueBytes, isExpiring: record.lease !== 0n });
			}
			return folder === null;
		});
		if (folder !== null) {
			const { total, cost } = totalOf(view, folder, counting);
			scanned += cost;
			rows.push({ kind: 'folder', key: toBase64(folder), isExpiring: false, total });
		}
		lo = folder === null ? null : endOfPrefix(folder);
	}
	return { rows, next };
}

function costOf(key: Uint8Array): number {
	return Math.ceil(key.length / RECORD_KEY_BYTES);
}

/** Shortens a long key, because the cursor must fit into a URL. The result is still greater than `before` and than any short key before `key`. */
function cursorAt(key: Uint8Array, before: Uint8Array): Uint8Array {
	const differsAt = key.findIndex((byte, at) => byte !== before[at]);
	return differsAt === -1 ? key : key.subarray(0, Math.max(RECORD_KEY_BYTES, differsAt) + 1);
}

/** Returns a copy of the key up to the first slash at or after `offset`, or null if there is none. */
function folderOf(key: Uint8Array, offset: number): Uint8Array | null {
	const slash = key.indexOf(SEPARATOR, offset);
	return slash === -1 ? null : copyBytes(key.subarray(0, slash + 1));
}

/** `cost` is in scanned records. */
export function totalOf(
	view: ReadView,
	prefix: Uint8Array,
	{ counterOf, scannedMax }: Counting,
): { readonly total: KeyTotal; readonly cost: number } {
	const counted = counterOf(prefix);
	if (counted !== null) {
		return { total: { keys: counted.keys, bytes: counted.bytes, isWhole: true }, cost: 0 };
	}
	const total = { keys: 0, bytes: 0, isWhole: true };
	let scanned = 0;
	LATEST.scan(view, { lo: rangeOfPrefix(prefix).key, hi: endOfPrefix(prefix), single: false }, (key, record) => {
		scanned += costOf(key);
		total.isWhole = scanned <= scannedMax;
		if (total.isWhole && !record.tombstone) {
			total.keys += 1;
			total.bytes += liveBytes(view, key, record);
		}
		return total.isWhole;
	});
	return { total, cost: scanned };
}

/** Extends the prefix for as long as a folder is its only entry. */
export function branchingPrefix(view: ReadView, start: Uint8Array): Uint8Array {
	let prefix = start;
	for (let level = 0; level < LEVELS_MAX; level++) {
		const request = { prefix, find: Buffer.alloc(0), lo: prefix, hi: endOfPrefix(prefix) };
		const { rows, next } = listKeys(view, request, countingWith([], 0));
		const [only] = rows;
		if (only?.kind !== 'folder' || rows.length > 1 || next !== null) {
			break;
		}
		prefix = Buffer.from(only.key, 'base64');
	}
	return prefix;
}

/** Returns the uncompacted versions since the key was last created, newest first. */
export function readVersions(view: ReadView, key: Uint8Array): Pick<KeyHistory, 'versions' | 'isWhole'> {
	const { revision, compactRevision } = readStoreState(view);
	const versions: KeyVersion[] = [];
	let bytes = 0;
	let at = revision;
	while (at > 0 && at >= compactRevision && versions.length < (bytes > VALUES_BYTES_MAX ? VERSIONS_MIN : VERSIONS_MAX)) {
		const found = readRange(view, { ...rangeOf(key), revision: at, limit: 1 });
		const [body] = found.kind === 'range' ? found.kvs : [];
		if (body === undefined) {
			break;
		}
		const { createRevision, modRevision, version, lease, value } = decodeKeyValue(body);
		versions.push({ createRevision, modRevision, version, lease: lease === 0n ? '' : idToHex(lease), value: toBase64(value) });
		bytes += value.length;
		at = version === 1 ? 0 : modRevision - 1;
	}
	return { versions, isWhole: versions.at(-1)?.version === 1 };
}

/** Returns 0 if the key has no lease, or does not exist. */
export function leaseOf(view: ReadView, key: Uint8Array): bigint {
	return LATEST.get(view, key)?.lease ?? 0n;
}

/** Returns the `key` and `rangeEnd` of an etcd range request for all keys with this prefix. */
export function rangeOfPrefix(prefix: Uint8Array): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
	return { key: prefix.length === 0 ? ZERO : prefix, rangeEnd: endOfPrefix(prefix) ?? ZERO };
}
