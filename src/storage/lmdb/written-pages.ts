/**
 * Reads LMDB's free list, mainly to find the pages that LMDB has written between two commits, which neither LMDB nor the kernel reports.
 * LMDB is copy-on-write: it writes only to pages
 * that it takes from the free list or from the end of the file. The difference between the two free lists is therefore the answer.
 *
 * A read transaction must pin the earlier commit, or an older one. Both free lists are then intact, and no page that was freed in between is reused.
 */
import { FatalError, REBUILD } from '../../base/exit-codes.ts';
import { asDiskFault } from '../fs/durable-files.ts';
import { type MetaPage, treeRecordsOf } from './meta-page.ts';
import { PageDamage, PageFile, TreePage, type TreeRecord } from './page.ts';
import { visitFreeRecord } from './walk.ts';

/** The pages [lo, hi). */
export interface PageRun {
	readonly lo: number;
	readonly hi: number;
}

/** Returns the runs in ascending order. The cost depends on the changes to the free list, not on its size. Throws PageDamage. */
export function findWrittenPages(descriptor: number, { before, after }: Readonly<Record<'before' | 'after', MetaPage>>): readonly PageRun[] {
	const file = new PageFile(descriptor, after.transactionId, () => {});
	const [earlier, later] = [treeRecordsOf(before), treeRecordsOf(after)];
	const [earlierLeaves, laterLeaves] = [leavesOf(file, earlier.free), leavesOf(file, later.free)];
	const removed = recordsOf(file, without(earlierLeaves, laterLeaves), before.transactionId);
	const added = recordsOf(file, without(laterLeaves, earlierLeaves), before.transactionId);
	// A page was written if more `starts` than `ends` are at or before it. A run that is still free counts in reverse.
	const starts = [earlier.lastPage + 1];
	const ends = [later.lastPage + 1];
	for (const read of without(removed, added)) {
		addRuns(read(), { lowerBounds: starts, upperBounds: ends });
	}
	for (const read of without(added, removed)) {
		addRuns(read(), { lowerBounds: ends, upperBounds: starts });
	}
	return coveredRuns({ starts: Float64Array.from(starts).sort(), ends: Float64Array.from(ends).sort() });
}

/** Counts the free pages of the latest commit that were freed before a transaction. It stops soon after `pagesMax`. Throws PageDamage. */
export function countFreePages(descriptor: number, latest: MetaPage, { before, pagesMax }: Readonly<Record<'before' | 'pagesMax', number>>): number {
	const file = new PageFile(descriptor, latest.transactionId, () => {});
	let count = 0;
	for (const leaf of leavesOf(file, treeRecordsOf(latest).free).values()) {
		const records = recordsOf(file, [leaf], before - 1);
		for (const read of records.values()) {
			if (count < pagesMax) {
				visitFreeRecord(read(), (_first, pages) => {
					count += pages;
				});
			}
		}
		if (records.size === 0 || count >= pagesMax) {
			break;
		}
	}
	return count;
}

/** Converts an error from reading the free list of `dataFile`. */
export function asFreeListFault(error: unknown, dataFile: string): unknown {
	if (error instanceof PageDamage) {
		return new FatalError('store_damaged', `store: ${dataFile}: ${error.message}; ${REBUILD}`, { cause: error });
	}
	return asDiskFault(error, `reading the free list of ${dataFile}`);
}

/** Returns the values whose keys `other` lacks. A page that both commits refer to has the same content in both. */
function without<Key, Value>(map: ReadonlyMap<Key, Value>, other: ReadonlyMap<Key, Value>): readonly Value[] {
	return [...map].flatMap(([key, value]) => (other.has(key) ? [] : [value]));
}

/** Maps the page number of each leaf to itself. */
function leavesOf(file: PageFile, { root, depth }: TreeRecord): ReadonlyMap<number, number> {
	const page = new TreePage();
	let numbers = root === null ? [] : [root];
	for (let level = 1; level < depth; level++) {
		numbers = numbers.flatMap((number) => {
			page.load(file, number);
			return Array.from({ length: page.count }, (_, i) => page.child(i));
		});
	}
	return new Map(numbers.map((number) => [number, number]));
}

/** Returns a reader for each record of the pages that were freed up to a transaction, by the location of its value. */
function recordsOf(file: PageFile, leaves: readonly number[], transactionId: number): ReadonlyMap<string, () => Buffer> {
	const records = new Map<string, () => Buffer>();
	for (const leaf of leaves) {
		const page = new TreePage();
		page.load(file, leaf);
		for (let i = 0; i < page.count && page.key(i).readBigUInt64LE(0) <= transactionId; i++) {
			records.set(String(page.overflowPage(i) ?? `${leaf}/${i}`), () => page.value(i, file, () => {}));
		}
	}
	return records;
}

function addRuns(record: Buffer, { lowerBounds, upperBounds }: Readonly<Record<'lowerBounds' | 'upperBounds', number[]>>): void {
	visitFreeRecord(record, (first, pages) => {
		lowerBounds.push(first);
		upperBounds.push(first + pages);
	});
}

/** Both arrays are sorted and equally long. */
function coveredRuns({ starts, ends }: Readonly<Record<'starts' | 'ends', Float64Array>>): readonly PageRun[] {
	const runs: { lo: number; hi: number }[] = [];
	for (let i = 0; i < starts.length; i++) {
		const lo = starts[i] as number;
		const hi = ends[i] as number;
		if (lo >= hi) {
			continue;
		}
		const last = runs.at(-1);
		if (last !== undefined && lo <= last.hi) {
			last.hi = hi;
		} else {
			runs.push({ lo, hi });
		}
	}
	return runs;
}
