/** The parameters and responses that the key browser's v3 and v2 routes share. */
import type { ServerResponse } from 'node:http';
import { compareBytes } from '../../base/bytes.ts';
import { CODES } from '../../base/error-codes.ts';
import { endOfPrefix } from '../../state/mvcc/key-range.ts';
import { sendJson, sendText } from '../http/router.ts';

/** The maximum number of rows in one response. */
export const ROWS_MAX = 1_000;
/** A listing stops once it has scanned this many records, which takes a few milliseconds. */
export const SCANNED_MAX = 5_000;

export interface ListRequest {
	readonly prefix: Uint8Array;
	/** If this is not empty, only the keys that contain it are listed. */
	readonly find: Buffer;
	/** The range to list, which lies within the prefix. `hi` is null if it is unbounded. */
	readonly lo: Uint8Array;
	readonly hi: Uint8Array | null;
}

/** Clamps ?lo= and ?hi= to ?prefix=, because permissions are checked only for the prefix. */
export function parseListRequest(query: URLSearchParams): ListRequest {
	const bytesOf = (name: string): Uint8Array => fromBase64(query.get(name) ?? '');
	const prefix = bytesOf('prefix');
	const lo = bytesOf('lo');
	const end = endOfPrefix(prefix);
	const hi = query.has('hi') ? bytesOf('hi') : null;
	return {
		prefix,
		find: Buffer.from(bytesOf('find')),
		lo: compareBytes(lo, prefix) > 0 ? lo : prefix,
		hi: hi !== null && (end === null || compareBytes(hi, end) < 0) ? hi : end,
	};
}

export function isMatch({ find }: ListRequest, key: Uint8Array): boolean {
	return find.length === 0 || Buffer.from(key.buffer, key.byteOffset, key.byteLength).includes(find);
}

/** A null result means that the user lacks the permission. */
export function sendResult(response: ServerResponse, result: object | null): void {
	response.setHeader('Cache-Control', 'no-store');
	if (result === null) {
		sendText(response, 403, `${CODES.permission_denied.text}\n`);
	} else {
		sendJson(response, 200, JSON.stringify(result));
	}
}

export function fromBase64(text: string): Uint8Array {
	return new Uint8Array(Buffer.from(text, 'base64'));
}

export function toBase64(bytes: Uint8Array): string {
	return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64');
}
