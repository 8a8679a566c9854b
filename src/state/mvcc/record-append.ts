/** Writes a new version of a key to the `history` tree, links it to older versions, and updates the `latest` tree. Also moves keys between leases. */
import type { WriteView } from '../../base/engine.ts';
import { missingRecord } from '../../base/store-record.ts';
import { type Compression, getHeader, type HistoryHeader, putHistory, revisionKey } from './history.ts';
import { DEPTH_MAX, jumpsNowhere, nextJumpsFar } from './jump-pointers.ts';
import type { LatestRecord } from './latest-record.ts';
import type { LatestTree } from './latest-tree.ts';
import { LEASES } from './lease-tree.ts';
import type { StoreState } from './store-state.ts';
import type { KeyValue } from './stored-key-value.ts';

export interface NewRecord {
	readonly main: number;
	readonly sub: number;
	readonly tombstone: boolean;
	/** In a tombstone, only the key is set. */
	readonly kv: KeyValue;
}

export interface AppendContext {
	readonly view: WriteView;
	readonly latest: LatestTree;
	readonly state: Readonly<Pick<StoreState, 'compactRevision' | 'sweptRevision'>>;
	/** Null if values are stored as they are. */
	readonly compression: Compression | null;
}

interface ChainPosition {
	readonly depth: number;
	readonly jumpMain: number;
	readonly jumpSub: number;
}

/** `before` is the key's current record in `latest`. */
export function appendRecord(context: AppendContext, before: LatestRecord | null, change: NewRecord): void {
	const record = recordAfter(context, before, change);
	putHistory(context.view, change.main, change.sub, record, change.kv, context.compression);
	context.latest.put(context.view, change.kv.key, record);
}

function recordAfter(context: AppendContext, before: LatestRecord | null, { main, sub, tombstone, kv }: NewRecord): LatestRecord & HistoryHeader {
	// A tombstone inherits the depth and jump pointer of its predecessor (jump-pointers.ts).
	const position: ChainPosition = tombstone && before !== null ? before : positionAfter(context, before);
	return {
		tombstone,
		depth: position.depth,
		create: kv.createRevision,
		main,
		sub,
		version: kv.version,
		jumpMain: position.jumpMain,
		jumpSub: position.jumpSub,
		lease: kv.lease,
		valueBytes: kv.value.length,
		previousIsTombstone: before?.tombstone ?? false,
		previousMain: before?.main ?? 0,
		previousSub: before?.sub ?? 0,
	};
}

/** Moves a key from one lease to another. A lease ID of 0 means no lease. */
export function moveToLease(view: WriteView, key: Uint8Array, from: bigint, to: bigint): void {
	if (from === to) {
		return;
	}
	if (from !== 0n) {
		LEASES.detach(view, from, key);
	}
	if (to !== 0n) {
		LEASES.attach(view, to, key);
	}
}

function positionAfter({ view, state }: AppendContext, before: LatestRecord | null): ChainPosition {
	if (before === null || before.depth >= DEPTH_MAX) {
		return { depth: 1, jumpMain: 0, jumpSub: 0 };
	}
	const depth = before.depth + 1;
	if (!nextJumpsFar(before.depth)) {
		return { depth, jumpMain: before.main, jumpSub: before.sub };
	}
	// Omit the jump pointer if it must be read from a record that the sweep has passed. No search needs its target, which is even older.
	// The compaction revision is not the boundary, because a read that has pinned its revision searches below it.
	if (before.jumpMain <= Math.max(0, state.sweptRevision) || jumpsNowhere(depth)) {
		return { depth, jumpMain: 0, jumpSub: 0 };
	}
	const header = getHeader(view, before.jumpMain, before.jumpSub);
	if (header === null && before.jumpMain > state.compactRevision) {
		throw missingRecord('history', revisionKey(before.jumpMain, before.jumpSub), 'it is not compacted and a newer version of the key points to it');
	}
	return { depth, jumpMain: header?.jumpMain ?? 0, jumpSub: header?.jumpSub ?? 0 };
}
