/**
 * Converts watch events into responses for the API workers. Watchers with the same events and the same watch ID share one encoded response. This is
 * common, because most streams have a single watcher. If a stream has no flow-control credit, its watcher is handed back to feed.ts, along with the
 * revision at which the watcher must resume.
 */
import { WATCH_ITERATION_BYTES_MAX } from '../../base/limits.ts';
import { encodeHeaderField, type ResponseHeader } from '../../protocol/etcdpb/response-header.ts';
import { encodeWatchEvents } from '../../protocol/etcdpb/watch-responses.ts';
import type { WatchResponses } from '../../protocol/messages.ts';
import { type Chunk, cutChunks } from '../../state/watch/chunks.ts';
import type { WatchEvent } from '../../state/watch/event-encoding.ts';
import type { Interest } from '../../state/watch/interest.ts';
import { VARIANT_MASK, WATCH_FLAG, type Watcher, type WatchId, type WatchStream } from '../../state/watch/watcher.ts';
import type { WatchStreams } from './streams.ts';

interface Row {
	readonly response: Uint8Array;
	/** The streams that receive this response, per API worker. The outgoing message shares these arrays, so appending a stream adds a recipient. */
	readonly lists: (number[] | undefined)[];
}

export interface WatchOutbox {
	post(to: 'api', message: WatchResponses, workerId?: number): void;
}

/** A response for many watchers, encoded once per watch ID. */
export class SharedResponse {
	readonly #encode: (id: WatchId) => Uint8Array;
	#lastId: WatchId = 0;
	#last: Row | null = null;
	/** Allocated only once there is more than one watch ID. */
	#rows: Map<WatchId, Row> | null = null;

	constructor(encode: (id: WatchId) => Uint8Array) {
		this.#encode = encode;
	}

	row(id: WatchId): Row {
		if (this.#last !== null && this.#lastId === id) {
			return this.#last;
		}
		let row = this.#rows?.get(id);
		if (row === undefined) {
			row = { response: this.#encode(id), lists: [] };
			if (this.#last !== null) {
				this.#rows ??= new Map([[this.#lastId, this.#last]]);
				this.#rows.set(id, row);
			}
		}
		this.#lastId = id;
		this.#last = row;
		return row;
	}
}

interface OutgoingChunk {
	readonly chunk: Chunk;
	readonly shared: SharedResponse;
}

interface WorkerRows {
	streams: number[][];
	responses: Uint8Array[];
}

interface Rescheduler {
	/** Called when the stream has no credit or the iteration's byte budget is spent. The watcher later resumes at revision `from`. */
	reschedule(watcher: Watcher, from: number): void;
}

const NO_CHUNKS: readonly OutgoingChunk[] = [];

export class WatchDelivery {
	readonly #streams: WatchStreams;
	readonly #responseBytesMax: number;
	readonly #rowsByWorker: WorkerRows[] = [];
	/** Counts the events sent, once per watcher. */
	events = 0;
	/** Total size of the distinct responses since the last flush. */
	#bytes = 0;
	#header: ResponseHeader;
	/** The encoded form of `#header`, built on demand. */
	#headerField: Uint8Array | null = null;

	constructor(streams: WatchStreams, responseBytesMax: number, header: ResponseHeader) {
		this.#streams = streams;
		this.#responseBytesMax = responseBytesMax;
		this.#header = header;
	}

	/** The header for responses that are built now. */
	get header(): ResponseHeader {
		return this.#header;
	}

	set header(header: ResponseHeader) {
		this.#header = header;
		this.#headerField = null;
	}

	respond(stream: WatchStream, response: Uint8Array): void {
		this.respondUntracked(stream.workerId, stream.number, response);
		this.#streams.sent(stream, response.length);
	}

	/** Responds without flow control. Other modules call this only to reject a stream that exceeds the stream limit. */
	respondUntracked(workerId: number, number: number, response: Uint8Array): void {
		const rows = this.#rowsOf(workerId);
		rows.streams.push([number]);
		rows.responses.push(response);
		this.#bytes += response.length;
	}

	send(shared: SharedResponse, { stream, id }: Watcher): void {
		const row = shared.row(id);
		let list = row.lists[stream.workerId];
		if (list === undefined) {
			list = [];
			row.lists[stream.workerId] = list;
			const rows = this.#rowsOf(stream.workerId);
			rows.streams.push(list);
			rows.responses.push(row.response);
			this.#bytes += row.response.length;
		}
		list.push(stream.number);
		this.#streams.sent(stream, row.response.length);
	}

	/** Sends the collected events to all watchers of one key or range (an interest). Returns the total number of events sent to all watchers. */
	deliver(interest: Interest, rescheduler: Rescheduler): number {
		const before = this.events;
		const events = interest.takeEvents();
		const variants: (readonly OutgoingChunk[] | undefined)[] = [];
		const { watchers } = interest;
		// Iterate backward: rescheduling a watcher removes it from the list and moves the last watcher, which was already served, into its position.
		for (let at = watchers.length - 1; at >= 0; at--) {
			const watcher = watchers[at] as Watcher;
			const variant = watcher.flags & VARIANT_MASK;
			let outgoing = variants[variant];
			if (outgoing === undefined) {
				outgoing = this.#prepare(events, variant, 0);
				variants[variant] = outgoing;
			}
			const first = outgoing[0];
			if (first !== undefined && watcher.next > first.chunk.firstRevision) {
				outgoing = this.#prepare(events, variant, watcher.next);
			}
			this.#sendAll(outgoing, watcher, rescheduler);
		}
		return this.events - before;
	}

	flush(outbox: WatchOutbox): void {
		for (let workerId = 0; workerId < this.#rowsByWorker.length; workerId++) {
			const { streams, responses } = this.#rowsOf(workerId);
			if (responses.length > 0) {
				this.#rowsByWorker[workerId] = { streams: [], responses: [] };
				outbox.post('api', { kind: 'watch_responses', streams, responses }, workerId);
			}
		}
		this.#bytes = 0;
	}

	#prepare(events: readonly WatchEvent[], variant: number, from: number): readonly OutgoingChunk[] {
		const chunks = cutChunks(events, variant, from, this.#responseBytesMax);
		if (chunks.length === 0) {
			return NO_CHUNKS;
		}
		this.#headerField ??= encodeHeaderField(this.#header);
		const headerField = this.#headerField;
		return chunks.map((chunk) => ({ chunk, shared: new SharedResponse((id) => encodeWatchEvents(headerField, id, chunk)) }));
	}

	#sendAll(outgoing: readonly OutgoingChunk[], watcher: Watcher, rescheduler: Rescheduler): void {
		let isWithinRevision = false;
		for (const { chunk, shared } of outgoing) {
			// Never stop between the fragments of a revision.
			if (!isWithinRevision && (this.#bytes >= WATCH_ITERATION_BYTES_MAX || !this.#streams.hasCredit(watcher.stream))) {
				rescheduler.reschedule(watcher, chunk.firstRevision);
				return;
			}
			this.send(shared, watcher);
			this.events += chunk.events.length;
			watcher.flags &= ~WATCH_FLAG.quiet;
			isWithinRevision = chunk.isFragment;
		}
	}

	#rowsOf(workerId: number): WorkerRows {
		while (this.#rowsByWorker.length <= workerId) {
			this.#rowsByWorker.push({ streams: [], responses: [] });
		}
		return this.#rowsByWorker[workerId] as WorkerRows;
	}
}
