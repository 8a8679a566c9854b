/** Imports another store's history, oldest record first, as if this store had executed the commands itself. Leases must be imported first. */
import { assert } from '../../base/assert.ts';
import { copyBytes } from '../../base/bytes.ts';
import type { WriteView } from '../../base/engine.ts';
import { beginCompaction, isSweepPending } from './compaction.ts';
import { SweepHash } from './compaction-hash.ts';
import type { ValueCompressor } from './compression/value-compressor.ts';
import { LATEST } from './latest-tree.ts';
import { LEASES } from './lease-tree.ts';
import { appendRecord, moveToLease, type NewRecord } from './record-append.ts';
import { emptyStoreState, type StoreState, writeStoreState } from './store-state.ts';

export interface ImportedCompaction {
	/** Revisions of the last finished compaction and of the last scheduled one, or -1 if there was none. */
	readonly finished: number;
	readonly scheduled: number;
}

/** Returns the initial state for an import: the source's compaction revisions are set, but there are no records yet. */
export function stateBeforeImport({ finished, scheduled }: ImportedCompaction): StoreState {
	const state: StoreState = {
		...emptyStoreState(),
		revision: Math.max(1, finished, scheduled),
		compactRevision: finished,
		sweptRevision: finished,
		sweepMain: Math.max(0, finished),
	};
	if (scheduled > finished) {
		beginCompaction(state, scheduled);
	}
	return state;
}

/** Records must be imported in revision order. */
export function importRecord(view: WriteView, state: StoreState, record: NewRecord, compressor: ValueCompressor | null = null): void {
	const { main, tombstone, kv } = record;
	assert(main > 0 && (tombstone || kv.modRevision === main), () => `record at revision ${main} has mod revision ${kv.modRevision}`);
	const before = LATEST.get(view, kv.key);
	const compression = compressor === null ? null : { compressor, totals: state };
	appendRecord({ view, latest: LATEST, state, compression }, before, record);
	// As in etcd, a key may refer to a lease that no longer exists. The key keeps the lease ID but is not attached to any lease.
	const attached = (lease: bigint): bigint => (lease !== 0n && LEASES.has(view, lease) ? lease : 0n);
	moveToLease(view, copyBytes(kv.key), attached(before?.lease ?? 0n), attached(kv.lease));
	state.revision = Math.max(state.revision, main);
}

/** Saves the state after the last record. */
export function finishImport(view: WriteView, state: StoreState): void {
	if (isSweepPending(state)) {
		SweepHash.omit(view, state);
	}
	writeStoreState(view, state);
}
