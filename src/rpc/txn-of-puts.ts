/**
 * Puts of a key and a value, and txns of nothing else, decoded by hand: whoever fills a store sends them by the thousand. Not here: any other txn, and bytes
 * that are none, of which protobufjs decides.
 *
 *   TxnRequest: success = 2 · RequestOp: request_put = 2 · PutRequest: key = 1, value = 2
 */
import { compareWithin, EMPTY_BYTES } from '../base/bytes.ts';
import type { PutOperation, TxnOperation } from '../mvcc/operations.ts';

const TAG_SUCCESS = 0x12;
const TAG_REQUEST_PUT = 0x12;
const TAG_KEY = 0x0a;
const TAG_VALUE = 0x12;
/** Longer ones are beyond every request. */
const LENGTH_BITS_MAX = 28;

/** null: it is something else. Keys and values are views of the bytes. */
export function decodeTxnOfPuts(bytes: Uint8Array): TxnOperation | null {
	const reader = new PutReader(bytes);
	const success: PutOperation[] = [];
	while (reader.at < bytes.length) {
		if (!reader.readOperation()) {
			return null;
		}
		success.push(reader.toPut());
	}
	return { kind: 'txn', compares: [], success, failure: [] };
}

export interface PutsInOrder {
	readonly puts: number;
	/** Of all keys and values. */
	readonly bytes: number;
}

/** Of such a txn whose keys ascend, and so are neither empty nor there twice: all that a lane has to know, without a view of any. null: it is something else. */
export function countPutsInOrder(txn: Uint8Array): PutsInOrder | null {
	const reader = new PutReader(txn);
	let puts = 0;
	let bytes = 0;
	while (reader.at < txn.length) {
		const { keyLo, keyHi } = reader;
		if (!reader.readOperation() || compareWithin(txn, reader.keyLo, reader.keyHi, txn, keyLo, keyHi) <= 0) {
			return null;
		}
		puts += 1;
		bytes += reader.keyHi - reader.keyLo + reader.valueHi - reader.valueLo;
	}
	return puts === 0 ? null : { puts, bytes };
}

/** A PutRequest by itself. */
export function decodePlainPut(bytes: Uint8Array): PutOperation | null {
	const reader = new PutReader(bytes);
	return reader.readPut(bytes.length) ? reader.toPut() : null;
}

/** Goes from put to put, and tells where the key and the value of the last one are. Each read is false for anything else. */
class PutReader {
	readonly #bytes: Uint8Array;
	/** Of the bytes: a view is made of these in half the time of subarray. */
	readonly #buffer: ArrayBufferLike;
	readonly #offset: number;
	at = 0;
	keyLo = 0;
	keyHi = 0;
	valueLo = 0;
	valueHi = 0;

	constructor(bytes: Uint8Array) {
		this.#bytes = bytes;
		this.#buffer = bytes.buffer;
		this.#offset = bytes.byteOffset;
	}

	/** Of a txn's branch for success. */
	readOperation(): boolean {
		const end = this.#enter(TAG_SUCCESS, this.#bytes.length);
		return end >= 0 && this.#enter(TAG_REQUEST_PUT, end) === end && this.readPut(end);
	}

	readPut(end: number): boolean {
		this.keyLo = this.keyHi;
		this.valueLo = this.valueHi;
		while (this.at < end) {
			const isKey = this.#bytes[this.at] === TAG_KEY;
			const fieldEnd = this.#enter(isKey ? TAG_KEY : TAG_VALUE, end);
			if (fieldEnd < 0) {
				return false;
			}
			if (isKey) {
				this.keyLo = this.at;
				this.keyHi = fieldEnd;
			} else {
				this.valueLo = this.at;
				this.valueHi = fieldEnd;
			}
			this.at = fieldEnd;
		}
		return true;
	}

	toPut(): PutOperation {
		const key = this.#view(this.keyLo, this.keyHi);
		const value = this.#view(this.valueLo, this.valueHi);
		return { kind: 'put', key, value, lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false };
	}

	#view(lo: number, hi: number): Uint8Array {
		return lo === hi ? EMPTY_BYTES : new Uint8Array(this.#buffer, this.#offset + lo, hi - lo);
	}

	/** Goes behind the tag and length of a field, and returns where it ends; -1: there is another one, or it ends beyond the limit. */
	#enter(tag: number, limit: number): number {
		if (this.#bytes[this.at] !== tag) {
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
}
