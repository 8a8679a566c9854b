/** The state of a watcher and of its stream. The watch actor (actors/watch) drives the state transitions. */
import type { WatchedKeys } from './watched-keys.ts';

/** A watcher's int64 ID within its stream. Safe integers are represented as numbers, and all other IDs as bigints (see toWatchId). */
export type WatchId = number | bigint;

export function toWatchId(id: bigint): WatchId {
	return id >= BigInt(Number.MIN_SAFE_INTEGER) && id <= BigInt(Number.MAX_SAFE_INTEGER) ? Number(id) : id;
}

export const WATCH_FLAG = { noPut: 1, noDelete: 2, prevKv: 4, fragment: 8, progress: 16, quiet: 32 } as const;
/** The flags that affect which events a watcher receives, and how they are encoded. */
export const VARIANT_MASK = WATCH_FLAG.noPut | WATCH_FLAG.noDelete | WATCH_FLAG.prevKv | WATCH_FLAG.fragment;

/** The part of an Interest (a group of watchers of the same key or range) that a watcher needs: the index that holds the interest. */
export interface InterestRef {
	readonly index: WatchIndexRef;
}
export interface WatchIndexRef {
	remove(watcher: Watcher): void;
}

/**
 * A watcher is live (synced), catching up, queued to catch up, or parked (paused until its client has accepted earlier responses). `interest` is set
 * in the first two states.
 * Invariant: the watcher has been sent exactly its events below max(next, R), where R is the next revision to be read for its WatchIndex.
 */
export class Watcher {
	readonly stream: WatchStream;
	readonly id: WatchId;
	/** Shared with the other watchers of its interest. */
	keys: WatchedKeys;
	flags: number;
	/** The lowest revision for which the watcher may still need events. */
	next: number;
	/** The watcher's interest, and the watcher's position in that interest's list. */
	interest: InterestRef | null = null;
	position = 0;

	constructor(stream: WatchStream, id: WatchId, keys: WatchedKeys, flags: number, next: number) {
		this.stream = stream;
		this.id = id;
		this.keys = keys;
		this.flags = flags;
		this.next = next;
	}

	has(flag: number): boolean {
		return (this.flags & flag) !== 0;
	}
}

export class WatchStream {
	readonly workerId: number;
	/** The stream's ID within its API worker. */
	readonly number: number;
	readonly watchers = new Map<WatchId, Watcher>();
	/** True once the client has disconnected. Some of the stream's watchers may still await removal. */
	isClosed = false;
	/** Bytes of responses that were sent but not yet acknowledged by the API worker. */
	unacked = 0;
	/** The highest revision of the notifications and buffered events offered to the stream. Progress for the whole stream must not be below it. */
	sentRevision = 0;
	/** The number of watchers whose events of a large revision are being measured or read page by page. */
	streamingWatchers = 0;
	/** The time in seconds when the backlog began or was last acknowledged. Null while `unacked` is below WATCH_ACK_BYTES. */
	backlogSince: number | null = null;
	/** Paused watchers. They resume from the history once enough of the stream's responses have been acknowledged. */
	parked: Set<Watcher> | null = null;
	/** IDs of compacted watchers that the client has not canceled, oldest first. */
	compacted: Set<WatchId> | null = null;
	#nextId = 0;

	constructor(workerId: number, number: number) {
		this.workerId = workerId;
		this.number = number;
	}

	/** As in etcd, IDs count up from 0, skipping those that the client has chosen itself. */
	freeId(): WatchId {
		while (this.watchers.has(this.#nextId)) {
			this.#nextId++;
		}
		return this.#nextId++;
	}

	park(watcher: Watcher): void {
		this.parked ??= new Set();
		this.parked.add(watcher);
	}

	unpark(watcher: Watcher): boolean {
		const was = this.parked?.delete(watcher) ?? false;
		if (this.parked?.size === 0) {
			this.parked = null;
		}
		return was;
	}
}
