/**
 * Splits a watcher's events into chunks that each fit in one response. Chunks end at revision boundaries. A revision that is larger than a response
 * is split only for watchers that enabled fragments.
 */
import { assert } from '../../base/assert.ts';
import type { WatchEvent } from './event-encoding.ts';
import { type EventBytes, lengthOf } from './event-memory.ts';
import { WATCH_FLAG } from './watcher.ts';

export interface Chunk {
	readonly firstRevision: number;
	readonly events: readonly EventBytes[];
	/** Total size of the events. */
	readonly bytes: number;
	/** True if the same revision continues in the next chunk. */
	readonly isFragment: boolean;
}

const NONE: readonly Chunk[] = [];

/** `flags` are the watcher's WATCH_FLAG bits. Events before revision `from` are skipped. */
export function cutChunks(events: readonly WatchEvent[], flags: number, from: number, bytesMax: number): readonly Chunk[] {
	const [only] = events;
	if (only !== undefined && events.length === 1) {
		return only.revision < from || isFiltered(only.isDelete, flags) ? NONE : [chunkOf(only, flags)];
	}
	const chunker = new Chunker((flags & WATCH_FLAG.fragment) !== 0, bytesMax);
	for (const event of events) {
		if (event.revision >= from && !isFiltered(event.isDelete, flags)) {
			chunker.add(event.revision, fieldOf(event, flags));
		}
	}
	return chunker.finish();
}

export function isFiltered(isDelete: boolean, flags: number): boolean {
	return (flags & (isDelete ? WATCH_FLAG.noDelete : WATCH_FLAG.noPut)) !== 0;
}

export function fieldOf(event: WatchEvent, flags: number): EventBytes {
	const field = (flags & WATCH_FLAG.prevKv) !== 0 ? event.withPrevious : event.withoutPrevious;
	assert(field !== null, 'the event was not encoded in the variant that its watcher needs');
	return field;
}

/** Fast path for a single event, which is the common case. */
function chunkOf(event: WatchEvent, flags: number): Chunk {
	const field = fieldOf(event, flags);
	return { firstRevision: event.revision, events: [field], bytes: lengthOf(field), isFragment: false };
}

class Chunker {
	readonly #canFragment: boolean;
	readonly #bytesMax: number;
	readonly #chunks: Chunk[] = [];
	/** The chunk that is being filled. */
	#events: EventBytes[] = [];
	#bytes = 0;
	#first = 0;
	#last = 0;
	/** The index in `#events` at which the last revision starts. */
	#lastBegins = 0;
	#lastBytes = 0;

	constructor(canFragment: boolean, bytesMax: number) {
		this.#canFragment = canFragment;
		this.#bytesMax = bytesMax;
	}

	add(revision: number, event: EventBytes): void {
		const length = lengthOf(event);
		if (revision !== this.#last) {
			if (this.#events.length > 0 && this.#bytes + length > this.#bytesMax) {
				this.#close(false);
			}
			this.#last = revision;
			this.#lastBegins = this.#events.length;
			this.#lastBytes = 0;
		} else if (this.#bytes + length > this.#bytesMax) {
			this.#overflow(length);
		}
		if (this.#events.length === 0) {
			this.#first = revision;
		}
		this.#events.push(event);
		this.#bytes += length;
		this.#lastBytes += length;
	}

	finish(): readonly Chunk[] {
		if (this.#events.length > 0) {
			this.#close(false);
		}
		return this.#chunks;
	}

	/** Called when the chunk fills up mid-revision. Moves the revision to a new chunk, and fragments it if it is too large and that is allowed. */
	#overflow(forBytes: number): void {
		if (this.#lastBegins > 0) {
			const moved = this.#events.splice(this.#lastBegins);
			this.#bytes -= this.#lastBytes;
			this.#close(false);
			this.#events = moved;
			this.#bytes = this.#lastBytes;
			this.#first = this.#last;
		}
		if (this.#canFragment && this.#events.length > 0 && this.#bytes + forBytes > this.#bytesMax) {
			this.#close(true);
		}
	}

	#close(isFragment: boolean): void {
		this.#chunks.push({ firstRevision: this.#first, events: this.#events, bytes: this.#bytes, isFragment });
		this.#events = [];
		this.#bytes = 0;
		this.#lastBegins = 0;
	}
}
