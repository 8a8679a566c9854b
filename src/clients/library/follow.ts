/** Implements `client.follow`, which reads the keys, watches them, and yields their state after each change. */
import { CopyAge } from './copy-age.ts';
import { type Change, deleteOf, type Entry, putOf } from './entry.ts';
import { CompactedError } from './errors.ts';
import { feedOf } from './feed.ts';
import { now } from './keep-alive.ts';
import { type Keys, rangeOf } from './keys.ts';
import { type Listing, list } from './reading.ts';
import type { ClientPorts, RequestOptions } from './requests.ts';
import { isEqual } from './watch-position.ts';

export interface State {
	/** All current entries, by key. The same map is updated in place on every iteration. */
	readonly entries: ReadonlyMap<string, Entry>;
	/** The changes since the previous iteration. The first iteration lists every entry as a put. */
	readonly changes: readonly Change[];
	readonly revision: number;
}

export interface Following extends AsyncIterable<State> {
	/** The time since the yielded keys were last known to be current. About three seconds at most while all is well. Infinity before the first state. */
	readonly ageMs: number;
}

export function follow(ports: ClientPorts, keys: Keys, options: RequestOptions & { readonly timeoutMs: number }): Following {
	const age = new CopyAge(ports.transport);
	return Object.defineProperty(statesOf(keys, options, { ...ports, age }), 'ageMs', { get: () => age.milliseconds }) as unknown as Following;
}

/**
 * Each yielded state is a consistent snapshot: a transaction is never partly visible. The keys are read again if the watch needs a compacted revision
 * or the cluster was restored from a backup. The next state then lists the differences as changes.
 */
async function* statesOf(
	keys: Keys,
	{ signal, timeoutMs }: RequestOptions & { readonly timeoutMs: number },
	{ requests, scope, age }: ClientPorts & { readonly age: CopyAge },
): AsyncGenerator<State, void, undefined> {
	const range = rangeOf(keys);
	const span = scope.begin(signal);
	const entries = new Map<string, Entry>();
	const isSameAt = async (revision: number): Promise<boolean> =>
		differences(entries, await list(requests, keys, { revision, signal: span.signal, timeoutMs: Number.POSITIVE_INFINITY })).length === 0;
	void age.checkUntil(span.signal, range, entries);
	try {
		for (let within = timeoutMs; ; within = Number.POSITIVE_INFINITY) {
			const began = now();
			const listing = await list(requests, keys, { signal: span.signal, timeoutMs: within });
			const { revision } = listing;
			const changes = differences(entries, listing);
			age.reached(revision, began);
			if (within === timeoutMs || changes.length > 0) {
				yield { entries, changes: applied(entries, changes), revision };
			}
			try {
				const from = { from: revision + 1, followsRead: true, previous: false, without: null, firstMs: Number.POSITIVE_INFINITY };
				for await (const batch of feedOf(age, { range, ...from, isSameAt, signal: span.signal })) {
					age.reached(batch.revision, null);
					if (batch.changes.length > 0) {
						yield { entries, changes: applied(entries, batch.changes), revision: batch.revision };
					}
				}
				break;
			} catch (error) {
				if (!(error instanceof CompactedError)) {
					throw error;
				}
			}
		}
	} catch (error) {
		if (!span.signal.aborted) {
			throw error;
		}
	} finally {
		span.end();
	}
	signal?.throwIfAborted();
}

/** Applies the changes to `entries`, and returns them with `previous` filled in from the map. */
function applied(entries: Map<string, Entry>, changes: readonly Change[]): readonly Change[] {
	return changes.map((change) => {
		const previous = entries.get(change.key) ?? null;
		if (change.type === 'put') {
			entries.set(change.key, change.entry);
		} else {
			entries.delete(change.key);
		}
		return { ...change, previous };
	});
}

function differences(before: ReadonlyMap<string, Entry>, { entries, revision }: Listing): readonly Change[] {
	const present = new Set(entries.map(({ key }) => key));
	const deleted = [...before.values()].filter(({ key }) => !present.has(key)).map((entry) => deleteOf(entry, revision, null));
	return [...deleted, ...entries.filter((entry) => !isSame(entry, before.get(entry.key))).map((entry) => putOf(entry, null))];
}

/** A restored cluster reuses revisions, so the revision alone does not identify a write. */
function isSame(a: Entry, b: Entry | undefined): boolean {
	return a.modRevision === b?.modRevision && a.version === b.version && a.lease === b.lease && isEqual(a.value, b.value);
}
