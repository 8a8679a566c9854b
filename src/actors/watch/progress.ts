/**
 * Tracks which watch streams need a progress notification. A stream with `progress_notify` watchers needs one periodically, and any stream can
 * request one explicitly. watch-actor.ts decides whether a notification can be sent.
 */
import { assert } from '../../base/assert.ts';
import type { WatchStream } from '../../state/watch/watcher.ts';

export class WatchProgressTimer {
	readonly #interval: number;
	#now = 0;
	/** The tick at which each stream's next notification is due. All streams use the same interval, so insertion order is deadline order. */
	readonly #due = new Map<WatchStream, number>();
	/** Streams with a pending progress request. A request is answered once all watchers of its stream are synced. */
	readonly #requested = new Set<WatchStream>();

	constructor(intervalTicks: number) {
		assert(intervalTicks >= 1, () => `invalid progress interval of ${intervalTicks} ticks`);
		this.#interval = intervalTicks;
	}

	/** Enables periodic notifications. As in etcd, the interval starts when the stream gets its first `progress_notify` watcher. */
	include(stream: WatchStream): void {
		if (!this.#due.has(stream)) {
			this.#due.set(stream, this.#now + this.#interval);
		}
	}

	request(stream: WatchStream): void {
		this.#requested.add(stream);
	}

	forget(stream: WatchStream): void {
		this.#due.delete(stream);
		this.#requested.delete(stream);
	}

	/** True if no stream has periodic notifications. */
	get isIdle(): boolean {
		return this.#due.size === 0;
	}

	get hasRequests(): boolean {
		return this.#requested.size > 0;
	}

	/** Makes all streams due at the next tick. */
	makeAllDue(): void {
		this.#now += this.#interval;
	}

	/** Calls `report` for each stream that is due. `report` must return true if the stream still has `progress_notify` watchers. */
	tick(report: (stream: WatchStream) => boolean): void {
		this.#now++;
		for (const [stream, due] of this.#due) {
			if (due > this.#now) {
				return;
			}
			this.#due.delete(stream);
			if (report(stream)) {
				this.#due.set(stream, this.#now + this.#interval);
			}
		}
	}

	/** Calls `respond` for each stream with a pending request. The request stays pending if `respond` returns false. */
	serveRequests(respond: (stream: WatchStream) => boolean): void {
		for (const stream of this.#requested) {
			if (respond(stream)) {
				this.#requested.delete(stream);
			}
		}
	}
}
