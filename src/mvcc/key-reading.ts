/** The get of one key with its value, which most reads are: two look-ups. All other ranges are range.ts. */
import type { ReadView } from '../base/engine.ts';
import { CODES } from '../base/error-codes.ts';
import { LATEST } from './latest-tree.ts';
import { type KeyValueBytes, type RangeOperation, type Refusal, refuse } from './operations.ts';
import { checkRangeShape, checkRevision } from './range.ts';
import { hasFilter, readBodyAt } from './range-reading.ts';
import { readStoreState } from './store-state.ts';
import { findVisible } from './visible.ts';

/** revision: of the store when it was read, not the one asked for. */
export type KeyResult =
	| { readonly kind: 'missing'; readonly revision: number }
	| { readonly kind: 'read'; readonly revision: number; readonly kv: KeyValueBytes };

/** A limit or an order changes nothing of one key. */
export function isKeyRead(operation: RangeOperation): boolean {
	return operation.rangeEnd.length === 0 && !operation.keysOnly && !operation.countOnly && !hasFilter(operation);
}

export function readKey(view: ReadView, operation: RangeOperation): KeyResult | Refusal {
	const state = readStoreState(view);
	const code = checkRangeShape(operation) || checkRevision(operation.revision, state);
	if (code !== CODES.ok.code) {
		return refuse(code);
	}
	const { revision } = state;
	const record = LATEST.get(view, operation.key);
	const visible = record === null ? null : findVisible(view, record, operation.revision > 0 ? operation.revision : revision);
	if (visible === null) {
		return { kind: 'missing', revision };
	}
	return { kind: 'read', revision, kv: readBodyAt(view, visible.main, visible.sub) };
}
