/** Merges two sorted key streams and yields the keys that differ. */
import type { KeyValue } from './keyspace.ts';

export type Pages = AsyncIterable<readonly KeyValue[]>;

/** Only mod revisions are compared, so the streams need not include values. */
export async function* differingKeys(before: Pages, after: Pages): AsyncGenerator<Uint8Array, void, undefined> {
	for await (const { key } of differingEntries(before, after, (a, b) => String(a.mod_revision) === String(b.mod_revision))) {
		yield key;
	}
}

/** `before` and `after` are the key's entries in the two streams. Each is null if its stream lacks the key. */
export async function* differingEntries(
	before: Pages,
	after: Pages,
	isSame: (a: KeyValue, b: KeyValue) => boolean,
): AsyncGenerator<{ readonly key: Uint8Array; readonly before: KeyValue | null; readonly after: KeyValue | null }, void, undefined> {
	await using left = entriesOf(before);
	await using right = entriesOf(after);
	let a = (await left.next()).value;
	let b = (await right.next()).value;
	while (a !== null || b !== null) {
		const order = a === null ? 1 : b === null ? -1 : Buffer.compare(a.key ?? EMPTY, b.key ?? EMPTY);
		if (order !== 0 || !isSame(a ?? {}, b ?? {})) {
			yield { key: (order > 0 ? b?.key : a?.key) ?? EMPTY, before: order > 0 ? null : a, after: order < 0 ? null : b };
		}
		a = order <= 0 ? (await left.next()).value : a;
		b = order >= 0 ? (await right.next()).value : b;
	}
}

const EMPTY = new Uint8Array();

/** Iterates key by key over a paginated range. The value after the last key is null. */
export async function* entriesOf(pages: Pages): AsyncGenerator<KeyValue, null, undefined> {
	for await (const page of pages) {
		yield* page;
	}
	return null;
}
