/**
 * An interest is a group of watchers that watch exactly the same key or range. Events are collected once per interest, not once per watcher
 * (history-slice.ts). Adding and removing a watcher are O(1), because removal moves the last watcher into the gap.
 */
import { assert } from '../../base/assert.ts';
import type { WatchEvent } from './event-encoding.ts';
import type { WatchedKeys } from './watched-keys.ts';
import { type InterestRef, WATCH_FLAG, type Watcher, type WatchIndexRef } from './watcher.ts';

const NONE: readonly WatchEvent[] = [];

export class Interest implements InterestRef {
	readonly index: WatchIndexRef;
	readonly keys: WatchedKeys;
	readonly watchers: Watcher[];
	/** Number of watchers that want prev_kv. */
	prevKvs = 0;
	/** The next single-key interest with the same hash. */
	collision: Interest | null = null;
	#events: WatchEvent[] | null = null;

	constructor(index: WatchIndexRef, first: Watcher) {
		this.index = index;
		this.keys = first.keys;
		this.watchers = [first];
		this.#added(first, 0);
	}

	get lo(): string {
		return this.keys.lo;
	}

	get hi(): string | null {
		return this.keys.hi;
	}

	add(watcher: Watcher): void {
		this.#added(watcher, this.watchers.push(watcher) - 1);
	}

	remove(watcher: Watcher): void {
		assert(watcher.interest === this && this.watchers[watcher.position] === watcher, 'the watcher is not at its recorded position in the interest');
		const last = this.watchers.pop();
		assert(last !== undefined, 'the interest has no watchers');
		if (last !== watcher) {
			this.watchers[watcher.position] = last;
			last.position = watcher.position;
		}
		watcher.interest = null;
		this.prevKvs -= watcher.has(WATCH_FLAG.prevKv) ? 1 : 0;
	}

	/** Returns true if this is the first event since `takeEvents`. */
	push(event: WatchEvent): boolean {
		if (this.#events === null) {
			this.#events = [event];
			return true;
		}
		this.#events.push(event);
		return false;
	}

	/** Discards the collected events of this revision. */
	dropEvents(revision: number): void {
		const kept = this.takeEvents().filter((event) => event.revision !== revision);
		this.#events = kept.length === 0 ? null : kept;
	}

	takeEvents(): readonly WatchEvent[] {
		const events = this.#events ?? NONE;
		this.#events = null;
		return events;
	}

	#added(watcher: Watcher, position: number): void {
		assert(watcher.interest === null, 'the watcher already belongs to an interest');
		watcher.interest = this;
		watcher.keys = this.keys;
		watcher.position = position;
		this.prevKvs += watcher.has(WATCH_FLAG.prevKv) ? 1 : 0;
	}
}
