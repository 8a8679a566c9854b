/**
 * Encodes WatchResponse messages. Events arrive already encoded (watch/event-encoding.ts), and are only concatenated.
 *
 *   header 1 · watch_id 2 · created 3 · canceled 4 · compact_revision 5 · cancel_reason 6 · fragment 7 · events 11
 */
import { assert } from '../../base/assert.ts';
import { ByteArena } from '../../base/byte-arena.ts';
import { varint64Size, varintSize, writeVarint, writeVarint64 } from '../../base/varint.ts';
import type { Chunk } from '../../state/watch/chunks.ts';
import type { EventBytes } from '../../state/watch/event-memory.ts';
import type { WatchId } from '../../state/watch/watcher.ts';
import { ProtoWriter } from './proto-writer.ts';
import { type ResponseHeader, writeHeader } from './response-header.ts';

const TAG_HEADER = 0x0a;
const TAG_WATCH_ID = 0x10;
const TAG_CREATED = 0x18;
const TAG_CANCELED = 0x20;
const TAG_COMPACT_REVISION = 0x28;
const TAG_CANCEL_REASON = 0x32;
const TAG_FRAGMENT = 0x38;
const FRAGMENT_BYTES = 2;

/** The watch ID in rejections, and in progress notifications for a whole stream. */
export const NO_WATCH_ID = -1;

/** The start of the cancel reason for a revision that does not fit in a gRPC message. */
export const REVISION_TOO_LARGE = 'etcdserver: the events of one revision do not fit in a response';

/** Responses are allocated from shared blocks of this size. A small size limits how much memory one queued response can keep alive. */
const ARENA_BLOCK_BYTES = 4_096;
const arena = new ByteArena(ARENA_BLOCK_BYTES);
const writer = new ProtoWriter();
const encoder = new TextEncoder();

export function encodeWatchCreated(header: ResponseHeader, id: WatchId): Uint8Array {
	return finish(header, id, () => writer.number(TAG_CREATED, 1));
}

/** Rejects a create request. No watcher exists, so the response has no watch ID. */
export function encodeWatchRefused(header: ResponseHeader, reason: string): Uint8Array {
	return finish(header, NO_WATCH_ID, () => {
		writer.number(TAG_CREATED, 1);
		writer.number(TAG_CANCELED, 1);
		writer.message(TAG_CANCEL_REASON, encoder.encode(reason));
	});
}

/** `reason` is set if the server canceled the watcher. */
export function encodeWatchCanceled(header: ResponseHeader, id: WatchId, reason = ''): Uint8Array {
	return finish(header, id, () => {
		writer.number(TAG_CANCELED, 1);
		writer.bytes(TAG_CANCEL_REASON, encoder.encode(reason));
	});
}

/** Cancels a watcher whose next revision is compacted. As in etcd, the header has no revision. */
export function encodeWatchCompacted(header: ResponseHeader, id: WatchId, compactRevision: number): Uint8Array {
	return finish({ ...header, revision: 0 }, id, () => {
		writer.number(TAG_CANCELED, 1);
		writer.number(TAG_COMPACT_REVISION, compactRevision);
	});
}

export function encodeWatchProgress(header: ResponseHeader, id: WatchId): Uint8Array {
	return finish(header, id, () => {});
}

/** Encodes a response with events. This is the hot path, so it bypasses ProtoWriter and writes into a buffer of the exact size. */
export function encodeWatchEvents(headerField: Uint8Array, id: WatchId, chunk: Omit<Chunk, 'firstRevision'>): Uint8Array {
	const bytes = arena.takeToFill(headerField.length + idSize(id) + (chunk.isFragment ? FRAGMENT_BYTES : 0) + chunk.bytes);
	bytes.set(headerField);
	let at = writeId(bytes, headerField.length, id);
	if (chunk.isFragment) {
		bytes[at] = TAG_FRAGMENT;
		bytes[at + 1] = 1;
		at += FRAGMENT_BYTES;
	}
	return fillWithEvents(bytes, at, chunk.events);
}

/** Concatenates events, as a part of a response. */
export function joinEvents({ events, bytes }: Pick<Chunk, 'events' | 'bytes'>): Uint8Array {
	return fillWithEvents(arena.takeToFill(bytes), 0, events);
}

function fillWithEvents(bytes: Uint8Array, start: number, events: readonly EventBytes[]): Uint8Array {
	let at = start;
	for (let i = 0; i < events.length;) {
		const { bytes: from, lo, hi } = events[i] as EventBytes;
		let end = hi;
		for (i++; events[i]?.lo === end && events[i]?.bytes === from; i++) {
			end = (events[i] as EventBytes).hi;
		}
		bytes.set(from.subarray(lo, end), at);
		at += end - lo;
	}
	assert(at === bytes.length, () => `encoded ${at} bytes of a response, expected ${bytes.length}`);
	return bytes;
}

function finish(header: ResponseHeader, id: WatchId, body: () => void): Uint8Array {
	writeHeader(writer, TAG_HEADER, header);
	writer.int64(TAG_WATCH_ID, BigInt(id));
	body();
	return writer.take();
}

function idSize(id: WatchId): number {
	if (id === 0) {
		return 0;
	}
	return 1 + (typeof id === 'number' && id > 0 ? varintSize(id) : varint64Size(BigInt(id)));
}

function writeId(bytes: Uint8Array, at: number, id: WatchId): number {
	if (id === 0) {
		return at;
	}
	bytes[at] = TAG_WATCH_ID;
	return typeof id === 'number' && id > 0 ? writeVarint(bytes, at + 1, id) : writeVarint64(bytes, at + 1, BigInt(id));
}
