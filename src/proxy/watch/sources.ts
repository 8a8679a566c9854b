/** Indexes the proxy's sources (upstream watchers, see source.ts) by token and key range, to find one that covers a client watcher's keys. */
import { RangeTree } from '../../state/watch/range-tree.ts';
import type { WatchedKeys } from '../../state/watch/watched-keys.ts';
import type { Source } from './source.ts';

/** All sources with exactly this range. Usually there is one. A second one exists while it catches up, or if only one of them has prev_kv set. */
interface RangeSources {
	readonly lo: string;
	readonly hi: string | null;
	readonly sources: Source[];
}

/** Invariant: a watcher is fed only by a source with its own token. The cluster can then end the watcher when its user loses the permission. */
export class Sources {
	readonly all = new Set<Source>();
	readonly #byToken = new Map<string, SourcesOfToken>();

	add(source: Source): void {
		this.all.add(source);
		this.#byToken.getOrInsertComputed(source.token, () => new SourcesOfToken()).add(source);
	}

	remove(source: Source): void {
		this.all.delete(source);
		const sources = this.#byToken.get(source.token);
		sources?.remove(source);
		if (sources?.all.size === 0) {
			this.#byToken.delete(source.token);
		}
	}

	withToken(token: string): Iterable<Source> {
		return this.#byToken.get(token)?.all ?? [];
	}

	find({ token, keys }: Pick<Source, 'token' | 'keys'>, suits: (source: Source) => boolean): Source | null {
		return this.#byToken.get(token)?.find(keys, suits) ?? null;
	}
}

class SourcesOfToken {
	readonly all = new Set<Source>();
	readonly #singles = new Map<string, Source[]>();
	readonly #ranges = new RangeTree<RangeSources>();

	add(source: Source): void {
		this.all.add(source);
		const { lo, hi, single } = source.keys;
		const known = single ? this.#singles.get(lo) : this.#ranges.find(lo, hi)?.sources;
		if (known !== undefined) {
			known.push(source);
		} else if (single) {
			this.#singles.set(lo, [source]);
		} else {
			this.#ranges.add({ lo, hi, sources: [source] });
		}
	}

	remove(source: Source): void {
		this.all.delete(source);
		const { lo, hi, single } = source.keys;
		const group = single ? null : this.#ranges.find(lo, hi);
		const known = single ? this.#singles.get(lo) : group?.sources;
		known?.splice(known.indexOf(source), 1);
		if (known?.length === 0) {
			if (group === null) {
				this.#singles.delete(lo);
			} else {
				this.#ranges.remove(group);
			}
		}
	}

	/** Returns a source that covers `keys` and satisfies `suits`, or null. Range sources are preferred over single-key sources. */
	find(keys: WatchedKeys, suits: (source: Source) => boolean): Source | null {
		let found: Source | null = null;
		if (!this.#ranges.isEmpty) {
			this.#ranges.stab(keys.lo, ({ hi, sources }) => {
				if (found === null && (keys.single || hi === null || (keys.hi !== null && keys.hi <= hi))) {
					found = sources.find(suits) ?? null;
				}
			});
		}
		return found ?? (keys.single ? (this.#singles.get(keys.lo)?.find(suits) ?? null) : null);
	}
}
