/**
 * The streams of a watch actor, their watchers, and their flow control (backpressure). A stream has credit, meaning that it may be sent more events,
 * while its unacknowledged bytes are below its allowance. The allowance shrinks as the unacknowledged bytes across all streams grow. This keeps
 * stalled clients from exhausting memory or starving the other clients.
 */
import { assert } from '../../base/assert.ts';
import { addBounded } from '../../base/bounded-map.ts';
import {
	WATCH_ACK_BYTES,
	WATCH_STREAM_UNACKED_BYTES_MAX,
	WATCH_STREAM_UNACKED_BYTES_MIN,
	WATCH_STREAMS_MAX,
	WATCHERS_MAX,
	WATCHERS_PER_STREAM_MAX,
} from '../../base/limits.ts';
import type { Clock } from '../../protocol/interfaces/clock.ts';
import { type Watcher, WatchStream } from '../../state/watch/watcher.ts';

/** A stream's allowance is 1/SHARE of the unused part of the total limit. Streams that compete for it converge on equal allowances. */
const SHARE = 8;
/** A stream remembers the IDs of compacted watchers to confirm later cancel requests. Most clients never send one, so the set is capped. */
const COMPACTED_IDS_MAX = 1_024;
const NO_WATCHERS: readonly Watcher[] = [];

export class WatchStreams {
	/** Indexed by API worker, then by stream number. */
	readonly #byWorker: Map<number, WatchStream>[] = [];
	#streams = 0;
	#watchers = 0;
	#unacked = 0;
	readonly #clock: Clock;
	readonly #unackedMax: number;

	constructor(clock: Clock, unackedMax: number) {
		this.#unackedMax = unackedMax;
		this.#clock = clock;
	}

	get size(): number {
		return this.#streams;
	}

	get watchers(): number {
		return this.#watchers;
	}

	allWatchers(): readonly Watcher[] {
		return this.#byWorker.flatMap((streams) => [...streams.values()].flatMap((stream) => [...stream.watchers.values()]));
	}

	find(workerId: number, number: number): WatchStream | null {
		return this.#byWorker[workerId]?.get(number) ?? null;
	}

	/** Returns the stream, creating it if necessary. Returns null if the stream limit is reached. */
	open(workerId: number, number: number): WatchStream | null {
		const found = this.find(workerId, number);
		if (found !== null || this.#streams >= WATCH_STREAMS_MAX) {
			return found;
		}
		while (this.#byWorker.length <= workerId) {
			this.#byWorker.push(new Map());
		}
		const stream = new WatchStream(workerId, number);
		this.#byWorker[workerId]?.set(number, stream);
		this.#streams++;
		return stream;
	}

	/** Stops all delivery to the stream. The caller still has to remove its watchers. */
	close(stream: WatchStream): void {
		assert(!stream.isClosed, () => `stream ${stream.number} was closed twice`);
		stream.isClosed = true;
		this.#byWorker[stream.workerId]?.delete(stream.number);
		this.#streams--;
		this.#unacked -= stream.unacked;
	}

	/** Returns the reason why the stream cannot accept another watcher, or null if it can. */
	rejectionReason(stream: WatchStream): string | null {
		if (stream.watchers.size >= WATCHERS_PER_STREAM_MAX) {
			return `etcdserver: too many watchers on the stream (${WATCHERS_PER_STREAM_MAX})`;
		}
		return this.#watchers >= WATCHERS_MAX ? `etcdserver: too many watchers on the member (${WATCHERS_MAX})` : null;
	}

	add(watcher: Watcher): void {
		assert(!watcher.stream.watchers.has(watcher.id), () => `duplicate watch ID ${watcher.id} on one stream`);
		watcher.stream.watchers.set(watcher.id, watcher);
		watcher.stream.compacted?.delete(watcher.id);
		this.#watchers++;
	}

	remove(watcher: Watcher): void {
		assert(watcher.stream.watchers.delete(watcher.id), () => `watcher ${watcher.id} is not on its stream`);
		this.#watchers--;
		if (watcher.stream.watchers.size === 0) {
			// A proxy's stream outlives a restore of the cluster, which cancels all watchers and lowers the revision.
			watcher.stream.sentRevision = 0;
		}
	}

	/** Removes a watcher whose next revision was compacted, or is too large. As in etcd, a later request to cancel the watcher still gets a response. */
	removeCompacted(watcher: Watcher): void {
		this.remove(watcher);
		watcher.stream.compacted ??= new Set();
		addBounded(watcher.stream.compacted, watcher.id, COMPACTED_IDS_MAX);
	}

	hasCredit(stream: WatchStream): boolean {
		return !stream.isClosed && stream.streamingWatchers === 0 && stream.unacked < this.allowance();
	}

	/** Resumes the parked watchers if at most half of the allowance is in use. Waiting for this keeps a stream from resuming for only a few bytes. */
	maybeResume(stream: WatchStream, feed: { attach(watcher: Watcher): void }): void {
		if (stream.parked !== null && this.hasCredit(stream) && stream.unacked <= this.allowance() / 2) {
			for (const watcher of [...stream.parked]) {
				stream.unpark(watcher);
				feed.attach(watcher);
			}
		}
	}

	sent(stream: WatchStream, bytes: number): void {
		if (stream.isClosed) {
			return;
		}
		stream.unacked += bytes;
		this.#unacked += bytes;
		if (stream.unacked >= WATCH_ACK_BYTES) {
			stream.backlogSince ??= this.#clock();
		}
	}

	acked(stream: WatchStream, bytes: number): void {
		assert(
			bytes >= 0 && bytes <= stream.unacked,
			() => `stream ${stream.number} acknowledged ${bytes} bytes, but only ${stream.unacked} are outstanding`,
		);
		stream.unacked -= bytes;
		this.#unacked -= bytes;
		stream.backlogSince = stream.unacked >= WATCH_ACK_BYTES ? this.#clock() : null;
	}

	/** Returns the start time of the oldest backlog, and the lowest revision needed by a watcher waiting for credit. Both default to Infinity. */
	oldestBacklog(): { readonly since: number; readonly revision: number } {
		let since = Number.POSITIVE_INFINITY;
		let revision = Number.POSITIVE_INFINITY;
		for (const streams of this.#byWorker) {
			for (const stream of streams.values()) {
				since = Math.min(since, stream.backlogSince ?? since);
				for (const watcher of stream.parked ?? NO_WATCHERS) {
					revision = Math.min(revision, watcher.next);
				}
			}
		}
		return { since, revision };
	}

	/** The current limit on the unacknowledged bytes of each stream. */
	allowance(): number {
		const share = (this.#unackedMax - this.#unacked) / SHARE;
		return Math.min(Math.max(share, WATCH_STREAM_UNACKED_BYTES_MIN), WATCH_STREAM_UNACKED_BYTES_MAX);
	}
}
