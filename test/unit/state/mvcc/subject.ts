/** The keyspace under test, on an in-memory engine by default. It runs one transaction per operation and converts results to the model's types. */

import type { Engine, ReadView, WriteView } from '../../../../src/base/engine.ts';
import { runToCompletion } from '../../../../src/base/jobs/steps.ts';
import { STORE_TREE_NAMES } from '../../../../src/base/store-trees.ts';
import { compactSlice, isSweepPending } from '../../../../src/state/mvcc/compaction.ts';
import type { ValueCompressor } from '../../../../src/state/mvcc/compression/value-compressor.ts';
import { executeCompact, executeDeleteRange, executePut, executeTxn } from '../../../../src/state/mvcc/execute.ts';
import { HashKv } from '../../../../src/state/mvcc/hash-kv.ts';
import type { HashKvOutcome } from '../../../../src/state/mvcc/hash-record.ts';
import { LatestTree } from '../../../../src/state/mvcc/latest-tree.ts';
import type { Operation, OperationResult, RangeOperation, RangeResult, Refusal } from '../../../../src/state/mvcc/operations.ts';
import { readRange } from '../../../../src/state/mvcc/range.ts';
import { readStoreState, type StoreState, writeStoreState } from '../../../../src/state/mvcc/store-state.ts';
import { decodeKeyValue } from '../../../../src/state/mvcc/stored-key-value.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';
import { type ModelKv, type ModelResult, textOf } from './model.ts';

export class Subject {
	readonly engine: Engine;
	readonly latest: LatestTree;
	compressor: ValueCompressor | undefined;
	hashesBase = true;

	constructor(keyLimit?: number, engine: Engine = new MemoryEngine(STORE_TREE_NAMES)) {
		this.engine = engine;
		this.latest = new LatestTree(keyLimit);
	}

	run(operation: Operation): ModelResult {
		return toModelResult(this.raw(operation));
	}

	raw(operation: Operation): OperationResult | Refusal {
		const { latest, compressor } = this;
		switch (operation.kind) {
			case 'put':
				return this.write((view, state) => executePut({ view, state, latest, compressor }, operation));
			case 'delete_range':
				return this.write((view, state) => runToCompletion(executeDeleteRange({ view, state, latest }, operation)));
			case 'txn':
				return this.write((view, state) => runToCompletion(executeTxn({ view, state, latest, compressor }, operation)));
			case 'range':
				return this.engine.read((view) => readRange(view, operation, latest));
			default:
				throw new Error(`not a standalone operation: ${operation.kind}`);
		}
	}

	/** Reads from a view that the test supplies. */
	readUntil(view: ReadView, operation: RangeOperation): RangeResult | Refusal {
		return readRange(view, operation, this.latest);
	}

	compact(revision: number): number {
		return this.write((_view, state) => executeCompact(state, { kind: 'compact', revision, physical: false }));
	}

	/** Sweeps one slice of `budget` records if a sweep is pending. Returns true if it is still pending. */
	sweep(budget: number, heldAt = Number.MAX_SAFE_INTEGER): boolean {
		return this.write((view, state) => {
			if (isSweepPending(state)) {
				compactSlice(view, state, { isSpent: () => true }, { heldAt, latest: this.latest, pageRecords: budget, hashesBase: this.hashesBase });
			}
			return isSweepPending(state);
		});
	}

	hash(revision: number, budget: number): HashKvOutcome {
		const hash = new HashKv(revision, this.latest);
		for (let page = 0; page < 10_000; page++) {
			const outcome = this.engine.read((view) => hash.step(view, budget));
			if (outcome.kind !== 'more') {
				return outcome;
			}
		}
		throw new Error('the hash does not terminate');
	}

	write<T>(work: (view: WriteView, state: StoreState) => T): T {
		return this.engine.write((view) => {
			const state = readStoreState(view);
			const result = work(view, state);
			writeStoreState(view, state);
			return result;
		});
	}

	state(): StoreState {
		return this.engine.read(readStoreState);
	}
}

function toModelKv(bytes: Uint8Array): ModelKv {
	const kv = decodeKeyValue(bytes);
	return { key: textOf(kv.key), create: kv.createRevision, mod: kv.modRevision, version: kv.version, value: textOf(kv.value) };
}

function toModelResult(result: OperationResult | Refusal): ModelResult {
	switch (result.kind) {
		case 'put':
			return { kind: 'put', revision: result.revision, prevKv: result.prevKv === null ? null : toModelKv(result.prevKv) };
		case 'delete_range':
			return { ...result, prevKvs: Array.from(result.prevKvs, toModelKv) };
		case 'range':
			return { ...result, kvs: Array.from(result.kvs, toModelKv) };
		case 'txn':
			return { ...result, results: result.results.map(toModelResult).map((each) => (each.kind === 'txn' ? { ...each, revision: 0 } : each)) };
		default:
			return result;
	}
}
