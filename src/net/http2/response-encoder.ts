/**
 * HPACK encoder for the gRPC responses of one connection (RFC 7541). The first responses add `content-type` and the trailers of a success to the client's
 * dynamic table. After that, the headers and trailers of a successful response take four bytes in total. All other fields are literals without
 * indexing. Blocks must be sent in the order in which they were encoded.
 *
 * As in grpc-go, the trailers include `grpc-message` even if it is empty. The Erlang client eetcd recognizes the end of a stream only by both fields.
 */
import { concatBytes } from '../../base/bytes.ts';
import { PEER_SETTINGS_DEFAULT } from './peer-settings.ts';

export const CONTENT_TYPE = 'application/grpc';
export const PROTO_CONTENT_TYPE = 'application/grpc+proto';
export type ContentType = typeof CONTENT_TYPE | typeof PROTO_CONTENT_TYPE;

/** The static table indexes of :status and content-type. STATUS_200 is the one-byte encoding of `:status: 200`. */
const STATIC = { status: 8, contentType: 31 } as const;
const STATUS_200 = 0x88;
/** The index of the newest field in the dynamic table. */
const NEWEST = 62;
/** The table size needed for the three indexed fields, with 32 bytes of overhead each. If the table is smaller, indexing is disabled. */
const INDEXED_BYTES = 3 * 32 + 'content-type'.length + CONTENT_TYPE.length + 'grpc-status'.length + 1 + 'grpc-message'.length;

const encoder = new TextEncoder();
const WITH_INDEXING = { bit: 0x40, prefixBits: 6 } as const;
const WITHOUT_INDEXING = { bit: 0, prefixBits: 4 } as const;
type Representation = typeof WITH_INDEXING | typeof WITHOUT_INDEXING;

const FIRST_HEAD = concatBytes([new Uint8Array([STATUS_200]), literal(STATIC.contentType, CONTENT_TYPE, WITH_INDEXING)]);
const LITERAL_HEADS = { [CONTENT_TYPE]: literalHead(200, CONTENT_TYPE), [PROTO_CONTENT_TYPE]: literalHead(200, PROTO_CONTENT_TYPE) };
const FIRST_OK = concatBytes([literal('grpc-status', '0', WITH_INDEXING), literal('grpc-message', '', WITH_INDEXING)]);
const LITERAL_OK = concatBytes([literal('grpc-status', '0', WITHOUT_INDEXING), literal('grpc-message', '', WITHOUT_INDEXING)]);
/** The response headers to send after 0, 1 or 2 blocks were indexed. content-type is inserted first, then the two trailers. */
const NEXT_HEADS = [FIRST_HEAD, new Uint8Array([STATUS_200, 0x80 | NEWEST]), new Uint8Array([STATUS_200, 0x80 | (NEWEST + 2)])] as const;
const NEXT_OK = new Uint8Array([0x80 | (NEWEST + 1), 0x80 | NEWEST]);

export class ResponseEncoder {
	#tableBytes = PEER_SETTINGS_DEFAULT.headerTableBytes;
	#isIndexing = true;
	#inserted: 0 | 1 | 2 = 0;
	/** A pending dynamic table size update, which must be sent at the start of the next block (RFC 7541, 4.2). */
	#resize: Uint8Array | null = null;

	/** Applies the client's SETTINGS_HEADER_TABLE_SIZE. The table starts at the default size and can only shrink. */
	limitTable(bytes: number): void {
		if (bytes < this.#tableBytes) {
			this.#tableBytes = bytes;
			this.#resize = integer(0x20, 5, bytes);
			this.#isIndexing &&= bytes >= INDEXED_BYTES;
		}
	}

	/** Returns the response headers: `:status: 200` and the content type. */
	head(contentType: ContentType = CONTENT_TYPE): Uint8Array {
		if (!this.#isIndexing || contentType !== CONTENT_TYPE) {
			return this.#resized(LITERAL_HEADS[contentType]);
		}
		const block = NEXT_HEADS[this.#inserted];
		this.#inserted = this.#inserted === 0 ? 1 : this.#inserted;
		return this.#resized(block);
	}

	/** The trailers of a successful call. */
	okTrailers(): Uint8Array {
		// NEXT_HEADS and NEXT_OK assume that content-type was inserted first. Until it has been, send the trailers as literals.
		if (!this.#isIndexing || this.#inserted === 0) {
			return this.#resized(LITERAL_OK);
		}
		const block = this.#inserted === 1 ? FIRST_OK : NEXT_OK;
		this.#inserted = 2;
		return this.#resized(block);
	}

	/** `message` must be percent-encoded. */
	trailers(status: number, message: string): Uint8Array {
		const parts = [literal('grpc-status', String(status), WITHOUT_INDEXING), literal('grpc-message', message, WITHOUT_INDEXING)];
		return this.#resized(concatBytes(parts));
	}

	/** Returns a gRPC Trailers-Only response, which has its headers and trailers in one block and no body. */
	trailersOnly(httpStatus: number, status: number, message: string, contentType: ContentType = CONTENT_TYPE): Uint8Array {
		const head = httpStatus === 200 ? LITERAL_HEADS[contentType] : literalHead(httpStatus, contentType);
		const prefix = this.#resized(head);
		return concatBytes([prefix, this.trailers(status, message)]);
	}

	/** Returns a block that http-block.ts encoded, preceded by any pending table size update. */
	other(block: Uint8Array): Uint8Array {
		return this.#resized(block);
	}

	#resized(block: Uint8Array): Uint8Array {
		if (this.#resize === null) {
			return block;
		}
		const whole = concatBytes([this.#resize, block]);
		this.#resize = null;
		return whole;
	}
}

function literalHead(httpStatus: number, contentType: ContentType): Uint8Array {
	const status = httpStatus === 200 ? new Uint8Array([STATUS_200]) : literal(STATIC.status, String(httpStatus), WITHOUT_INDEXING);
	return concatBytes([status, literal(STATIC.contentType, contentType, WITHOUT_INDEXING)]);
}

/** `name` is a static table index or the name itself. All text must be ASCII. */
function literal(name: number | string, value: string, { bit, prefixBits }: Representation): Uint8Array {
	const head = integer(bit, prefixBits, typeof name === 'number' ? name : 0);
	return typeof name === 'number' ? concatBytes([head, string(value)]) : concatBytes([head, string(name), string(value)]);
}

function string(text: string): Uint8Array {
	const bytes = encoder.encode(text);
	return concatBytes([integer(0, 7, bytes.length), bytes]);
}

/** RFC 7541, 5.1. */
export function integer(bits: number, prefixBits: number, value: number): Uint8Array {
	const prefixMax = 2 ** prefixBits - 1;
	if (value < prefixMax) {
		return new Uint8Array([bits | value]);
	}
	const bytes = [bits | prefixMax];
	let remainder = value - prefixMax;
	for (; remainder >= 128; remainder = Math.floor(remainder / 128)) {
		bytes.push((remainder % 128) | 128);
	}
	bytes.push(remainder);
	return new Uint8Array(bytes);
}
