/**
 * Transcodes a protobuf response to JSON: field names as in the .proto file, zero values omitted, 64-bit integers as strings. The input was encoded
 * by this process, so malformed bytes fail an assertion.
 */
import { isUtf8 } from 'node:buffer';
import { assert } from '../../base/assert.ts';
import { FieldReader, VARINT } from '../../protocol/etcdpb/proto-reader.ts';
import type { BytesEncoding } from './from-json.ts';
import type { FieldShape, MessageShape, ScalarType } from './message-shape.ts';

export function messageToJson(shape: MessageShape, bytes: Uint8Array, encoding: BytesEncoding): string {
	return new Printer(bytes, encoding).message(shape, new FieldReader(bytes));
}

export class Printer {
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

	fields(shape: MessageShape, reader: FieldReader, found: (field: FieldShape, text: string) => void): void {
		while (reader.next()) {
			const field = fieldAt(shape, reader);
			const text = this.value(field, reader);
			if (text !== '') {
				found(field, text);
			}
		}
		assert(!reader.isBroken, () => `a field of ${shape.name} is malformed or overruns the message`);
	}

	/** Returns "" for a zero value, which is omitted. */
	value(field: FieldShape, reader: FieldReader): string {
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

export function fieldAt(shape: MessageShape, { number, wireType }: Pick<FieldReader, 'number' | 'wireType'>): FieldShape {
	const field = shape.byNumber.get(number);
	assert(field !== undefined && wireType === (field.tag & 7), () => `${shape.name} has no field ${number} of wire type ${wireType}`);
	return field;
}
