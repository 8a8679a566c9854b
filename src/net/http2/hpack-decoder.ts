/**
 * HPACK decoder for one connection (RFC 7541). Memory use is bounded for any input. Invalid input throws H2ConnectionError. A block that expands too
 * much (an HPACK bomb) is discarded, but still decoded to its end, because later blocks depend on its table updates.
 */
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { H2_HEADER_FIELDS_MAX, H2_HEADER_LIST_BYTES_MAX, H2_HEADER_TABLE_BYTES_MAX } from '../../base/limits.ts';
import { H2_ERROR, H2ConnectionError } from './frames.ts';
import { type HeaderField, makeField } from './header-field.ts';
import { HpackTables } from './hpack-tables.ts';
import { decodeHuffman } from './huffman.ts';

/** Maximum number of continuation bytes in an integer. No valid length or index reaches 2^28. */
const INTEGER_BYTES_MAX = 4;

export class HpackDecoder {
	readonly #tables: HpackTables;
	#bytes: Uint8Array = EMPTY_BYTES;
	#at = 0;
	#end = 0;
	#listBytes = 0;

	/** `tableBytesMax` is the SETTINGS_HEADER_TABLE_SIZE that we advertised. */
	constructor(tableBytesMax = H2_HEADER_TABLE_BYTES_MAX) {
		this.#tables = new HpackTables(tableBytesMax);
	}

	/** The dynamic table's version. While the version is unchanged, the same bytes always decode to the same fields. */
	get version(): number {
		return this.#tables.version;
	}

	get tableBytes(): number {
		return this.#tables.bytes;
	}

	/** The total size of the fields in the last decoded block, including discarded fields. */
	get listBytes(): number {
		return this.#listBytes;
	}

	/** Decodes the block in bytes[lo, hi). Returns null if its fields exceed the limits. */
	decode(bytes: Uint8Array, lo: number, hi: number): readonly HeaderField[] | null {
		this.#bytes = bytes;
		this.#at = lo;
		this.#end = hi;
		const fields: HeaderField[] = [];
		this.#listBytes = 0;
		let count = 0;
		while (this.#at < hi) {
			const field = this.#next(count === 0);
			if (field !== null) {
				count += 1;
				this.#listBytes += field.bytes;
				if (count <= H2_HEADER_FIELDS_MAX && this.#listBytes <= H2_HEADER_LIST_BYTES_MAX) {
					fields.push(field);
				}
			}
		}
		// An idle connection would otherwise retain the whole chunk that held its last header block.
		this.#bytes = EMPTY_BYTES;
		return fields.length === count ? fields : null;
	}

	/** Decodes one representation (RFC 7541, section 6). Returns null for a dynamic table size update. */
	#next(isStart: boolean): HeaderField | null {
		const first = this.#bytes[this.#at] as number;
		if ((first & 0x80) !== 0) {
			return this.#indexed(this.#integer(7));
		}
		if ((first & 0x40) !== 0) {
			const field = this.#literal(6);
			this.#tables.insert(field);
			return field;
		}
		if ((first & 0x20) === 0) {
			return this.#literal(4);
		}
		if (!isStart || !this.#tables.resize(this.#integer(5))) {
			throw compressionError('invalid dynamic table size update');
		}
		return null;
	}

	#indexed(index: number): HeaderField {
		const field = this.#tables.at(index);
		if (field === null) {
			throw compressionError(`invalid header field index ${index}`);
		}
		return field;
	}

	#literal(prefixBits: number): HeaderField {
		const index = this.#integer(prefixBits);
		const name = index === 0 ? this.#string() : this.#indexed(index).name;
		return makeField(name, this.#string());
	}

	/** RFC 7541, 5.1. */
	#integer(prefixBits: number): number {
		const prefixMax = 2 ** prefixBits - 1;
		let value = (this.#byte() & prefixMax) >>> 0;
		if (value < prefixMax) {
			return value;
		}
		for (let i = 0; i < INTEGER_BYTES_MAX; i++) {
			const byte = this.#byte();
			value += (byte & 0x7f) * 2 ** (7 * i);
			if ((byte & 0x80) === 0) {
				return value;
			}
		}
		throw compressionError('HPACK integer too long');
	}

	#byte(): number {
		if (this.#at >= this.#end) {
			throw compressionError('truncated header block');
		}
		const byte = this.#bytes[this.#at] as number;
		this.#at += 1;
		return byte;
	}

	/** RFC 7541, 5.2. */
	#string(): string {
		const isHuffman = ((this.#bytes[this.#at] ?? 0) & 0x80) !== 0;
		const length = this.#integer(7);
		const lo = this.#at;
		const hi = lo + length;
		if (hi > this.#end) {
			throw compressionError('string extends past the end of the header block');
		}
		this.#at = hi;
		const text = isHuffman ? decodeHuffman(this.#bytes, lo, hi) : decodeLatin1(this.#bytes, lo, hi);
		if (text === null) {
			throw compressionError('invalid Huffman-encoded string');
		}
		return text;
	}
}

function decodeLatin1(bytes: Uint8Array, lo: number, hi: number): string {
	return Buffer.from(bytes.buffer, bytes.byteOffset + lo, hi - lo).toString('latin1');
}

function compressionError(what: string): H2ConnectionError {
	return new H2ConnectionError(H2_ERROR.compression, what);
}
