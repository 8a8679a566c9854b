/**
 * Transcodes a protobuf response to JSON: field names as in the .proto file, zero values omitted, 64-bit integers as strings. The input was encoded
 * by this process, so malformed bytes fail an assertion.
 */
import { isUtf8 } from 'node:buffer';
import { assert } from '../../base/assert.ts';
import { VarintReader } from '../../base/varint.ts';
import { DELIMITED, FieldReader, VARINT } from '../../protocol/etcdpb/proto-reader.ts';
import type { BytesEncoding } from './from-json.ts';
import type { FieldShape, MessageShape, ScalarType } from './message-shape.ts';

/** The approximate size of one part of a large message. */
const PART_SIZE = 256 * 2 ** 10;

export function messageToJson(shape: MessageShape, bytes: Uint8Array, encoding: BytesEncoding): string {
	return new Printer(bytes, encoding).message(shape, new FieldReader(bytes));
}

/** Like messageToJson, but yields the text in parts. The elements of a repeated field must be consecutive. */
export function* messageToJsonParts(shape: MessageShape, bytes: Uint8Array, encoding: BytesEncoding): Generator<string, void> {
	let part = '';
	for (const text of new Printer(bytes, encoding).texts(shape, new FieldReader(bytes))) {
		if (part.length >= PART_SIZE) {
			yield part;
			part = '';
		}
		part += text;
	}
	yield part;
}

/** Transcodes a message that arrives in pieces. A piece may end inside a field's value. Concatenating the returned strings yields the JSON. */
export class PiecewiseJson {
	readonly #shape: MessageShape;
	readonly #encoding: BytesEncoding;
	/** The repeated field whose JSON array is still open. */
	#open: FieldShape | null = null;
	#text = '{';
	#isFirst = true;
	/** The pieces of an incomplete field, and the number of bytes that it still lacks. */
	readonly #partial: Uint8Array[] = [];
	#missing = 0;

	constructor(shape: MessageShape, encoding: BytesEncoding) {
		this.#shape = shape;
		this.#encoding = encoding;
	}

	push(piece: Uint8Array): string {
		const whole = this.#wholeFields(piece);
		new Printer(whole, this.#encoding).fields(this.#shape, new FieldReader(whole), (field, text) => {
			if (field === this.#open) {
				this.#text += `,${text}`;
				return;
			}
			this.#close();
			this.#text += `${this.#isFirst ? '' : ','}"${field.name}":${field.repeated ? '[' : ''}${text}`;
			this.#isFirst = false;
			this.#open = field.repeated ? field : null;
		});
		const text = this.#text;
		this.#text = '';
		return text;
	}

	end(): string {
		assert(this.#missing === 0, () => `last field is missing ${this.#missing} bytes`);
		this.#close();
		return `${this.#text}}`;
	}

	/** Returns the bytes of the fields that end in this piece. */
	#wholeFields(piece: Uint8Array): Uint8Array {
		const reader = new VarintReader(piece, this.#missing);
		let wholeEnd = 0;
		while (reader.at < piece.length) {
			wholeEnd = reader.at;
			const isDelimited = (reader.next() & 7) === DELIMITED;
			const number = reader.next();
			reader.at += isDelimited ? number : 0;
		}
		this.#missing = reader.at - piece.length;
		if (this.#missing === 0) {
			wholeEnd = piece.length;
		}
		const whole = wholeEnd === 0 ? [] : [...this.#partial.splice(0), piece.subarray(0, wholeEnd)];
		this.#partial.push(piece.subarray(wholeEnd));
		return Buffer.concat(whole);
	}

	#close(): void {
		if (this.#open !== null) {
			this.#text += ']';
			this.#open = null;
		}
	}
}

class Printer {
	readonly #bytes: Buffer;
	readonly #encoding: BytesEncoding;

	constructor(bytes: Uint8Array, encoding: BytesEncoding) {
		this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
		this.#encoding = encoding;
	}

	/** Prints the fields in .proto order, regardless of their order on the wire. */
	message(shape: MessageShape, reader: FieldReader): string {
		const texts: (string | undefined)[] = [];
		this.fields(shape, reader, (field, text) => {
			const before = texts[field.at];
			texts[field.at] = before === undefined || !field.repeated ? text : `${before},${text}`;
		});
		let all = '';
		for (const field of shape.fields) {
			const text = texts[field.at];
			if (text !== undefined) {
				all += `${all === '' ? '' : ','}"${field.name}":${field.repeated ? `[${text}]` : text}`;
			}
		}
		return `{${all}}`;
	}

	/** Yields one text per field, in wire order. A large nested message is yielded field by field too. */
	*texts(shape: MessageShape, reader: FieldReader): Generator<string, void> {
		let last: FieldShape | null = null;
		yield '{';
		while (reader.next()) {
			const field = fieldAt(shape, reader);
			const isLarge = field.kind === 'message' && reader.hi - reader.lo > PART_SIZE;
			const text = isLarge ? '' : this.#value(field, reader);
			if (isLarge || text !== '') {
				yield textBetween(last, field) + text;
				last = field;
			}
			if (isLarge) {
				yield* this.texts(field.message(), new FieldReader(this.#bytes, reader.lo, reader.hi));
			}
		}
		assert(!reader.isBroken, () => `a field of ${shape.name} is malformed or overruns the message`);
		yield last?.repeated === true ? ']}' : '}';
	}

	fields(shape: MessageShape, reader: FieldReader, found: (field: FieldShape, text: string) => void): void {
		while (reader.next()) {
			const field = fieldAt(shape, reader);
			const text = this.#value(field, reader);
			if (text !== '') {
				found(field, text);
			}
		}
		assert(!reader.isBroken, () => `a field of ${shape.name} is malformed or overruns the message`);
	}

	/** Returns "" for a zero value, which is omitted. */
	#value(field: FieldShape, reader: FieldReader): string {
		if (reader.wireType === VARINT) {
			return this.#number(field, Number.isSafeInteger(reader.value) ? reader.value : reader.uint64());
		}
		if (field.kind === 'message') {
			return this.message(field.message(), new FieldReader(this.#bytes, reader.lo, reader.hi));
		}
		assert(field.kind === 'scalar', 'unexpected packed enum in a response');
		return reader.lo === reader.hi && !field.repeated ? '' : this.#text(field.type, reader);
	}

	#text(type: ScalarType, { lo, hi }: FieldReader): string {
		if (type === 'string') {
			return JSON.stringify(this.#bytes.toString('utf8', lo, hi));
		}
		if (this.#encoding === 'base64') {
			return `"${this.#bytes.toString('base64', lo, hi)}"`;
		}
		return isUtf8(this.#bytes.subarray(lo, hi))
			? JSON.stringify(this.#bytes.toString('utf8', lo, hi))
			: `{"base64":"${this.#bytes.toString('base64', lo, hi)}"}`;
	}

	#number(field: FieldShape, value: number | bigint): string {
		if (Number(value) === 0) {
			return '';
		}
		if (field.kind === 'enum') {
			const number = Number(BigInt.asIntN(32, BigInt(value)));
			const name = field.values.names.get(number);
			return name === undefined ? String(number) : `"${name}"`;
		}
		assert(field.kind === 'scalar', 'message field is encoded as a varint');
		switch (field.type) {
			case 'bool':
				return 'true';
			case 'int64':
				return `"${typeof value === 'number' ? value : BigInt.asIntN(64, value)}"`;
			case 'uint64':
				return `"${value}"`;
			default:
				return String(field.type === 'int32' ? BigInt.asIntN(32, BigInt(value)) : value);
		}
	}
}

function fieldAt(shape: MessageShape, { number, wireType }: FieldReader): FieldShape {
	const field = shape.byNumber.get(number);
	assert(field !== undefined && wireType === (field.tag & 7), () => `${shape.name} has no field ${number} of wire type ${wireType}`);
	return field;
}

/** Returns the JSON between the values of two consecutive fields. `last` is null before the first field. */
function textBetween(last: FieldShape | null, next: FieldShape): string {
	if (last === next) {
		return ',';
	}
	const closing = last === null ? '' : `${last.repeated ? ']' : ''},`;
	return `${closing}"${next.name}":${next.repeated ? '[' : ''}`;
}
