/** Decodes an upstream WatchResponse, and re-encodes its events without the namespace prefix for the proxy's own watchers. */
import { EMPTY_BYTES } from '../../base/bytes.ts';
import { FieldReader } from '../../protocol/etcdpb/proto-reader.ts';
import { ProtoWriter } from '../../protocol/etcdpb/proto-writer.ts';
import { encodeEvent, type WatchEvent } from '../../state/watch/event-encoding.ts';

/** An event and its key, without the namespace prefix. */
export interface KeyedEvent {
	readonly event: WatchEvent;
	readonly key: Uint8Array;
}

export interface UpstreamResponse {
	/** Null if the response applies to all watchers of the stream. */
	readonly watchId: number | null;
	readonly revision: number;
	readonly term: number;
	readonly created: boolean;
	readonly canceled: boolean;
	/** True if the events of the last revision continue in the next response. */
	readonly fragment: boolean;
	readonly compactRevision: number;
	readonly reason: string;
	readonly events: readonly KeyedEvent[];
}

const RESPONSE = { header: 1, watchId: 2, created: 3, canceled: 4, compactRevision: 5, reason: 6, fragment: 7, events: 11 } as const;
const HEADER = { revision: 3, term: 4 } as const;
const EVENT = { type: 1, kv: 2, previous: 3 } as const;
const KV = { key: 1, modRevision: 3 } as const;
const TAG_KEY = 0x0a;
const DELETE = 1;
const decoder = new TextDecoder();
const writer = new ProtoWriter();

/** `prefixBytes` is the length of the namespace prefix to strip from each key. Returns null if the message is malformed. */
export function readUpstreamResponse(bytes: Uint8Array, prefixBytes: number): UpstreamResponse | null {
	const fields = new FieldReader(bytes);
	const numbers = { watchId: 0, revision: 0, term: 0, created: 0, canceled: 0, compactRevision: 0 };
	const events: KeyedEvent[] = [];
	let reason = '';
	let fragment = false;
	while (fields.next()) {
		switch (fields.number) {
			case RESPONSE.header:
				readHeader(bytes, fields, numbers);
				break;
			case RESPONSE.watchId:
				numbers.watchId = fields.value;
				break;
			case RESPONSE.created:
				numbers.created = fields.value;
				break;
			case RESPONSE.canceled:
				numbers.canceled = fields.value;
				break;
			case RESPONSE.compactRevision:
				numbers.compactRevision = fields.value;
				break;
			case RESPONSE.reason:
				reason = decoder.decode(bytes.subarray(fields.lo, fields.hi));
				break;
			case RESPONSE.fragment:
				fragment = fields.value === 1;
				break;
			case RESPONSE.events:
				events.push(readEvent(bytes, fields, prefixBytes));
				break;
			default:
		}
	}
	if (fields.isBroken) {
		return null;
	}
	const { watchId, created, canceled, ...others } = numbers;
	// A watch ID of -1 is a ten-byte varint, which decodes to a number above Number.MAX_SAFE_INTEGER.
	return {
		...others,
		watchId: Number.isSafeInteger(watchId) ? watchId : null,
		created: created === 1,
		canceled: canceled === 1,
		fragment,
		reason,
		events,
	};
}

function readHeader(bytes: Uint8Array, { lo, hi }: FieldReader, numbers: { revision: number; term: number }): void {
	const header = new FieldReader(bytes, lo, hi);
	while (header.next()) {
		if (header.number === HEADER.revision) {
			numbers.revision = header.value;
		} else if (header.number === HEADER.term) {
			numbers.term = header.value;
		}
	}
}

function readEvent(bytes: Uint8Array, { lo, hi }: FieldReader, prefixBytes: number): KeyedEvent {
	const fields = new FieldReader(bytes, lo, hi);
	let isDelete = false;
	let key: Uint8Array = EMPTY_BYTES;
	let revision = 0;
	let kv: Uint8Array = EMPTY_BYTES;
	let previous: Uint8Array | null = null;
	while (fields.next()) {
		if (fields.number === EVENT.type) {
			isDelete = fields.value === DELETE;
		} else if (fields.number === EVENT.kv) {
			const read = new FieldReader(bytes, fields.lo, fields.hi);
			while (read.next()) {
				if (read.number === KV.key) {
					key = bytes.slice(read.lo + prefixBytes, read.hi);
				} else if (read.number === KV.modRevision) {
					revision = read.value;
				}
			}
			kv = stripKey(bytes, fields.lo, fields.hi, prefixBytes);
		} else if (fields.number === EVENT.previous) {
			previous = stripKey(bytes, fields.lo, fields.hi, prefixBytes);
		}
	}
	const content = { revision, isDelete, kv: isDelete ? keyField(key) : kv };
	const plain = encodeEvent({ ...content, previous: null });
	return {
		event: { revision, isDelete, withoutPrevious: plain, withPrevious: previous === null ? plain : encodeEvent({ ...content, previous }) },
		key,
	};
}

/** Returns the encoded KeyValue with the prefix stripped from its key. Servers write the key as the first field. */
function stripKey(bytes: Uint8Array, lo: number, hi: number, prefixBytes: number): Uint8Array {
	const first = new FieldReader(bytes, lo, hi);
	if (prefixBytes === 0 || !first.next() || first.number !== KV.key) {
		return bytes.subarray(lo, hi);
	}
	writer.message(TAG_KEY, bytes.subarray(first.lo + prefixBytes, first.hi));
	writer.raw(bytes.subarray(first.hi, hi));
	return writer.take();
}

function keyField(key: Uint8Array): Uint8Array {
	writer.message(TAG_KEY, key);
	return writer.take();
}
