/**
 * Records that the history below a revision is incomplete, because it was loaded from a compacted snapshot during a migration. The compaction
 * revision cannot express this: the load advances it only at the end, and watchers may read compacted history until the sweep has deleted it.
 */
import type { ReadView, WriteView } from '../../base/engine.ts';
import { getContent, putContent } from '../../base/store-record.ts';
import { TREE } from '../../base/store-trees.ts';
import { readUint48, uint48Bytes } from '../../base/uint48.ts';

const KEY = new TextEncoder().encode('gap');

/** Returns the lowest revision from which a watcher may read, or -1 if the history has no gap. */
export function readHistoryGap(view: ReadView): number {
	const bytes = getContent(view, TREE.meta, KEY);
	return bytes === null ? -1 : readUint48(bytes, 0);
}

export function writeHistoryGap(view: WriteView, revision: number): void {
	putContent(view, TREE.meta, KEY, uint48Bytes(revision));
}
