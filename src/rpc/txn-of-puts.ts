/**
 * Puts of a key and a value, and txns of nothing else, decoded by hand: whoever fills a store sends them by the thousand. Not here: any other txn, and bytes
 * that are none, of which protobufjs decides.
 *
 *   TxnRequest: success = 2 · RequestOp: request_put = 2 · PutRequest: key = 1, value = 2
 */
import { EMPTY_BYTES } from '../base/bytes.ts';
import type { PutOperation, TxnOperation } from '../mvcc/operations.ts';

const TAG_SUCCESS = 0x12;
const TAG_REQUEST_PUT = 0x12;
const TAG_KEY = 0x0a;
const TAG_VALUE = 0x12;
/** Longer ones are beyond every request. */
const LENGTH_BITS_MAX = 28;

/** null: it is something else. Keys and values are views of the bytes. */
export function decodeTxnOfPuts(bytes: Uint8Array): TxnOperation | null {
	const reader = new FieldReader(bytes);
	const success: PutOperation[] = [];
	while (reader.at < bytes.length) {
		const end = reader.enter(TAG_SUCCESS, bytes.length);
		if (end < 0 || reader.enter(TAG_REQUEST_PUT, end) !== end) {
			return null;
		}
		const put = readPut(reader, end);
		if (put === null) {
			return null;
		}
		success.push(put);
	}
	return { kind: 'txn', compares: [], success, failure: [] };
}

/** The same of a PutRequest by itself. */
export function decodePlainPut(bytes: Uint8Array): PutOperation | null {
	return readPut(new FieldReader(bytes), bytes.length);
}

function readPut(reader: FieldReader, end: number): PutOperation | null {
	let key: Uint8Array = EMPTY_BYTES;
	let value: Uint8Array = EMPTY_BYTES;
	while (reader.at < end) {
		const isKey = reader.isAt(TAG_KEY);
		const fieldEnd = reader.enter(isKey ? TAG_KEY : TAG_VALUE, end);
		if (fieldEnd < 0) {
			return null;
		}
		const field = reader.takeTo(fieldEnd);
		if (isKey) {
			key = field;
		} else {
			value = field;
		}
	}
	return { kind: 'put', key, value, lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
}

class FieldReader {
	readonly #bytes: Uint8Array;
	/** Of the bytes: a view is made of these in half the time of subarray. */
	readonly #buffer: ArrayBufferLike;
	readonly #offset: number;
	at = 0;

	constructor(bytes: Uint8Array) {
		this.#bytes = bytes;
		this.#buffer = bytes.buffer;
		this.#offset = bytes.byteOffset;
	}

	isAt(tag: number): boolean {
		return this.#bytes[this.at] === tag;
	}

	/** Goes behind the tag and length of a field, and returns where it ends; -1: there is another one, or it ends beyond the limit. */
	enter(tag: number, limit: number): number {
		if (!this.isAt(tag)) {
			return -1;
		}
		let length = 0;
		for (let at = this.at + 1, shift = 0; at < limit && shift < LENGTH_BITS_MAX; shift += 7) {
			const byte = this.#bytes[at++] as number;
			length |= (byte & 0x7f) << shift;
			if (byte < 0x80) {
				this.at = at;
				return at + length <= limit ? at + length : -1;
			}
		}
		return -1;
	}

	takeTo(end: number): Uint8Array {
		const field = end === this.at ? EMPTY_BYTES : new Uint8Array(this.#buffer, this.#offset + this.at, end - this.at);
		this.at = end;
		return field;
	}
}
