/**
 * Converts watch events into responses for the API workers. Watchers with the same events and the same watch ID share one encoded response. This is
 * common, because most streams have a single watcher. If a stream has no flow-control credit, its watcher is handed back to feed.ts, along with the
 * revision at which the watcher must resume.
 */
import { RESPONSE_BYTES_MAX, WATCH_ITERATION_BYTES_MAX } from '../../base/limits.ts';
import { encodeHeaderField, type ResponseHeader } from '../../protocol/etcdpb/response-header.ts';
import { encodeWatchCanceled, encodeWatchEvents, joinEvents, REVISION_TOO_LARGE } from '../../protocol/etcdpb/watch-responses.ts';
import type { Executor } from '../../protocol/interfaces/executor.ts';
import type { Routes } from '../../protocol/routes.ts';
import { type Chunk, cutChunks } from '../../state/watch/chunks.ts';
import type { WatchEvent } from '../../state/watch/event-encoding.ts';
import type { EventBytes } from '../../state/watch/event-memory.ts';
import type { Interest } from '../../state/watch/interest.ts';
import { VARIANT_MASK, WATCH_FLAG, type Watcher, type WatchId, type WatchStream } from '../../state/watch/watcher.ts';
import { BATCHING_LIMITS, type BatchingLimits, EventBatching } from './batching.ts';
import type { WatchStreams } from './streams.ts';

type Message = Routes['watch']['api'];

interface Row {
	readonly response: Uint8Array;
	/** The streams that receive this response, per API worker. The outgoing message shares these arrays, so appending a stream adds a recipient. */
	readonly lists: (number[] | undefined)[];
}

export interface DeliveryOptions {
	/** Approximate size of a response fragment. */
	readonly fragmentBytes: number;
	/** Only tests override the defaults. */
	readonly batchingLimits?: BatchingLimits;
}

export interface DeliveryPorts {
	readonly streams: WatchStreams;
	readonly batchTimer: Executor | null;
}

export interface WatchOutbox {
	post(to: 'api', message: Message, workerId?: number): void;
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
	readonly headerField: Uint8Array;
	/** A copy of the events that outlives the slice. All batches that hold the chunk share it. */
	copy: EventBytes | null;
}

interface WorkerRows {
	/** Finished messages, which precede the responses below. */
	readonly messages: Message[];
	streams: number[][];
	responses: Uint8Array[];
}

interface Rescheduler {
	/** Called when the stream has no credit or the iteration's byte budget is spent. The watcher later resumes at revision `from`. */
	reschedule(watcher: Watcher, from: number): void;
	remove(watcher: Watcher): void;
}

/** Leaves space for the header and the watch ID. */
export const EVENTS_BYTES_MAX = RESPONSE_BYTES_MAX - 64;
const NO_CHUNKS: readonly OutgoingChunk[] = [];

export class WatchDelivery {
	readonly #streams: WatchStreams;
	readonly fragmentBytes: number;
	readonly #batching: EventBatching | null;
	readonly #rowsByWorker: WorkerRows[] = [];
	/** Counts the events sent, once per watcher. */
	events = 0;
	/** Total size of the distinct responses since the last flush. */
	#bytes = 0;
	#header: ResponseHeader;
	/** The encoded form of `#header`, built on demand. */
	#headerField: Uint8Array | null = null;

	constructor({ fragmentBytes, batchingLimits = BATCHING_LIMITS }: DeliveryOptions, header: ResponseHeader, { streams, batchTimer }: DeliveryPorts) {
		const send = (stream: WatchStream, response: Uint8Array): void => this.respondUntracked(stream.workerId, stream.number, response);
		this.#batching = batchTimer === null ? null : new EventBatching(batchingLimits, { streams, timer: batchTimer, send });
		this.#streams = streams;
		this.fragmentBytes = fragmentBytes;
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
		this.#batching?.releaseStream(stream);
		this.respondUntracked(stream.workerId, stream.number, response);
		this.#streams.sent(stream, response.length);
	}

	/** Responds without flow control. Other modules call this only to reject a stream that exceeds the stream limit. */
	respondUntracked(workerId: number, number: number, response: Uint8Array): void {
		this.#add(workerId, [number], response);
	}

	/** Sends a message about a streamed response, in order with the stream's other responses. */
	post(stream: WatchStream, message: Message): void {
		this.#batching?.releaseStream(stream);
		const rows = this.#rowsOf(stream.workerId);
		finishMessage(rows);
		rows.messages.push(message);
	}

	send(shared: SharedResponse, watcher: Watcher): void {
		const { stream, id } = watcher;
		const row = shared.row(id);
		this.#streams.sent(stream, row.response.length);
		if (this.#batching?.isHolding(stream) === true) {
			// The shared row may already be in the message, where it would precede the released events.
			this.#batching.releaseWatcher(watcher);
			this.respondUntracked(stream.workerId, stream.number, row.response);
			return;
		}
		let list = row.lists[stream.workerId];
		if (list === undefined) {
			list = [];
			row.lists[stream.workerId] = list;
			this.#add(stream.workerId, list, row.response);
		}
		list.push(stream.number);
	}

	/** Sends the collected events to all watchers of one key or range (an interest). Returns the total number of events sent to all watchers. */
	deliver(interest: Interest, rescheduler: Rescheduler): number {
		const before = this.events;
		const events = interest.takeEvents();
		const lastRevision = events.at(-1)?.revision ?? 0;
		const variants: (readonly OutgoingChunk[] | undefined)[] = [];
		const { watchers } = interest;
		// Iterate backward: rescheduling a watcher removes it from the list and moves the last watcher, which was already served, into its position.
		for (let at = watchers.length - 1; at >= 0; at--) {
			const watcher = watchers[at] as Watcher;
			watcher.stream.sentRevision = Math.max(watcher.stream.sentRevision, lastRevision);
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
			// Events that need several responses are large, and may be fragments.
			const isBatchable = outgoing.length === 1 && this.#batching?.appliesTo(watcher.stream, watchers.length) === true;
			this.#sendAll(outgoing, watcher, rescheduler, isBatchable ? this.#batching : null);
		}
		return this.events - before;
	}

	flush(outbox: WatchOutbox): void {
		for (let workerId = 0; workerId < this.#rowsByWorker.length; workerId++) {
			const rows = this.#rowsOf(workerId);
			finishMessage(rows);
			for (const message of rows.messages.splice(0)) {
				outbox.post('api', message, workerId);
			}
		}
		this.#bytes = 0;
	}

	#prepare(events: readonly WatchEvent[], variant: number, from: number): readonly OutgoingChunk[] {
		const chunks = cutChunks(events, variant, from, this.fragmentBytes);
		if (chunks.length === 0) {
			return NO_CHUNKS;
		}
		this.#headerField ??= encodeHeaderField(this.#header);
		const headerField = this.#headerField;
		return chunks.map((chunk) => ({ chunk, shared: new SharedResponse((id) => encodeWatchEvents(headerField, id, chunk)), headerField, copy: null }));
	}

	#sendAll(outgoing: readonly OutgoingChunk[], watcher: Watcher, rescheduler: Rescheduler, batching: EventBatching | null): void {
		let isWithinRevision = false;
		for (const each of outgoing) {
			const { chunk } = each;
			// Never stop between the fragments of a revision.
			if (!isWithinRevision && (this.#bytes >= WATCH_ITERATION_BYTES_MAX || !this.#streams.hasCredit(watcher.stream))) {
				this.#batching?.releaseStream(watcher.stream);
				rescheduler.reschedule(watcher, chunk.firstRevision);
				return;
			}
			if (chunk.bytes > EVENTS_BYTES_MAX) {
				rescheduler.remove(watcher);
				this.cancelTooLarge(watcher, chunk);
				return;
			}
			if (batching?.canHold(watcher.stream, chunk.bytes) === true) {
				each.copy ??= { bytes: joinEvents(chunk), lo: 0, hi: chunk.bytes };
				batching.hold(watcher, each.headerField, each.copy);
			} else {
				this.send(each.shared, watcher);
				batching?.count(watcher.stream);
			}
			this.events += chunk.events.length;
			watcher.flags &= ~WATCH_FLAG.quiet;
			isWithinRevision = chunk.isFragment;
		}
	}

	/** The watcher must already have been removed from its feed. */
	cancelTooLarge(watcher: Watcher, { firstRevision, bytes }: Pick<Chunk, 'firstRevision' | 'bytes'>): void {
		const sizes = `revision ${firstRevision} has ${bytes} bytes, and the limit is ${EVENTS_BYTES_MAX}`;
		const reason = `${REVISION_TOO_LARGE}: ${sizes}; watch with fragment, or without prev_kv`;
		this.#streams.removeCompacted(watcher);
		this.respond(watcher.stream, encodeWatchCanceled(this.#header, watcher.id, reason));
	}

	#add(workerId: number, streams: number[], response: Uint8Array): void {
		const rows = this.#rowsOf(workerId);
		this.#bytes += response.length;
		rows.streams.push(streams);
		rows.responses.push(response);
	}

	#rowsOf(workerId: number): WorkerRows {
		while (this.#rowsByWorker.length <= workerId) {
			this.#rowsByWorker.push({ messages: [], streams: [], responses: [] });
		}
		return this.#rowsByWorker[workerId] as WorkerRows;
	}
}

function finishMessage(rows: WorkerRows): void {
	if (rows.responses.length > 0) {
		rows.messages.push({ kind: 'watch_responses', streams: rows.streams, responses: rows.responses });
		rows.streams = [];
		rows.responses = [];
	}
}
