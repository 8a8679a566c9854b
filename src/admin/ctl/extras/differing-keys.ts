/** Merges two sorted key streams and yields the keys that differ. */
import type { KeyValue } from './keyspace.ts';

type Pages = AsyncIterable<readonly KeyValue[]>;

/** Only mod revisions are compared, so the streams need not include values. */
export async function* differingKeys(before: Pages, after: Pages): AsyncGenerator<Uint8Array, void, undefined> {
	for await (const { key } of differingEntries(before, after, (a, b) => String(a.mod_revision) === String(b.mod_revision))) {
		yield key;
	}
}

/** `after` is null for a key that only the first stream has. */
export async function* differingEntries(
	before: Pages,
	after: Pages,
	isSame: (a: KeyValue, b: KeyValue) => boolean,
): AsyncGenerator<{ readonly key: Uint8Array; readonly after: KeyValue | null }, void, undefined> {
	const [left, right] = [new Cursor(before), new Cursor(after)];
	try {
		for (;;) {
			const a = left.current ?? (await left.fill());
			const b = right.current ?? (await right.fill());
			if (a === null && b === null) {
				return;
			}
			const order = a === null ? 1 : b === null ? -1 : Buffer.compare(a.key ?? EMPTY, b.key ?? EMPTY);
			if (order !== 0 || !isSame(a ?? {}, b ?? {})) {
				yield { key: (order > 0 ? b?.key : a?.key) ?? EMPTY, after: order < 0 ? null : b };
			}
			left.step(order <= 0);
			right.step(order >= 0);
		}
	} finally {
		await Promise.all([left.close(), right.close()]);
	}
}

const EMPTY = new Uint8Array();

/** Iterates key by key over a paginated range. */
class Cursor {
	readonly #pages: AsyncIterator<readonly KeyValue[]>;
	#page: readonly KeyValue[] = [];
	#at = 0;

	constructor(pages: Pages) {
		this.#pages = pages[Symbol.asyncIterator]();
	}

	/** The current key, or null if `fill` must first fetch the next page. */
	get current(): KeyValue | null {
		return this.#page[this.#at] ?? null;
	}

	/** Fetches pages until there is a current key. Returns null at the end of the stream. */
	async fill(): Promise<KeyValue | null> {
		while (this.current === null) {
			const { done, value } = await this.#pages.next();
			if (done === true) {
				return null;
			}
			this.#page = value;
			this.#at = 0;
		}
		return this.current;
	}

	step(shouldAdvance: boolean): void {
		this.#at += shouldAdvance ? 1 : 0;
	}

	async close(): Promise<void> {
		await this.#pages.return?.();
	}
}
