/** The get of one key with its value, which most reads are: two look-ups, or one if the value is large and in memory. All other ranges are range.ts. */
import type { ReadView } from '../base/engine.ts';
import { CODES } from '../base/error-codes.ts';
import type { LatestRecord } from './latest-record.ts';
import { LATEST } from './latest-tree.ts';
import { type KeyValueBytes, type RangeOperation, type Refusal, refuse } from './operations.ts';
import { checkRangeShape, checkRevision } from './range.ts';
import { hasFilter, readBodyAt } from './range-reading.ts';
import { readStoreState } from './store-state.ts';
import { decodeKeyValue, type KeyValue } from './stored-key-value.ts';
import { CACHED_VALUE_BYTES_MIN, type HeldValue, type ValueCache } from './value-cache.ts';
import { findVisible } from './visible.ts';

/** revision: of the store when it was read, not the one asked for. */
export type KeyResult =
	| { readonly kind: 'missing'; readonly revision: number }
	/** Nobody else has the bytes. */
	| { readonly kind: 'read'; readonly revision: number; readonly kv: KeyValueBytes }
	/** The value is held for the caller. */
	| { readonly kind: 'large'; readonly revision: number; readonly kv: KeyValue; readonly held: HeldValue };

/** A limit or an order changes nothing of one key. */
export function isKeyRead(operation: RangeOperation): boolean {
	return operation.rangeEnd.length === 0 && !operation.keysOnly && !operation.countOnly && !hasFilter(operation);
}

export function readKey(view: ReadView, operation: RangeOperation, values: ValueCache): KeyResult | Refusal {
	const state = readStoreState(view);
	const code = checkRangeShape(operation) || checkRevision(operation.revision, state);
	if (code !== CODES.ok.code) {
		return refuse(code);
	}
	const { revision } = state;
	const record = LATEST.get(view, operation.key);
	const visible = record === null ? null : findVisible(view, record, operation.revision > 0 ? operation.revision : revision);
	if (record === null || visible === null) {
		return { kind: 'missing', revision };
	}
	if (visible.main === record.main && record.valueBytes >= CACHED_VALUE_BYTES_MIN) {
		return readLarge(view, { key: operation.key, record, revision }, values);
	}
	return { kind: 'read', revision, kv: readBodyAt(view, visible.main, visible.sub) };
}

interface Newest {
	readonly key: Uint8Array;
	readonly record: LatestRecord;
	readonly revision: number;
}

function readLarge(view: ReadView, { key, record, revision }: Newest, values: ValueCache): KeyResult {
	const { create, main, sub, version, lease } = record;
	const held = values.find(key, record) ?? values.offer(key, record, decodeKeyValue(readBodyAt(view, main, sub)).value);
	return { kind: 'large', revision, kv: { key, createRevision: create, modRevision: main, version, value: held.bytes, lease }, held };
}
