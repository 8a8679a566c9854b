/** Transcodes a JSON request to protobuf bytes in one pass, without an intermediate object. Unknown fields are skipped, including `__proto__`. */
import { JSON_DEPTH_MAX } from '../../base/limits.ts';
import { ProtoWriter } from '../../protocol/etcdpb/proto-writer.ts';
import { JsonError, JsonScanner } from './json-scanner.ts';
import type { EnumShape, FieldShape, MessageShape, ScalarType } from './message-shape.ts';

/** The JSON encoding of `bytes` fields. With `utf8`, they are plain strings, except that invalid UTF-8 is written as `{"base64":"..."}`. */
export type BytesEncoding = 'base64' | 'utf8';

export type Transcoded = { readonly kind: 'bytes'; readonly bytes: Uint8Array } | { readonly kind: 'error'; readonly text: string };

/** Reads the first JSON value and ignores any trailing text, as etcd does. Empty input and `null` yield an empty message. */
export function messageFromJson(shape: MessageShape, text: string, encoding: BytesEncoding): Transcoded {
	const scanner = new JsonScanner(text);
	const writer = new ProtoWriter();
	try {
		if (scanner.peek() !== '' && scanner.literal() !== 'null') {
			new MessageReader(scanner, writer, encoding).message(shape, 1);
		}
		return { kind: 'bytes', bytes: writer.take() };
	} catch (error) {
		if (error instanceof JsonError) {
			return { kind: 'error', text: error.message };
		}
		throw error;
	}
}

const STANDARD = /^[A-Za-z0-9+/]*(={0,2})$/;
const URL_SAFE = /^[A-Za-z0-9_-]*(={0,2})$/;
const LINE_ENDS = /[\r\n]/g;
const DIGITS = /^-?(?:0|[1-9][0-9]*)$/;
const DECIMAL = /^-?(?:0|[1-9][0-9]*)(?:\.[0-9]+)?(?:[eE][+-]?[0-9]+)?$/;
const SAFE_DIGITS = 15;
const SHOWN_CHARACTERS = 40;
const RANGES: Readonly<Record<'int64' | 'uint64' | 'int32' | 'uint32', readonly [lo: bigint, hi: bigint]>> = {
	int64: [-(2n ** 63n), 2n ** 63n],
	uint64: [0n, 2n ** 64n],
	int32: [-(2n ** 31n), 2n ** 31n],
	uint32: [0n, 2n ** 32n],
};

class MessageReader {
	readonly #scanner: JsonScanner;
	readonly #writer: ProtoWriter;
	readonly #encoding: BytesEncoding;

	constructor(scanner: JsonScanner, writer: ProtoWriter, encoding: BytesEncoding) {
		this.#scanner = scanner;
		this.#writer = writer;
		this.#encoding = encoding;
	}

	message(shape: MessageShape, depth: number): void {
		if (depth > JSON_DEPTH_MAX) {
			throw new JsonError(`JSON is nested more than ${JSON_DEPTH_MAX} levels deep`);
		}
		if (this.#scanner.peek() !== '{') {
			throw this.#scanner.unexpected(`an object for ${shape.name}`);
		}
		let seen = 0;
		this.#scanner.members((name) => {
			const field = shape.byName.get(name);
			if (field === undefined) {
				this.#scanner.skipValue(depth + 1);
				return;
			}
			if (this.#scanner.peek() === 'n' && this.#scanner.literal() === 'null') {
				return;
			}
			if ((seen & field.bit) !== 0) {
				throw new JsonError(`duplicate field ${JSON.stringify(name)}`);
			}
			if ((seen & field.exclusive) !== 0) {
				throw new JsonError(`field ${JSON.stringify(name)} conflicts with another field of the same oneof`);
			}
			seen |= field.bit;
			this.#field(field, depth);
		});
	}

	#field(field: FieldShape, depth: number): void {
		if (!field.repeated) {
			this.#value(field, depth);
		} else if (field.kind === 'enum') {
			this.#packed(field, field.values);
		} else {
			this.#open(field, '[', 'an array');
			this.#scanner.elements(() => this.#value(field, depth + 1));
		}
	}

	#packed(field: FieldShape, values: EnumShape): void {
		this.#open(field, '[', 'an array');
		this.#writer.varint(field.tag);
		const start = this.#writer.open();
		this.#scanner.elements(() => {
			const number = this.#enumValue(field, values);
			if (number !== null) {
				this.#varint(number);
			}
		});
		this.#writer.close(start);
	}

	#value(field: FieldShape, depth: number): void {
		switch (field.kind) {
			case 'message': {
				this.#writer.varint(field.tag);
				const start = this.#writer.open();
				this.message(field.message(), depth + 1);
				this.#writer.close(start);
				break;
			}
			case 'enum': {
				const number = this.#enumValue(field, field.values);
				if (number !== null && (number !== 0 || field.isInOneof)) {
					this.#writer.varint(field.tag);
					this.#varint(number);
				}
				break;
			}
			default:
				this.#scalar(field, field.type);
		}
	}

	#scalar(field: FieldShape, type: ScalarType): void {
		switch (type) {
			case 'bytes':
				this.#bytes(field);
				break;
			case 'string':
				this.#delimited(field, Buffer.from(this.#string(field, 'a string')));
				break;
			case 'bool': {
				const literal = this.#scanner.literal();
				if (literal !== 'true' && literal !== 'false') {
					throw this.#scanner.unexpected(`true or false for ${field.name}`);
				}
				if (literal === 'true') {
					this.#writer.varint(field.tag);
					this.#writer.varint(1);
				}
				break;
			}
			default:
				this.#integer(field, type);
		}
	}

	#bytes(field: FieldShape): void {
		if (this.#encoding === 'base64') {
			this.#base64(field, this.#string(field, 'base64'));
		} else if (this.#scanner.peek() === '{') {
			this.#scanner.members((name) => {
				if (name !== 'base64') {
					throw new JsonError(`${field.name} must be a string, or an object whose only field is "base64"`);
				}
				this.#base64(field, this.#string(field, 'base64'));
			});
		} else {
			this.#delimited(field, Buffer.from(this.#string(field, 'a string')));
		}
	}

	/** Accepts the standard and URL-safe alphabets, with or without padding. Line breaks are ignored, as in Go. */
	#base64(field: FieldShape, given: string): void {
		const text = given.replace(LINE_ENDS, '');
		const padding = (STANDARD.exec(text) ?? URL_SAFE.exec(text))?.[1]?.length;
		const digits = text.length - (padding ?? 0);
		if (padding === undefined || digits % 4 === 1 || (padding > 0 && text.length % 4 !== 0)) {
			throw new JsonError(`illegal base64 data in ${field.name}: ${quoted(text)}`);
		}
		this.#delimited(field, Buffer.from(text, 'base64'));
	}

	/** Accepts a JSON number or numeric string, in any notation that denotes an integer. */
	#integer(field: FieldShape, type: keyof typeof RANGES): void {
		const text = this.#scanner.peek() === '"' ? this.#scanner.string() : this.#scanner.number();
		if (text === null) {
			throw this.#scanner.unexpected(`a number for ${field.name}`);
		}
		const value = parseInteger(text);
		const [lo, hi] = RANGES[type];
		if (value === null || value < lo || value >= hi) {
			throw new JsonError(`invalid value for ${type} field ${field.name}: ${quoted(text)}`);
		}
		if (value === 0 && !field.isInOneof) {
			return;
		}
		this.#writer.varint(field.tag);
		this.#varint(value);
	}

	/** Returns null for an unknown name, which is ignored like an unknown field. */
	#enumValue(field: FieldShape, values: EnumShape): number | null {
		if (this.#scanner.peek() === '"') {
			return values.numbers.get(this.#scanner.string()) ?? null;
		}
		const text = this.#scanner.number();
		const value = text === null ? null : parseInteger(text);
		const [lo, hi] = RANGES.int32;
		if (value === null || value < lo || value >= hi) {
			throw new JsonError(`invalid value for enum ${field.name}: ${quoted(text ?? this.#scanner.peek())}`);
		}
		return Number(value);
	}

	#delimited(field: FieldShape, body: Uint8Array): void {
		if (body.length > 0 || field.isInOneof || field.repeated) {
			// ProtoWriter.message takes only tags of one byte, and Compare.range_end is field 64.
			this.#writer.varint(field.tag);
			this.#writer.varint(body.length);
			this.#writer.raw(body);
		}
	}

	#varint(number: number | bigint): void {
		if (typeof number === 'bigint' || number < 0) {
			this.#writer.varint64(BigInt(number));
		} else {
			this.#writer.varint(number);
		}
	}

	#string(field: FieldShape, what: string): string {
		this.#open(field, '"', what);
		return this.#scanner.string();
	}

	#open(field: FieldShape, character: string, what: string): void {
		if (this.#scanner.peek() !== character) {
			throw this.#scanner.unexpected(`${what} for ${field.name}`);
		}
	}
}

/** Returns null if the text is not an integer. Exponent notation is supported for safe integers only, not for the full 64-bit range. */
function parseInteger(text: string): number | bigint | null {
	if (DIGITS.test(text)) {
		return text.length <= SAFE_DIGITS ? Number(text) + 0 : text.length <= 21 ? BigInt(text) : null;
	}
	const value = DECIMAL.test(text) ? Number(text) : Number.NaN;
	return Number.isSafeInteger(value) ? value + 0 : null;
}

function quoted(text: string): string {
	return JSON.stringify(text.slice(0, SHOWN_CHARACTERS));
}
