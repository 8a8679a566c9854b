/**
 * Transcodes a protobuf response that arrives in pieces to JSON. A piece may end anywhere. At most one key-value or event is buffered: a nested
 * message that contains a list, such as a range in a transaction, is transcoded as it passes. The elements of a repeated field must be consecutive.
 */
import { assert } from '../../base/assert.ts';
import { concatBytes } from '../../base/bytes.ts';
import { VarintReader } from '../../base/varint.ts';
import { DELIMITED, FieldReader } from '../../protocol/etcdpb/proto-reader.ts';
import type { BytesEncoding } from './from-json.ts';
import type { FieldShape, MessageShape } from './message-shape.ts';
import { fieldAt, Printer } from './to-json.ts';

/** A message whose JSON object is still open. */
interface OpenMessage {
	readonly shape: MessageShape;
	/** The offset at which it ends in the outermost message. */
	readonly end: number;
	last: FieldShape | null;
}

/** The position of a field's value, which may extend beyond the available bytes. */
interface FieldHead {
	readonly number: number;
	readonly wireType: number;
	readonly lo: number;
	readonly hi: number;
}

export class PiecewiseJson {
	readonly #encoding: BytesEncoding;
	readonly #parents: OpenMessage[] = [];
	#open: OpenMessage;
	#text = '{';
	/** The number of bytes that have been transcoded. */
	#offset = 0;
	/** Copies of the pieces of an incomplete field, and the number of bytes that it lacks at least. */
	readonly #partial: Uint8Array[] = [];
	#missing = 0;
	readonly #lastFields: Map<number, Uint8Array> | null;

	constructor(shape: MessageShape, encoding: BytesEncoding, keepsOutline = false) {
		this.#open = { shape, end: Number.POSITIVE_INFINITY, last: null };
		this.#encoding = encoding;
		this.#lastFields = keepsOutline ? new Map() : null;
	}

	/** The message with only the last element of each repeated field. Empty unless `keepsOutline` was set. */
	get outline(): Uint8Array {
		return concatBytes([...(this.#lastFields?.values() ?? [])]);
	}

	/** Returns the next part of the JSON. Keeps no reference to the piece. */
	push(piece: Uint8Array): string {
		if (piece.length < this.#missing) {
			this.#missing -= piece.length;
			this.#partial.push(new Uint8Array(piece));
			return '';
		}
		const bytes = this.#partial.length === 0 ? piece : Buffer.concat([...this.#partial.splice(0), piece]);
		const done = this.#transcode(bytes);
		this.#offset += done;
		if (done < bytes.length) {
			this.#partial.push(new Uint8Array(bytes.subarray(done)));
		}
		const text = this.#text;
		this.#text = '';
		return text;
	}

	end(): string {
		assert(this.#partial.length === 0, () => `last field is missing ${this.#missing} bytes`);
		assert(this.#parents.length === 0, () => `a nested ${this.#open.shape.name} is incomplete`);
		return this.#text + closingOf(this.#open);
	}

	/** Returns the number of bytes that were transcoded. */
	#transcode(bytes: Uint8Array): number {
		const printer = new Printer(bytes, this.#encoding);
		let at = 0;
		this.#missing = 0;
		for (let head = readHead(bytes, at); head !== null; head = readHead(bytes, at)) {
			const field = fieldAt(this.#open.shape, head);
			if (head.hi <= bytes.length) {
				const reader = new FieldReader(bytes, at, head.hi);
				reader.next();
				this.#print(field, printer.value(field, reader));
				this.#lastFields?.set(head.number, new Uint8Array(bytes.subarray(at, head.hi)));
				at = head.hi;
			} else if (field.kind === 'message' && containsList(field.message())) {
				this.#print(field, '{');
				this.#parents.push(this.#open);
				this.#open = { shape: field.message(), end: this.#offset + head.hi, last: null };
				at = head.lo;
			} else {
				this.#missing = head.hi - bytes.length;
				break;
			}
			while (this.#offset + at === this.#open.end) {
				this.#text += closingOf(this.#open);
				this.#open = this.#parents.pop() as OpenMessage;
			}
		}
		return at;
	}

	#print(field: FieldShape, text: string): void {
		if (text !== '') {
			this.#text += textBetween(this.#open.last, field) + text;
			this.#open.last = field;
		}
	}
}

/** Returns null if the bytes end within the field's tag, length or number. */
function readHead(bytes: Uint8Array, at: number): FieldHead | null {
	const end = skipVarint(bytes, skipVarint(bytes, at));
	if (end > bytes.length) {
		return null;
	}
	const reader = new VarintReader(bytes, at);
	const tag = reader.next();
	const wireType = tag & 7;
	return { number: tag >>> 3, wireType, lo: end, hi: wireType === DELIMITED ? end + reader.next() : end };
}

function skipVarint(bytes: Uint8Array, lo: number): number {
	let at = lo;
	while (at < bytes.length && (bytes[at] as number) >= 0x80) {
		at += 1;
	}
	return at + 1;
}

/** The recursion ends, because a message can contain itself only through a repeated field. */
function containsList({ fields }: MessageShape): boolean {
	return fields.some((field) => field.repeated || (field.kind === 'message' && containsList(field.message())));
}

function closingOf({ last }: OpenMessage): string {
	return last?.repeated === true ? ']}' : '}';
}

/** Returns the JSON between the values of two consecutive fields. `last` is null before the first field. */
function textBetween(last: FieldShape | null, next: FieldShape): string {
	if (last === next) {
		return ',';
	}
	const closing = last === null ? '' : `${last.repeated ? ']' : ''},`;
	return `${closing}"${next.name}":${next.repeated ? '[' : ''}`;
}
