/** The proxy's upstream Watch streams ("links"), one per auth token. Without authentication, there is a single link. */
import { type LinkEvents, type LinkOptions, WatchLink } from './link.ts';
import type { Source } from './source.ts';

export class Links {
	readonly #options: LinkOptions;
	readonly #events: LinkEvents;
	readonly #links = new Map<string, WatchLink>();
	#floor = 0;
	/** `floor` is read for every response, and each client with a token has a link of its own. */
	#isFloorStale = false;

	constructor(options: LinkOptions, events: LinkEvents) {
		this.#options = options;
		this.#events = events;
	}

	get size(): number {
		return this.#links.size;
	}

	/** The revision that all links have reached. It never decreases, even if a link fails over to a lagging member. */
	get floor(): number {
		if (this.#isFloorStale) {
			this.#isFloorStale = false;
			let least = Number.POSITIVE_INFINITY;
			for (const { floor } of this.#links.values()) {
				least = Math.min(least, floor);
			}
			this.#floor = least === Number.POSITIVE_INFINITY ? this.#floor : Math.max(this.#floor, least);
		}
		return this.#floor;
	}

	progressed(link: WatchLink, revision: number): void {
		link.progressed(revision);
		this.#isFloorStale = true;
	}

	/** Resets `floor` after a cluster restore, once all upstream watchers are closed. */
	restart(): void {
		this.#floor = 0;
	}

	get isConnected(): boolean {
		return [...this.#links.values()].every((link) => link.isOpen);
	}

	get isProgressPending(): boolean {
		return [...this.#links.values()].some((link) => link.isProgressPending);
	}

	add(source: Source): void {
		const { token } = source;
		this.#links.getOrInsertComputed(token, () => new WatchLink(token, this.#options, this.#events)).add(source);
	}

	remove(source: Source): void {
		const link = this.#links.get(source.token);
		link?.remove(source);
		if (link?.sources.size === 0) {
			link.close();
			this.#links.delete(source.token);
			this.#isFloorStale = true;
		}
	}

	requestProgress(): void {
		for (const link of this.#links.values()) {
			link.requestProgress();
		}
	}

	/** Resends unanswered progress requests. A member ignores a progress request while any watcher on the stream is catching up. */
	resendProgressRequests(): void {
		for (const link of this.#links.values()) {
			link.resendProgressRequest();
		}
	}

	close(): void {
		for (const link of this.#links.values()) {
			link.close();
		}
		this.#links.clear();
	}
}
