/**
 * The state machine of one v2 lock request. The request adds an entry (a key) to the lock's queue, or reuses an entry with the same value, and waits
 * until that entry is first. Before reporting success, it refreshes the entry's TTL through Raft, which proves that the entry has not expired.
 *
 *   joining --> checking --(first)--> confirming --> won
 *                ^   |                    |
 *                |   v                    v
 *              waiting  --timeout, disconnect, entry deleted--> failed
 */

import { assert } from '../../../base/assert.ts';
import { MILLISECONDS_PER_SECOND } from '../../../base/duration.ts';
import { CODES } from '../../../base/error-codes.ts';
import { timerBound } from '../../../base/timer-bound.ts';
import type { ApiWorker } from '../../../protocol/interfaces/api-worker.ts';
import { forCall } from '../../../protocol/interfaces/proposal-done.ts';
import type { V2Response } from '../../../state/v2/response-codec.ts';
import { type ChangeCallback, findByValue, type LockEntry, type LockQueue, type QueueView } from './lock-queue.ts';

export interface AcquisitionOptions {
	/** If empty, a new entry is always created. */
	readonly value: Uint8Array;
	/** 0 means no expiry. */
	readonly ttlSeconds: number;
	/** 0 means do not wait, and null means wait indefinitely. */
	readonly timeoutSeconds: number | null;
}

export type AcquisitionEnd =
	/** `at` is the v2 index of the confirming refresh. */
	| { readonly kind: 'won'; readonly index: number; readonly at: number }
	/** Another client holds the lock, or the entry no longer exists. */
	| { readonly kind: 'failed' }
	/** The v2 store rejected the creation of the entry. */
	| { readonly kind: 'store_error'; readonly response: V2Response }
	/** A code from base/error-codes.ts. */
	| { readonly kind: 'refused'; readonly code: number };

const NO_VALUE = Buffer.from('-', 'latin1');

type Entry = Pick<LockEntry, 'index' | 'path'>;

export class Acquisition {
	readonly #worker: ApiWorker;
	readonly #queue: LockQueue;
	readonly #options: AcquisitionOptions;
	readonly #done: (end: AcquisitionEnd) => void;
	#state: 'waiting' | 'confirming' | 'over' = 'waiting';
	#entry: Entry | null = null;
	/** The entry's modifiedIndex after this request's last write, or 0 if another request created the entry. */
	#modifiedIndex = 0;
	#isRenewing = false;
	#stopWatching = (): void => {};
	readonly #timers: NodeJS.Timeout[] = [];

	constructor(worker: ApiWorker, queue: LockQueue, options: AcquisitionOptions, done: (end: AcquisitionEnd) => void) {
		this.#worker = worker;
		this.#queue = queue;
		this.#options = options;
		this.#done = done;
	}

	get isOver(): boolean {
		return this.#state === 'over';
	}

	begin(): void {
		const { timeoutSeconds } = this.#options;
		if (timeoutSeconds !== null && timeoutSeconds > 0) {
			this.#timers.push(setTimeout(() => this.#fail({ kind: 'failed' }), timerBound(timeoutSeconds * MILLISECONDS_PER_SECOND)).unref());
		}
		if (this.#options.value.length === 0) {
			this.#join();
			return;
		}
		this.#worker.awaitLinearizable((code) => {
			if (code !== CODES.ok.code) {
				this.#fail({ kind: 'refused', code });
			} else if (this.#state === 'waiting') {
				const queue = this.#queue.read();
				const own = 'ok' in queue ? null : findByValue(queue, this.#options.value);
				if (own === null) {
					this.#join();
				} else {
					this.#startWaiting(own);
				}
			}
		});
	}

	/** Called when the client disconnects. */
	abandon(): void {
		this.#fail(null);
	}

	#join(): void {
		const { value, ttlSeconds } = this.#options;
		const joined: ChangeCallback = (code, response) => {
			if (response === null || response.status >= 400) {
				this.#fail(response === null ? { kind: 'refused', code } : { kind: 'store_error', response });
				return;
			}
			// An entry is named after the index at which it was created.
			const index = response.index;
			this.#modifiedIndex = index;
			const entry = { index, path: this.#queue.pathOf(index) };
			if (this.#state === 'over') {
				this.#leave(entry);
			} else {
				this.#startWaiting(entry);
			}
		};
		this.#queue.join(value.length === 0 ? NO_VALUE : value, ttlSeconds, forCall(this, joined));
	}

	#startWaiting(entry: Entry): void {
		assert(this.#entry === null, 'lock request already has a queue entry');
		this.#entry = entry;
		const { ttlSeconds } = this.#options;
		if (ttlSeconds > 0) {
			this.#timers.push(setInterval(() => this.#renew(entry), timerBound((ttlSeconds * MILLISECONDS_PER_SECOND) / 2)).unref());
		}
		this.#check(entry);
	}

	#check(entry: Entry): void {
		const queue = this.#queue.read();
		const own = 'ok' in queue ? -1 : queue.entries.findIndex(({ index }) => index === entry.index);
		if ('ok' in queue || own === -1) {
			this.#fail({ kind: 'failed' });
		} else if (own === 0) {
			this.#confirm(entry);
		} else if (this.#options.timeoutSeconds === 0) {
			this.#fail({ kind: 'failed' });
		} else {
			this.#watch(entry, queue, queue.entries[own - 1] as LockEntry);
		}
	}

	/** Checks the queue again after any change to the preceding entry. */
	#watch(entry: Entry, queue: QueueView, before: LockEntry): void {
		const again = (): void => {
			if (this.#state === 'waiting') {
				this.#check(entry);
			}
		};
		const since = BigInt(queue.index + 1);
		const request = { path: before.path, recursive: false, since, stream: false, resumes: true };
		const event = (): boolean => {
			again();
			return true;
		};
		// If the watch ends because the member is stopping, `again` tries to reopen it, which fails the request with the error.
		const opened = this.#worker.v2Watches.open(request, { event, ended: again });
		if (opened.kind === 'open') {
			this.#stopWatching = () => opened.watch.close();
		} else {
			this.#fail({ kind: 'refused', code: opened.kind === 'refused' ? opened.code : CODES.timeout.code });
		}
	}

	/** Called every half TTL while waiting. */
	#renew(entry: Entry): void {
		if (this.#state !== 'waiting' || this.#isRenewing) {
			return;
		}
		this.#isRenewing = true;
		this.#refresh(entry, (_code, response) => {
			this.#isRenewing = false;
			this.#recordWrite(response);
			if (response !== null && response.status >= 400) {
				this.#fail({ kind: 'failed' });
			}
		});
	}

	#confirm(entry: Entry): void {
		this.#state = 'confirming';
		this.#refresh(entry, (code, response) => {
			if (this.#state === 'over') {
				return;
			}
			if (response === null) {
				this.#end({ kind: 'refused', code });
			} else if (response.status >= 400) {
				this.#end({ kind: 'failed' });
			} else {
				this.#end({ kind: 'won', index: entry.index, at: response.index });
			}
		});
	}

	#refresh({ path }: Entry, done: ChangeCallback): void {
		this.#queue.refresh(path, this.#options.ttlSeconds, forCall(this, done));
	}

	#recordWrite(response: V2Response | null): void {
		if (this.#modifiedIndex !== 0 && response !== null && response.status < 400) {
			this.#modifiedIndex = response.index;
		}
	}

	/**
	 * Fails the request and deletes the entry that it created. If the entry has been modified, it is kept, because another request with the same value
	 * may now hold the lock. For the same reason, a request that fails while confirming leaves its entry to expire.
	 */
	#fail(end: AcquisitionEnd | null): void {
		if (this.#state === 'over') {
			return;
		}
		if (this.#state === 'waiting' && this.#entry !== null) {
			this.#leave(this.#entry);
		}
		this.#end(end);
	}

	#leave(entry: Entry): void {
		if (this.#modifiedIndex !== 0) {
			this.#queue.leave(entry.path, this.#modifiedIndex, () => {});
		}
	}

	#end(end: AcquisitionEnd | null): void {
		this.#state = 'over';
		this.#stopWatching();
		for (const timer of this.#timers) {
			clearTimeout(timer);
		}
		if (end !== null) {
			this.#done(end);
		}
	}
}
