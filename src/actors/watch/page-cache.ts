/** The latest pages of streamed responses. Watchers that read the same events at about the same pace share the work of encoding them. */
import { WATCH_PAGE_CACHE_BYTES_MAX, WATCH_PAGE_CACHE_PAGES_MAX } from '../../base/limits.ts';

export interface EncodedPage {
	readonly bytes: Uint8Array;
	/** The sub-revision at which the next page starts. */
	readonly next: number;
}

export class PageCache {
	/** Oldest first. */
	readonly #pages = new Map<string, EncodedPage>();
	#bytes = 0;

	getOrEncode(key: string, encode: () => EncodedPage): EncodedPage {
		const cached = this.#pages.get(key);
		if (cached !== undefined) {
			return cached;
		}
		const page = encode();
		this.#pages.set(key, page);
		this.#bytes += page.bytes.length;
		for (const [oldKey, { bytes }] of this.#pages) {
			if (this.#bytes <= WATCH_PAGE_CACHE_BYTES_MAX && this.#pages.size <= WATCH_PAGE_CACHE_PAGES_MAX) {
				break;
			}
			this.#pages.delete(oldKey);
			this.#bytes -= bytes.length;
		}
		return page;
	}

	clear(): void {
		this.#pages.clear();
		this.#bytes = 0;
	}
}
