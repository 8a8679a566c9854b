/**
 * A source is one upstream watcher, together with the client watchers that it feeds. Their keys all lie within the source's range. The source buffers
 * recent events, so that a reconnecting client can catch up without another upstream watcher.
 */

import { partitionPoint } from '../../base/partition-point.ts';
import { lengthOf } from '../../state/watch/event-memory.ts';
import type { Interest } from '../../state/watch/interest.ts';
import { WatchIndex } from '../../state/watch/watch-index.ts';
import type { WatchedKeys } from '../../state/watch/watched-keys.ts';
import type { Watcher } from '../../state/watch/watcher.ts';
import type { KeyedEvent } from './upstream-response.ts';

export interface SourceOptions {
	readonly id: number;
	readonly keys: WatchedKeys;
	/** True if its events include the previous key-value. */
	readonly withPrevious: boolean;
	/** The auth token of the upstream watcher, or an empty string. */
	readonly token: string;
	readonly from: number;
}

/** Evicted events are removed from the array in batches, because removing them one by one would be quadratic. */
const EVICTED_MAX = 64;

export class Source extends WatchIndex {
	readonly id: number;
	readonly keys: WatchedKeys;
	readonly withPrevious: boolean;
	readonly token: string;
	/** Invariant: the source's watchers have been sent all their events up to this revision. */
	position: number;
	/** The revision of the last event received. Initially the start revision minus one. No events lie between this revision and `position`. */
	quietSince: number;
	/** The value of `position` when the source last resumed on a new stream, or null if it never has. */
	resumedAt: number | null = null;
	/** The number of watchers that watch the source's entire range. If 0, the source covers more keys than necessary. */
	wide = 0;
	/** The number of consecutive `upkeep` calls (history.ts) in which no watcher needed the source's entire range. */
	idle = 0;
	/** The buffer is complete from this revision on. */
	#oldest: number;
	#events: KeyedEvent[] = [];
	/** The index of the first event in #events that has not been evicted. */
	#first = 0;

	constructor({ id, keys, withPrevious, token, from }: SourceOptions) {
		super();
		this.id = id;
		this.keys = keys;
		this.withPrevious = withPrevious;
		this.token = token;
		this.position = from - 1;
		this.quietSince = from - 1;
		this.#oldest = from;
	}

	/** Returns true if this source can supply every event from revision `next` on, including previous values if `wantsPrevious` is set. */
	canServe(next: number, wantsPrevious: boolean): boolean {
		return next >= this.#oldest && (this.withPrevious || !wantsPrevious);
	}

	isAsWideAs({ keys }: Watcher): boolean {
		return keys.lo === this.keys.lo && keys.hi === this.keys.hi;
	}

	buffer(event: KeyedEvent): void {
		this.#events.push(event);
	}

	/** Evicts the oldest event and returns its size. */
	evictOldest(): number {
		const evicted = this.#events[this.#first];
		if (evicted === undefined) {
			return 0;
		}
		this.#first += 1;
		this.#oldest = evicted.event.revision + 1;
		if (this.#first >= EVICTED_MAX && 2 * this.#first >= this.#events.length) {
			this.#events = this.#events.slice(this.#first);
			this.#first = 0;
		}
		return sizeOf(evicted);
	}

	/** Empties the buffer. Afterward, the source can serve only watchers that start after `position`. */
	clearBuffer(): void {
		this.#events = [];
		this.#first = 0;
		this.#oldest = Math.max(this.#oldest, this.position + 1);
	}

	/** Yields the buffered events from this revision on. */
	*since(revision: number): Iterable<KeyedEvent> {
		const lo = partitionPoint(this.#first, this.#events.length, (at) => (this.#events[at] as KeyedEvent).event.revision < revision);
		for (let at = lo; at < this.#events.length; at++) {
			yield this.#events[at] as KeyedEvent;
		}
	}
}

export function sizeOf({ event, key }: KeyedEvent): number {
	const { withoutPrevious, withPrevious } = event;
	return key.length + lengthOf(withoutPrevious) + (withPrevious === withoutPrevious ? 0 : lengthOf(withPrevious));
}

/** Distributes the events to the matching interests (groups of watchers of the same keys). Returns the interests that received any. */
export function gather(index: WatchIndex, events: Iterable<KeyedEvent>): readonly Interest[] {
	const touched: Interest[] = [];
	for (const { event, key } of events) {
		index.match({ bytes: key, lo: 0, hi: key.length }, (interest) => {
			if (interest.push(event)) {
				touched.push(interest);
			}
		});
	}
	return touched;
}
