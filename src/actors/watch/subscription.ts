/**
 * The watch actor's subscription to the store, which sends uncommitted history only while there are watchers.
 *
 * A new watcher waits for the store's response if it is the first one, or if it starts "from now": it must not get a write that any
 * lane has acknowledged, and only the store knows of all those. The requests behind it wait too, so that they keep their order.
 */
import type { Inbox } from '../../protocol/routes.ts';

export type WatchRequest = Extract<Inbox<'watch'>, { readonly kind: `watch_${string}` }>;

export type TellStore = (kind: 'subscribe' | 'unsubscribe') => void;

export class Subscription {
	readonly #tellStore: TellStore;
	#isSubscribed = false;
	/** Requests that arrived before the outstanding `subscribe` was sent; null: none is outstanding. */
	#asked: readonly WatchRequest[] | null = null;
	#waiting: WatchRequest[] = [];

	constructor(tellStore: TellStore) {
		this.#tellStore = tellStore;
	}

	/** False: the request can be served now. */
	holds(request: WatchRequest): boolean {
		const needsStore = request.kind === 'watch_create' && (request.startRevision === 0 || !this.#isSubscribed);
		if (!needsStore && this.#asked === null && this.#waiting.length === 0) {
			return false;
		}
		this.#waiting.push(request);
		return true;
	}

	flush(): void {
		if (this.#asked === null && this.#waiting.length > 0) {
			this.#asked = this.#waiting;
			this.#waiting = [];
			this.#tellStore('subscribe');
		}
	}

	/** Returns the requests that can be served now. */
	confirmed(): readonly WatchRequest[] {
		const served = this.#asked ?? [];
		this.#asked = null;
		this.#isSubscribed = true;
		return served;
	}

	/** There are no watchers. */
	maybeEnd(): void {
		if (this.#isSubscribed && this.#asked === null && this.#waiting.length === 0) {
			this.#isSubscribed = false;
			this.#tellStore('unsubscribe');
		}
	}
}
