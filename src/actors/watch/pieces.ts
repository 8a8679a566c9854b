/** A large WatchResponse travels from the watch actor to an API worker in pieces. This file cuts the pieces. */
import { WATCH_PIECE_BYTES } from '../../base/limits.ts';
import { ProtoWriter } from '../../protocol/etcdpb/proto-writer.ts';
import { encodeWatchEvents } from '../../protocol/etcdpb/watch-responses.ts';
import { splitBySize } from '../../protocol/split-by-size.ts';
import type { Chunk } from '../../state/watch/chunks.ts';
import { type EventBytes, lengthOf } from '../../state/watch/event-memory.ts';
import type { WatchId } from '../../state/watch/watcher.ts';

export interface PiecedResponse {
	/** The size of the whole response. */
	readonly length: number;
	/** Each piece is a list of parts. The response is the concatenation of all parts. */
	readonly pieces: readonly (readonly Uint8Array[])[];
}

/** Shorter runs of events are copied, because a view for each would take too much of the heap. */
const VIEW_BYTES_MIN = 1_024;
const writer = new ProtoWriter();

/** The parts are views of the events' memory, which must not be reused. */
export function encodeWatchPieces(headerField: Uint8Array, id: WatchId, chunk: Chunk): PiecedResponse {
	const head = encodeWatchEvents(headerField, id, { ...chunk, events: [], bytes: 0 });
	const pieces = splitBySize(chunk.events, lengthOf, WATCH_PIECE_BYTES).map(({ lo, hi }) => partsOf(chunk.events.slice(lo, hi)));
	return { length: head.length + chunk.bytes, pieces: [[head], ...pieces] };
}

function partsOf(events: readonly EventBytes[]): readonly Uint8Array[] {
	const parts: Uint8Array[] = [];
	let runStart: number | null = null;
	events.forEach(({ bytes, lo, hi }, at) => {
		runStart ??= lo;
		const next = events[at + 1];
		if (next?.bytes === bytes && next.lo === hi) {
			return;
		}
		const run = bytes.subarray(runStart, hi);
		runStart = null;
		if (run.length < VIEW_BYTES_MIN) {
			writer.raw(run);
		} else {
			parts.push(writer.take(), run);
		}
	});
	return [...parts, writer.take()].filter(({ length }) => length > 0);
}
