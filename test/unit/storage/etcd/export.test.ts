/** In-process round trips: exports a store as an etcd database and imports it into another store. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { after, test } from 'node:test';
import type { Engine } from '../../../../src/base/engine.ts';
import { runToCompletion } from '../../../../src/base/jobs/steps.ts';
import { STORE_TREE_NAMES } from '../../../../src/base/store-trees.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import { hashOf, verifyBackupFile } from '../../../../src/services/backups/work/verify.ts';
import { raiseAlarm } from '../../../../src/state/alarms/table.ts';
import { executeGrant, executeRevoke } from '../../../../src/state/lease/execute.ts';
import { membershipOf } from '../../../../src/state/members/table.ts';
import { beginCompaction, isSweepPending } from '../../../../src/state/mvcc/compaction.ts';
import { executeDeleteRange, executePut } from '../../../../src/state/mvcc/execute.ts';
import { HashKv } from '../../../../src/state/mvcc/hash-kv.ts';
import { LATEST } from '../../../../src/state/mvcc/latest-tree.ts';
import { LEASES, type LeaseRecord } from '../../../../src/state/mvcc/lease-tree.ts';
import { readStoreState, type StoreState } from '../../../../src/state/mvcc/store-state.ts';
import { readEtcdAuth } from '../../../../src/storage/etcd/auth.ts';
import { encodeRevision } from '../../../../src/storage/etcd/bbolt/etcd-schema.ts';
import { exportSnapshot } from '../../../../src/storage/etcd/export.ts';
import { importSnapshot, inspectSnapshot } from '../../../../src/storage/etcd/import.ts';
import { openDaemonStore } from '../../../../src/storage/store/daemon-store.ts';
import { makeTempDirectory, removeTempDirectory } from '../../../support/cleanup.ts';
import fc from '../../../support/fast-check.ts';
import { openBbolt, type Pair, readBbolt, writeBbolt } from '../../../support/from-etcd/bbolt-memory.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';
import { Subject } from '../../state/mvcc/subject.ts';

/** Few runs, because each import creates and fsyncs a data directory. */
const IMPORTS = 12;
const RUNS = 60;
const encoder = new TextEncoder();
const directory = makeTempDirectory('export');
const FOUNDING = {
	clusterId: 'c',
	members: [{ slot: 1 as never, id: 'a1', name: '', peerUrls: ['http://127.0.0.1:2380'], clientUrls: [], learner: false }],
};
let files = 0;

after(() => removeTempDirectory(directory));

type Step =
	| { readonly kind: 'put'; readonly key: number; readonly lease: number; readonly size: number }
	| { readonly kind: 'delete'; readonly key: number }
	| { readonly kind: 'grant' | 'revoke'; readonly lease: number }
	| { readonly kind: 'compact'; readonly share: number };

const STEP: fc.Arbitrary<Step> = fc.oneof(
	{
		weight: 8,
		arbitrary: fc.record({ kind: fc.constant('put' as const), key: fc.nat(9), lease: fc.nat(3), size: fc.constantFrom(0, 5, 700, 9_000) }),
	},
	{ weight: 3, arbitrary: fc.record({ kind: fc.constant('delete' as const), key: fc.nat(9) }) },
	{ weight: 2, arbitrary: fc.record({ kind: fc.constantFrom('grant' as const, 'revoke' as const), lease: fc.integer({ min: 1, max: 3 }) }) },
	{ weight: 1, arbitrary: fc.record({ kind: fc.constant('compact' as const), share: fc.double({ min: 0, max: 1, noNaN: true }) }) },
);

class Store {
	readonly subject = new Subject();

	get engine(): Engine {
		return this.subject.engine;
	}

	do(step: Step): void {
		this.subject.write((view, state) => {
			const context = { view, state, latest: LATEST, changes: [] };
			switch (step.kind) {
				case 'put': {
					const operation = {
						kind: 'put' as const,
						key: keyOf(step.key),
						value: new Uint8Array(step.size).fill(step.key),
						lease: BigInt(step.lease),
					};
					return executePut(context, { ...operation, prevKv: false, ignoreValue: false, ignoreLease: false });
				}
				case 'delete':
					return runToCompletion(
						executeDeleteRange(context, { kind: 'delete_range', key: keyOf(step.key), rangeEnd: new Uint8Array(0), prevKv: false }),
					);
				case 'grant':
					return executeGrant(context, { kind: 'lease_grant', id: BigInt(step.lease), ttl: 10 * step.lease });
				case 'revoke':
					return runToCompletion(executeRevoke(context, { kind: 'lease_revoke', id: BigInt(step.lease) }));
				case 'compact':
					return compactTo(state, Math.round(state.revision * step.share));
			}
		});
	}
}

/** One of the keys exceeds the engine's key size limit. */
function keyOf(number: number): Uint8Array {
	return encoder.encode(number === 9 ? `9${'k'.repeat(2_500)}` : `${number}`);
}

function compactTo(state: StoreState, revision: number): void {
	if (revision > state.compactRevision && revision > 0) {
		beginCompaction(state, revision);
	}
}

function exported(engine: Engine): Buffer {
	files++;
	const file = path.join(directory, `${files}.db`);
	assert.ok(engine.read((view) => exportSnapshot(view, { path: file, isWanted: () => true })));
	const bytes = fs.readFileSync(file);
	fs.rmSync(file);
	return bytes;
}

function imported<T>(bytes: Uint8Array, inspect: (engine: Engine) => T, bumpRevision = 0): T {
	const dataDirectory = fs.mkdtempSync(path.join(directory, 'in-'));
	const reader = openBbolt(bytes);
	runToCompletion(importSnapshot(reader, { dataDirectory, founding: FOUNDING, auth: readEtcdAuth(reader), bumpRevision }, () => {}));
	const environment = openDaemonStore(dataDirectory, false, { executor: { run: (work) => work() }, now: () => 0, logger: SILENT });
	try {
		return inspect(environment.engine);
	} finally {
		environment.close();
		fs.rmSync(dataDirectory, { recursive: true });
	}
}

function hashAt(engine: Engine, revision: number): string {
	const hash = new HashKv(revision);
	for (;;) {
		const outcome = engine.read((view) => hash.step(view, 1_000));
		if (outcome.kind !== 'more') {
			return JSON.stringify(outcome);
		}
	}
}

/** Everything that a client can observe: HashKV at every readable revision, and the leases with their keys. */
function visible(engine: Engine): unknown {
	const state = engine.read(readStoreState);
	const hashes: string[] = [];
	for (let revision = Math.max(1, state.compactRevision); revision <= state.revision; revision++) {
		hashes.push(hashAt(engine, revision));
	}
	return engine.read((view) => {
		const leases: [LeaseRecord, string[]][] = [];
		LEASES.scan(view, null, (lease) => {
			leases.push([lease, LEASES.keysOf(view, lease.id).map((key) => Buffer.from(key).toString())]);
			return true;
		});
		return { revision: state.revision, compactRevision: state.compactRevision, hashes, leases };
	});
}

test('export: a round trip preserves every revision, and every lease with its keys', async () => {
	await fc.assert(
		fc.property(fc.array(STEP, { maxLength: 120 }), (steps) => {
			const store = new Store();
			for (const step of steps) {
				store.do(step);
			}
			const bytes = exported(store.engine);
			const found = imported(bytes, visible);
			assert.deepEqual(found, visible(store.engine));
		}),
		{ numRuns: IMPORTS },
	);
});

test('export: the file is the same before and after the compaction sweep', async () => {
	await fc.assert(
		fc.property(fc.array(STEP, { maxLength: 120 }), (steps) => {
			const store = new Store();
			for (const step of steps) {
				store.do(step);
			}
			const before = exported(store.engine);
			while (store.subject.sweep(7)) {
				assert.ok(store.engine.read((view) => isSweepPending(readStoreState(view))));
			}
			assert.deepEqual(keysOf(before), keysOf(exported(store.engine)));
		}),
		{ numRuns: RUNS },
	);
});

function keysOf(file: Buffer): readonly string[] {
	const [, pairs = []] = readBbolt(file).find(([name]) => name === 'key') ?? [];
	return pairs.map(([key, value]) => `${Buffer.from(key).toString('hex')} ${Buffer.from(value).toString('hex')}`);
}

test("export: an empty store becomes a database with all of etcd's buckets and no keys", () => {
	const reader = openBbolt(exported(new MemoryEngine(STORE_TREE_NAMES)));
	assert.deepEqual(reader.bucketNames, ['alarm', 'auth', 'authRoles', 'authUsers', 'cluster', 'key', 'lease', 'members', 'members_removed', 'meta']);
	assert.deepEqual([...reader.entries('key')], []);
	assert.equal(
		imported(exported(new MemoryEngine(STORE_TREE_NAMES)), (engine) => engine.read(readStoreState).revision),
		1,
	);
});

test("export: an alarm is stored as a key that holds etcd's AlarmMember", () => {
	const store = new Store();
	store.engine.write((view) => raiseAlarm(view, { kind: 1, memberId: 300n }));
	const [, pairs = []] = readBbolt(exported(store.engine))[0] ?? [];
	assert.deepEqual(
		pairs.map(([key, value]) => [Buffer.from(key).toString('hex'), value.length]),
		[['08ac021001', 0]],
	);
});

test('export: a canceled export stops and leaves no file', () => {
	const store = new Store();
	for (let i = 0; i < 3_000; i++) {
		store.do({ kind: 'put', key: i % 9, lease: 0, size: 5 });
	}
	const file = path.join(directory, 'unwanted.db');
	assert.equal(
		store.engine.read((view) => exportSnapshot(view, { path: file, isWanted: () => false })),
		null,
	);
	assert.equal(fs.existsSync(file), false);
});

test('export: an export that is canceled halfway leaves no file', () => {
	const store = new Store();
	for (let i = 0; i < 3_000; i++) {
		store.do({ kind: 'put', key: i % 9, lease: 0, size: 700 });
	}
	const file = path.join(directory, 'half.db');
	const progress: number[] = [];
	const target = { path: file, isWanted: () => progress.length < 2, wrote: (written: number) => progress.push(written) };
	assert.equal(
		store.engine.read((view) => exportSnapshot(view, target)),
		null,
	);
	assert.deepEqual([progress.length > 1, fs.existsSync(file)], [true, false]);
});

test('export: bytes reported as written are readable and never change', () => {
	const store = new Store();
	for (let i = 0; i < 2_000; i++) {
		store.do({ kind: 'put', key: i % 9, lease: 0, size: i % 100 === 0 ? 9_000 : 700 });
	}
	const file = path.join(directory, 'growing.db');
	const seen: Buffer[] = [];
	const sizes = new Set<number>();
	const wrote = (written: number, size: number): void => {
		seen.push(fs.readFileSync(file).subarray(0, written));
		sizes.add(size);
	};
	const digest = store.engine.read((view) => exportSnapshot(view, { path: file, isWanted: () => true, wrote }));
	const whole = fs.readFileSync(file);
	assert.equal(digest, createHash('sha256').update(whole).digest('hex'));
	fs.rmSync(file);
	assert.ok(seen.length > 2 && seen.every((part) => part.equals(whole.subarray(0, part.length))));
	assert.deepEqual([[...sizes], seen.at(-1)?.length], [[whole.length], whole.length]);
});

test('import: the store and log start at entry 1 of term 1, with the founding members', () => {
	const store = new Store();
	store.do({ kind: 'put', key: 1, lease: 0, size: 5 });
	imported(exported(store.engine), (engine) => {
		const { appliedIndex, appliedTerm } = engine.read(readStoreState);
		const { index, voters } = engine.read(membershipOf);
		assert.deepEqual([appliedIndex, appliedTerm, index, voters], [1, 1, 1, [1]]);
	});
});

test('import: a compaction that etcd left unfinished is resumed', () => {
	const store = new Store();
	for (let i = 0; i < 20; i++) {
		store.do({ kind: 'put', key: i % 3, lease: 0, size: 5 });
	}
	const file = exported(store.engine);
	const buckets = readBbolt(file).map(([name, pairs]) => (name === 'meta' ? ([name, withScheduled(pairs)] as const) : ([name, pairs] as const)));
	const bytes = writeBbolt(buckets);
	imported(bytes, (engine) => {
		const state = engine.read(readStoreState);
		assert.deepEqual([state.compactRevision, isSweepPending(state)], [12, true]);
		store.subject.write((_view, own) => beginCompaction(own, 12));
		assert.equal(hashAt(engine, 0), hashAt(store.engine, 0));
	});
});

function withScheduled(pairs: readonly Pair[]): readonly Pair[] {
	const scheduled: Pair = [encoder.encode('scheduledCompactRev'), encodeRevision({ main: 12, sub: 0, tombstone: false })];
	return [...pairs, scheduled].sort(([a], [b]) => Buffer.compare(a, b));
}

/** Mimics `etcdutl snapshot restore --bump-revision --mark-compacted`, which appends an empty record. */
function bumped(file: Uint8Array): Uint8Array {
	const empty: Pair = [encodeRevision({ main: 12, sub: 0, tombstone: false }), new Uint8Array(0)];
	return writeBbolt(
		readBbolt(file).map(([name, pairs]) => [name, name === 'key' ? [...pairs, empty] : name === 'meta' ? withScheduled(pairs) : pairs]),
	);
}

test('import: a bumped revision is preserved, and its empty record is not imported as a key', () => {
	const store = new Store();
	store.do({ kind: 'put', key: 1, lease: 0, size: 5 });
	const file = bumped(exported(store.engine));
	const { revision, records } = runToCompletion(inspectSnapshot(openBbolt(file), () => {}));
	assert.deepEqual({ revision, records }, { revision: 12, records: 1 });
	const state = imported(file, (engine) => engine.read(readStoreState));
	assert.deepEqual([state.revision, state.compactRevision], [12, 12]);
});

test('import: bumping the revision compacts all earlier history', () => {
	const store = new Store();
	store.do({ kind: 'put', key: 1, lease: 0, size: 5 });
	const state = imported(exported(store.engine), (engine) => engine.read(readStoreState), 1_000);
	assert.deepEqual([state.revision, state.compactRevision], [1_002, 1_002]);
});

test('export: a backup that is made after a bump and before the next write passes verification', () => {
	const store = new Store();
	store.do({ kind: 'put', key: 1, lease: 0, size: 5 });
	const [bytes, expected] = imported(exported(store.engine), (engine) => [exported(engine), engine.read(hashOf)] as const, 1_000);
	const file = path.join(directory, 'bumped.db');
	fs.writeFileSync(file, Buffer.concat([bytes, createHash('sha256').update(bytes).digest()]));
	assert.equal(expected.revision, 1_002);
	assert.equal(verifyBackupFile(file, { expected, restoreTo: null, pause: () => {} }).records, 1);
});

test('export: the file has no storage version, which would make etcd 3.4.31+ panic', () => {
	const [, pairs = []] = readBbolt(exported(new MemoryEngine(STORE_TREE_NAMES))).find(([name]) => name === 'meta') ?? [];
	assert.deepEqual(
		pairs.map(([key]) => Buffer.from(key).toString()),
		['confState', 'consistent_index', 'term'],
	);
});

test('import: the status has the same counts as etcdctl snapshot status', () => {
	const store = new Store();
	store.do({ kind: 'put', key: 1, lease: 0, size: 5 });
	store.do({ kind: 'grant', lease: 2 });
	const status = runToCompletion(inspectSnapshot(openBbolt(exported(store.engine)), () => {}));
	assert.deepEqual({ ...status, hash: 0 }, { hash: 0, revision: 2, totalKeys: 5, records: 1, leases: 1, auth: null });
});
