/**
 * Validates and executes Range requests, with etcd's filtering, sorting and limits. This code never writes, so both API workers and the store run it.
 * Large ranges are read incrementally by range-reader.ts.
 */

import { ByteArena } from '../../base/byte-arena.ts';
import type { ReadView } from '../../base/engine.ts';
import { CODES } from '../../base/error-codes.ts';
import { ByteList } from './byte-list.ts';
import type { KeyCounts } from './key-counts.ts';
import type { LatestRecord } from './latest-record.ts';
import { LATEST, type LatestTree } from './latest-tree.ts';
import { type KeyValueBytes, type RangeOperation, type RangeResult, type Refusal, refuse, SORT_ORDER, SORT_TARGET } from './operations.ts';
import { RangeReader, readBodyAt } from './range-reader.ts';
import { ResultBudget } from './result-budget.ts';
import { readStoreState } from './store-state.ts';

/** The newest and oldest readable revisions. Inside a transaction that has changed a key, `revision` is the transaction's new revision. */
export interface ReadPoint {
	readonly revision: number;
	readonly compactRevision: number;
}

/** The budget for results is checked after this much work, which is about 128 KiB of values (range-reader.ts). */
const STEP_COST = 2 ** 9;
const ARENA_BLOCK_BYTES = 2 ** 16;
const arena = new ByteArena(ARENA_BLOCK_BYTES);

/** Reads one whole range on an API worker. */
export function readRange(view: ReadView, operation: RangeOperation, latest: LatestTree = LATEST): RangeResult | Refusal {
	const budget = new ResultBudget();
	const result = rangeAt(view, operation, readStoreState(view), latest, budget);
	return budget.isExceeded ? refuse(CODES.over_memory_budget.code) : result;
}

/** Returns an error code if the revision cannot be read, or 0. */
export function checkRevision(revision: number, point: ReadPoint): number {
	if (revision > point.revision) {
		return CODES.future_revision.code;
	}
	return revision > 0 && revision < point.compactRevision ? CODES.compacted.code : CODES.ok.code;
}

/** Validates the request independently of the store's contents. Returns an error code, or 0. */
export function checkRangeShape(operation: RangeOperation): number {
	if (operation.key.length === 0) {
		return CODES.empty_key.code;
	}
	const knownOrder = operation.sortOrder >= SORT_ORDER.none && operation.sortOrder <= SORT_ORDER.descend;
	const knownTarget = operation.sortTarget >= SORT_TARGET.key && operation.sortTarget <= SORT_TARGET.value;
	return knownOrder && knownTarget ? CODES.ok.code : CODES.invalid_sort_option.code;
}

/** The result is incomplete if `budget` is exceeded. */
export function rangeAt(
	view: ReadView,
	operation: RangeOperation,
	point: ReadPoint,
	latest: LatestTree,
	budget: ResultBudget,
): RangeResult | Refusal {
	const reader = beginRange(operation, point, latest);
	if (!(reader instanceof RangeReader)) {
		return reader;
	}
	const kvs = new ByteList();
	const take = (kv: KeyValueBytes): void => kvs.push(budget.count(arena.copy(kv)));
	for (let isDone = false; !isDone && !budget.isExceeded;) {
		isDone = reader.step(view, STEP_COST, take);
		budget.require(reader.heldBytes);
	}
	return { kind: 'range', revision: point.revision, kvs: budget.finish(kvs), more: reader.more, count: reader.count };
}

/** Returns a reader for the range, or an error if the range cannot be read. */
export function beginRange(
	operation: RangeOperation,
	point: ReadPoint,
	latest: LatestTree = LATEST,
	counts: KeyCounts | null = null,
): RangeReader | Refusal {
	const code = checkRangeShape(operation) || checkRevision(operation.revision, point);
	return code === CODES.ok.code
		? new RangeReader(operation, { revision: operation.revision > 0 ? operation.revision : point.revision, changes: 0 }, latest, counts)
		: refuse(code);
}

/** Returns the stored key-value of a live key at the current revision. */
export function readLatestKeyValue(view: ReadView, record: LatestRecord): KeyValueBytes {
	return readBodyAt(view, record.main, record.sub);
}
