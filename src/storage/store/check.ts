/**
 * Verifies the store's data file, read-only, before LMDB opens it. Each tree's record count must match the count in the checkpoint. All pages are
 * read only if at most `wholeBytesMax` bytes are in use (lmdb/walk.ts). A larger store is scanned in the background (store/integrity-scan.ts).
 */
import { FatalError, REBUILD } from '../../base/exit-codes.ts';
import { PageDamage } from '../lmdb/page.ts';
import { type TreeCount, type WalkOptions, type WalkResult, walkPages } from '../lmdb/walk.ts';
import type { Checkpoint } from './checkpoint-file.ts';

export interface StoreCheckOptions extends Omit<WalkOptions, 'meta'> {
	/** The path of the open data file, for error messages. */
	readonly path: string;
	readonly checkpoint: Checkpoint;
}

/** Throws FatalError store_damaged. */
export function checkStore({ descriptor, path, checkpoint, wholeBytesMax, visit }: StoreCheckOptions): WalkResult {
	try {
		const walked = walkPages({ descriptor, meta: checkpoint.meta, wholeBytesMax, visit });
		if (checkpoint.trees !== null) {
			compare(checkpoint.trees, walked.trees);
		}
		return walked;
	} catch (error) {
		throw asStoreDamage(error, path);
	}
}

/** Compares LMDB's record counts, which the walk has verified, with the checksummed counts in the checkpoint. */
function compare(expected: readonly TreeCount[], found: readonly TreeCount[]): void {
	const actual = new Map(found.map(({ name, entries }) => [name, entries]));
	for (const { name, entries } of expected) {
		if (actual.get(name) !== entries) {
			throw new PageDamage(`tree ${name}: expected ${entries} records from the checkpoint, found ${actual.get(name) ?? 'no such tree'}`);
		}
	}
	if (actual.size !== expected.length) {
		throw new PageDamage(`the list of trees: expected ${expected.length} trees from the checkpoint, found ${actual.size}`);
	}
}

export function asStoreDamage(error: unknown, path: string): unknown {
	return error instanceof PageDamage ? new FatalError('store_damaged', `store: ${path}: ${error.message}; ${REBUILD}`, { cause: error }) : error;
}
