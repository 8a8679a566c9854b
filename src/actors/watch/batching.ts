/**
 * Batches the events of a stream on which many watchers receive the same events at a high rate. Each watcher needs its own response, and a small
 * response costs the client and the member several times as much as one more event in a response.
 *
 * Each such stream has a leaky bucket of responses. While the bucket is above its burst size, events are held, and each watcher then receives its
 * events in one response. The watchers stay synced, so a compaction cannot cancel them. Held events use the stream's flow-control credit.
 *
 * Invariant: held events are sent before any other response for their watcher, or for their whole stream.
 */
import { encodeWatchEvents } from '../../protocol/etcdpb/watch-responses.ts';
import { type Executor, schedulerOf } from '../../protocol/interfaces/executor.ts';
import { type EventBytes, lengthOf } from '../../state/watch/event-memory.ts';
import type { Watcher, WatchStream } from '../../state/watch/watcher.ts';
import type { WatchStreams } from './streams.ts';

export interface BatchingLimits {
	/** Batching applies to a watcher only if both its stream and its key or range have at least this many watchers. */
	readonly watchersMin: number;
	readonly burstResponses: number;
	readonly responsesPerInterval: number;
	/** The longest time for which an event is held. */
	readonly intervalsMax: number;
	/** Limits the events of one batched response. */
	readonly responseBytesMax: number;
	/** Limits the held events of all streams, which may be sent in one iteration. Further events are not held. */
	readonly heldBytesMax: number;
}

export interface BatchingPorts {
	readonly streams: WatchStreams;
	/** Runs its work after BATCH_INTERVAL_MILLISECONDS. */
	readonly timer: Executor;
	/** Sends a response that is already counted for flow control. */
	readonly send: (stream: WatchStream, response: Uint8Array) => void;
}

interface Batch {
	/** The header that the last events would have had in a response of their own. */
	headerField: Uint8Array;
	readonly events: EventBytes[];
	bytes: number;
}

interface Bucket {
	/** Counts held events as the responses that they would have been. Counting only sent responses would keep the client at the threshold's load. */
	responses: number;
	/** Changes only when an interval ends, so that one revision is never held because of its own responses. */
	isHolding: boolean;
	readonly batches: Map<Watcher, Batch>;
	heldBytes: number;
	heldIntervals: number;
}

export const BATCH_INTERVAL_MILLISECONDS = 5;

/** At this rate, the responses take about half a core in etcd's Go client. A lower rate would delay clients that keep up. */
export const BATCHING_LIMITS: BatchingLimits = {
	watchersMin: 16,
	burstResponses: 2_048,
	responsesPerInterval: 256,
	intervalsMax: 10,
	responseBytesMax: 16 * 2 ** 10,
	heldBytesMax: 8 * 2 ** 20,
};

export class EventBatching {
	readonly #limits: BatchingLimits;
	readonly #ports: BatchingPorts;
	readonly #buckets = new Map<WatchStream, Bucket>();
	readonly #startTimer: () => void;
	#heldBytes = 0;

	constructor(limits: BatchingLimits, ports: BatchingPorts) {
		this.#limits = limits;
		this.#ports = ports;
		this.#startTimer = schedulerOf(ports.timer, () => this.#endInterval());
	}

	/** `keyWatchers` is the number of watchers of the key or range, on all streams. */
	appliesTo(stream: WatchStream, keyWatchers: number): boolean {
		return Math.min(keyWatchers, stream.watchers.size) >= this.#limits.watchersMin;
	}

	isHolding(stream: WatchStream): boolean {
		return this.#buckets.get(stream)?.isHolding === true;
	}

	canHold(stream: WatchStream, bytes: number): boolean {
		return bytes <= this.#limits.responseBytesMax && this.#heldBytes + bytes <= this.#limits.heldBytesMax && this.isHolding(stream);
	}

	/** Counts a response that was sent without delay. */
	count(stream: WatchStream): void {
		const bucket = this.#buckets.get(stream);
		if (bucket === undefined) {
			this.#buckets.set(stream, { responses: 1, isHolding: false, batches: new Map(), heldBytes: 0, heldIntervals: 0 });
			this.#startTimer();
		} else {
			bucket.responses++;
		}
	}

	/** Requires `canHold`. The events must be whole revisions, in memory that is not reused. */
	hold(watcher: Watcher, headerField: Uint8Array, events: EventBytes): void {
		const { stream } = watcher;
		const bucket = this.#buckets.get(stream) as Bucket;
		const bytes = lengthOf(events);
		const batch = bucket.batches.get(watcher);
		if (batch !== undefined && batch.bytes + bytes <= this.#limits.responseBytesMax) {
			batch.headerField = headerField;
			batch.events.push(events);
			batch.bytes += bytes;
		} else {
			this.releaseWatcher(watcher);
			bucket.batches.set(watcher, { headerField, events: [events], bytes });
		}
		bucket.responses++;
		bucket.heldBytes += bytes;
		this.#heldBytes += bytes;
		this.#ports.streams.sent(stream, bytes);
		// The client cannot acknowledge held events, so they must not exhaust the credit.
		if (bucket.heldBytes >= this.#ports.streams.allowance() / 2) {
			this.releaseStream(stream);
		}
	}

	releaseWatcher(watcher: Watcher): void {
		const bucket = this.#buckets.get(watcher.stream);
		const batch = bucket?.batches.get(watcher);
		if (bucket !== undefined && batch !== undefined) {
			bucket.batches.delete(watcher);
			this.#send(bucket, watcher, batch);
		}
	}

	releaseStream(stream: WatchStream): void {
		const bucket = this.#buckets.get(stream);
		if (bucket !== undefined && bucket.batches.size > 0) {
			for (const [watcher, batch] of bucket.batches) {
				this.#send(bucket, watcher, batch);
			}
			bucket.batches.clear();
			bucket.heldIntervals = 0;
		}
	}

	#send(bucket: Bucket, { stream, id }: Watcher, { headerField, events, bytes }: Batch): void {
		const response = encodeWatchEvents(headerField, id, { events, bytes, isFragment: false });
		bucket.heldBytes -= bytes;
		this.#heldBytes -= bytes;
		this.#ports.streams.sent(stream, response.length - bytes);
		this.#ports.send(stream, response);
	}

	#endInterval(): void {
		const { burstResponses, responsesPerInterval, intervalsMax } = this.#limits;
		for (const [stream, bucket] of this.#buckets) {
			bucket.responses = Math.min(bucket.responses, burstResponses + intervalsMax * responsesPerInterval) - responsesPerInterval;
			bucket.heldIntervals += bucket.heldBytes > 0 ? 1 : 0;
			if (bucket.responses <= burstResponses || bucket.heldIntervals >= intervalsMax) {
				this.releaseStream(stream);
			}
			bucket.isHolding = bucket.responses > burstResponses;
			if (bucket.responses <= 0) {
				this.#buckets.delete(stream);
			}
		}
		if (this.#buckets.size > 0) {
			this.#startTimer();
		}
	}
}
