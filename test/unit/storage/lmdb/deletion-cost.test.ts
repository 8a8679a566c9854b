/** Compares the computed cost of a deletion, and the space that is kept for it, with the growth of a real LMDB file that has no reusable pages. */
import assert from 'node:assert/strict';
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { EMPTY_BYTES } from '../../../../src/base/bytes.ts';
import { runToCompletion } from '../../../../src/base/jobs/steps.ts';
import { STORE_TREE_NAMES, TREE } from '../../../../src/base/store-trees.ts';
import { type Deletion, DeletionCost } from '../../../../src/state/lease/deletion-cost.ts';
import { executeGrant, executeRevoke } from '../../../../src/state/lease/execute.ts';
import { beginCompaction, compactSlice, isSweepPending } from '../../../../src/state/mvcc/compaction.ts';
import { LATEST } from '../../../../src/state/mvcc/latest-tree.ts';
import { Mutation } from '../../../../src/state/mvcc/mutation.ts';
import { emptyStoreState, writeStoreState } from '../../../../src/state/mvcc/store-state.ts';
import { executeV2 } from '../../../../src/state/v2/execute.ts';
import { encodeV2Request, V2_OPERATION, type V2Request } from '../../../../src/state/v2/request-codec.ts';
import { openLmdbEngine } from '../../../../src/storage/lmdb/engine.ts';
import { LmdbFileView } from '../../../../src/storage/lmdb/file-view.ts';
import { storeSizesOf } from '../../../../src/storage/lmdb/store-sizes.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';

interface Shape {
	readonly keys: number;
	readonly keyBytes: number;
	readonly isScattered?: boolean;
	/** The keys are attached to this many leases in turn. */
	readonly leases?: number;
	readonly leaseStride?: number;
	/** The bytes that all keys have in common. */
	readonly sharedBytes?: number;
	/** If set, only groups of this many keys have those bytes in common. */
	readonly groupKeys?: number;
	readonly revokes?: boolean;
}

const ALL = { kind: 'delete_range', key: Buffer.from([0]), rangeEnd: Buffer.from([0]), prevKv: false } as const;
const REVOKE = { kind: 'lease_revoke', id: 1n } as const;

function measure({ keys, keyBytes, isScattered = false, leases = 0, leaseStride = 1, sharedBytes = 0, groupKeys = keys, revokes = false }: Shape) {
	const path = makeTempDirectory('deletion-cost');
	const engine = openLmdbEngine({ path, trees: STORE_TREE_NAMES, mapBytes: 2 ** 30, mode: 'checkpointed', pinAtOpening: true });
	const descriptor = openSync(join(path, 'data.mdb'), 'r');
	const shared = { state: emptyStoreState(), latest: LATEST, changes: [] };
	engine.write((view) => {
		for (let id = 1n; id <= leases; id++) {
			executeGrant({ ...shared, view }, { kind: 'lease_grant', id, ttl: 60 });
		}
		const mutation = new Mutation({ ...shared, view });
		for (let i = 0; i < keys; i++) {
			const position = isScattered ? (i * 7_919) % keys : i;
			const prefix = sharedBytes === 0 ? '' : String(Math.floor(position / groupKeys)).padEnd(sharedBytes, '.');
			const key = Buffer.from((prefix + String(position).padStart(8, '0')).padEnd(keyBytes, '.'));
			const lease = leases === 0 ? 0n : BigInt(1 + ((position * leaseStride) % leases));
			mutation.put({ kind: 'put', key, value: EMPTY_BYTES, lease, prevKv: false, ignoreValue: false, ignoreLease: false });
		}
		mutation.finish();
	});
	const deletion: Deletion = revokes ? REVOKE : ALL;
	const cost = engine.read((view) => new DeletionCost(view, deletion));
	while (!cost.isComplete) {
		engine.read((view) => cost.step(view, (tree, sorted) => new LmdbFileView(descriptor, path, STORE_TREE_NAMES).findPages(tree, sorted)));
	}
	const before = storeSizesOf(engine);
	engine.write((view) => runToCompletion(revokes ? executeRevoke({ ...shared, view }, REVOKE) : new Mutation({ ...shared, view }).deleteRange(ALL)));
	const grown = engine.sizes().fileBytes - before.fileBytes;
	closeSync(descriptor);
	engine.close();
	return { computed: cost.bytes / grown, kept: before.deletionBytesMax / grown };
}

const SHAPES: Readonly<Record<string, Shape>> = {
	'short keys in order': { keys: 10_000, keyBytes: 10 },
	'scattered keys': { keys: 10_000, keyBytes: 55, isScattered: true },
	'keys of 400 bytes': { keys: 2_000, keyBytes: 400 },
	'keys of 1,000 bytes': { keys: 1_000, keyBytes: 1_000, isScattered: true },
	'keys of 1,500 bytes': { keys: 1_000, keyBytes: 1_500 },
	'scattered keys of 1,500 bytes': { keys: 1_000, keyBytes: 1_500, isScattered: true },
	'keys of 3,000 bytes': { keys: 500, keyBytes: 3_000 },
	'keys that share 2,400 bytes': { keys: 300, keyBytes: 2_500, sharedBytes: 2_400 },
	'groups of keys that share 2,004 bytes': { keys: 1_280, keyBytes: 2_012, sharedBytes: 2_004, groupKeys: 128, leases: 1, revokes: true },
	'groups of keys whose tombstones take two pages': { keys: 300, keyBytes: 4_100, sharedBytes: 2_000, groupKeys: 10 },
	'pairs of keys that share 1,890 bytes': { keys: 600, keyBytes: 1_902, sharedBytes: 1_890, groupKeys: 2, isScattered: true },
	'keys with a lease each': { keys: 10_000, keyBytes: 55, leases: 10_000, isScattered: true },
	'keys whose leases are in another order': { keys: 10_000, keyBytes: 55, leases: 10_000, leaseStride: 6_007, isScattered: true },
	'the keys of the only lease': { keys: 10_000, keyBytes: 55, leases: 1, revokes: true },
	'the keys of one lease among ten': { keys: 20_000, keyBytes: 55, leases: 10, revokes: true },
};

for (const [name, shape] of Object.entries(SHAPES)) {
	test(`deletion cost: ${name}: the computed cost is within 5% of the real one, and the kept space covers it`, () => {
		const { computed, kept } = measure(shape);
		assert.ok(Math.abs(computed - 1) <= 0.05 && kept >= 0.99, `computed ${computed.toFixed(3)}, kept ${kept.toFixed(3)} times the real cost`);
	});
}

test('deletion cost: long keys without a common prefix get no more than twice the space that they need', () => {
	const { kept } = measure({ keys: 500, keyBytes: 3_000 });
	assert.ok(kept <= 2, `kept ${kept.toFixed(3)} times the real cost`);
});

test('deletion cost: a v2 directory needs almost no space', () => {
	const path = makeTempDirectory('deletion-cost');
	const engine = openLmdbEngine({ path, trees: STORE_TREE_NAMES, mapBytes: 2 ** 30, mode: 'checkpointed', pinAtOpening: true });
	const flags = { directory: false, recursive: true, quiet: true, refresh: false };
	const request = (operation: V2Request['operation'], key: string): Uint8Array =>
		encodeV2Request({
			...flags,
			operation,
			path: Buffer.from(key),
			value: Buffer.alloc(200),
			prevValue: EMPTY_BYTES,
			prevIndex: 0n,
			now: 1,
			expiration: 0,
		});
	engine.write((view) => {
		for (let i = 0; i < 10_000; i++) {
			executeV2(view, request(V2_OPERATION.set, `/all/${i % 50}/${(i * 7_919) % 10_000}`), { index: i, term: 1 });
		}
	});
	const before = { fileBytes: engine.sizes().fileBytes, treeBytes: engine.treeBytes(TREE.v2) };
	engine.write((view) => executeV2(view, request(V2_OPERATION.delete, '/all'), { index: 10_000, term: 1 }));
	const shares = [engine.treeBytes(TREE.v2), engine.sizes().fileBytes - before.fileBytes].map((bytes) => bytes / before.treeBytes);
	engine.close();
	assert.ok(Math.max(...shares) < 0.05, `the share of the tree that is left, and the growth of the file: ${shares}`);
});

test('deletion cost: no space is kept once all keys are deleted and compacted, even if their pages are partly empty', () => {
	const path = makeTempDirectory('deletion-cost');
	const engine = openLmdbEngine({ path, trees: STORE_TREE_NAMES, mapBytes: 2 ** 30, mode: 'checkpointed', pinAtOpening: true });
	const shared = { state: emptyStoreState(), latest: LATEST, changes: [] };
	engine.write((view) => {
		const puts = new Mutation({ ...shared, view });
		for (let i = 0; i < 1_000; i++) {
			const key = Buffer.from(String((i * 7_919) % 1_000).padEnd(400, '.'));
			puts.put({ kind: 'put', key, value: EMPTY_BYTES, lease: 0n, prevKv: false, ignoreValue: false, ignoreLease: false });
		}
		puts.finish();
		const deletion = new Mutation({ ...shared, view });
		runToCompletion(deletion.deleteRange(ALL));
		deletion.finish();
		beginCompaction(shared.state, shared.state.revision);
		while (isSweepPending(shared.state)) {
			compactSlice(view, shared.state, { isSpent: () => false });
		}
		writeStoreState(view, shared.state);
	});
	const { deletionBytesMax } = storeSizesOf(engine);
	engine.close();
	assert.equal(deletionBytesMax, 0);
});
