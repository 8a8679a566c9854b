import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { isSweepPending } from '../../../../src/state/mvcc/compaction.ts';
import { readStoreState } from '../../../../src/state/mvcc/store-state.ts';
import { command, StoreHarness } from './store-harness.ts';

const BATCH = 1_000;
const BATCHES = 8;

test('sweep: with one slice after each large batch of writes, it ends before half of the compacted history has been written again', () => {
	const store = StoreHarness.bootstrapped();
	const put = command({ kind: COMMAND_KIND.put, body: pb.PutRequest.encode({ key: Buffer.from('k') }).finish() });
	const write = (): void => {
		store.apply(Array.from({ length: BATCH }, () => put));
		store.actor.endIteration();
	};
	for (let i = 0; i < BATCHES; i++) {
		write();
	}
	store.applyCompaction(BATCH * BATCHES - 10);
	for (let i = 0; i < BATCHES / 2; i++) {
		write();
		store.runStep();
	}
	assert.equal(isSweepPending(store.engine.read(readStoreState)), false);
});
