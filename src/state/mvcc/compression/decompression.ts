/** Rewrites the compressed records of a store uncompressed, a few at a time. The store has data format 1 again once none is left. */
import { skim, type WriteView } from '../../../base/engine.ts';
import { TREE } from '../../../base/store-trees.ts';
import { isCompressedAt, keyValueSizeAt, readRevisionKey, revisionKey, storeUncompressed } from '../history.ts';
import type { CompressionTotals } from '../store-state.ts';
import type { RevisionPoint } from '../visible.ts';

export const HISTORY_START: RevisionPoint = { main: 0, sub: 0 };
export const PAGE_RECORDS = 32;
const PAGE_BYTES = 256 * 2 ** 10;

/** Processes the records from `from` on, and updates `totals`. Returns where to continue, which is the start after the last record. */
export function decompressPage(view: WriteView, totals: CompressionTotals, from: RevisionPoint): RevisionPoint {
	const compressed: RevisionPoint[] = [];
	let next = HISTORY_START;
	let records = 0;
	let bytes = 0;
	skim(view, TREE.history, revisionKey(from.main, from.sub), null, (key, record) => {
		const point = readRevisionKey(key);
		if (records === PAGE_RECORDS || bytes >= PAGE_BYTES) {
			next = point;
			return false;
		}
		records += 1;
		bytes += keyValueSizeAt(record, 0, record.length);
		if (isCompressedAt(record, 0)) {
			compressed.push(point);
		}
		return true;
	});
	for (const { main, sub } of compressed) {
		storeUncompressed(view, main, sub, totals);
	}
	return next;
}
