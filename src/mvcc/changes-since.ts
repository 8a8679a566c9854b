/** What history says was written after a revision: how key-counts.ts and list-cache.ts keep right what they know of the keyspace. */
import { type ReadView, skim } from '../base/engine.ts';
import { TREE } from '../base/store-trees.ts';
import { readRevisionKey, revisionKey } from './history.ts';

export interface ChangesTask {
	/** Changes of later revisions, up to upTo, are taken. */
	readonly since: number;
	readonly upTo: number;
	/** In the measure of range-reading.ts: of each, and after so much no further revision is begun. */
	readonly costEach: number;
	readonly costMax: number;
}

/** The revision that it has come to, all of it, and what it cost. Records are only lent. */
export function takeChanges(
	view: ReadView,
	{ since, upTo, costEach, costMax }: ChangesTask,
	take: (main: number, sub: number, record: Uint8Array) => void,
): { readonly revision: number; readonly cost: number } {
	let cost = 0;
	let last = since;
	let isThrough = true;
	skim(view, TREE.history, revisionKey(since + 1, 0), revisionKey(upTo + 1, 0), (key, record) => {
		const { main, sub } = readRevisionKey(key);
		if (main !== last && cost >= costMax) {
			isThrough = false;
			return false;
		}
		last = main;
		cost += costEach;
		take(main, sub, record);
		return true;
	});
	return { revision: isThrough ? upTo : last, cost };
}
