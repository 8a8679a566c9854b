/**
 * The watch actor's subscription to the store actor, through which it receives changes that are not yet committed to LMDB. The actor subscribes only
 * while it has watchers.
 *
 * A create request waits for a `subscribed` reply if there is no subscription yet. A watcher that starts at the current revision must not see writes
 * that were acknowledged before its creation. A member's only API worker has sent the latest acknowledged revision as the request's `stamp`. With
 * several API workers, only the store actor knows that revision, so such a request always waits. Later requests queue behind a waiting one.
 */
import type { Routes } from '../../protocol/routes.ts';

export type WatchRequest = Exclude<Routes['api']['watch'], { readonly kind: 'watch_read' }>;

export type NotifyStore = (kind: 'subscribe' | 'unsubscribe' | 'store_move_seen') => void;

export class Subscription {
	readonly #isStampExact: boolean;
	readonly #notifyStore: NotifyStore;
	#isSubscribed = false;
	/** The requests that wait for the reply to the last `subscribe` message. Null if no reply is outstanding. */
	#awaitingConfirmation: readonly WatchRequest[] | null = null;
	#waiting: WatchRequest[] = [];

	constructor(apiWorkers: number, notifyStore: NotifyStore) {
		this.#isStampExact = apiWorkers === 1;
		this.#notifyStore = notifyStore;
	}

	/** Queues the request if it has to wait. Returns false if it can be served now. */
	defer(request: WatchRequest): boolean {
		const needsStore = request.kind === 'watch_create' && (!this.#isSubscribed || (request.startRevision === 0 && !this.#isStampExact));
		if (!needsStore && this.#awaitingConfirmation === null && this.#waiting.length === 0) {
			return false;
		}
		this.#waiting.push(request);
		return true;
	}

	flush(): void {
		if (this.#awaitingConfirmation === null && this.#waiting.length > 0) {
			this.#awaitingConfirmation = this.#waiting;
			this.#waiting = [];
			this.#notifyStore('subscribe');
		}
	}

	/** Handles the `subscribed` reply. Returns the requests that were waiting for it. */
	confirmed(): readonly WatchRequest[] {
		const served = this.#awaitingConfirmation ?? [];
		this.#awaitingConfirmation = null;
		this.#isSubscribed = true;
		return served;
	}

	/** Unsubscribes unless a request is waiting. Called when there are no watchers. */
	maybeEnd(): void {
		if (this.#isSubscribed && this.#awaitingConfirmation === null && this.#waiting.length === 0) {
			this.#isSubscribed = false;
			this.#notifyStore('unsubscribe');
		}
	}
}
