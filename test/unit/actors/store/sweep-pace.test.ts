import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { isSweepPending } from '../../../../src/state/mvcc/compaction.ts';
import { readStoreState } from '../../../../src/state/mvcc/store-state.ts';
import { command, requestId, StoreHarness } from './store-harness.ts';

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

const PUT = command({ kind: COMMAND_KIND.put, body: pb.PutRequest.encode({ key: Buffer.from('k') }).finish() });
const INTERVAL_TICKS = 200;
const REVISIONS = 4_000;

/** Compacts the history of one interval. Returns the ticks that the sweep takes with unlimited CPU time, beside one write in each tick. */
function ticksToSweep({ physical = false, proposal = {}, hasWriter = true, change = (_store) => {} }) {
	const store = StoreHarness.bootstrapped();
	store.apply(new Array(REVISIONS).fill(PUT));
	for (let tick = 0; tick < INTERVAL_TICKS; tick++) {
		store.actor.tick();
	}
	store.apply([command({ kind: COMMAND_KIND.compact, body: pb.CompactionRequest.encode({ revision: REVISIONS, physical }).finish(), ...proposal })]);
	store.actor.endIteration();
	change(store);
	let ticks = 0;
	for (; isSweepPending(store.engine.read(readStoreState)) && ticks < REVISIONS; ticks++) {
		if (hasWriter) {
			store.apply([PUT]);
		}
		store.actor.tick();
		store.actor.endIteration();
		while (store.runStep()) {}
	}
	return ticks;
}

test('sweep: beside a writer, it is spread over half of the time since the previous compaction', () => {
	const ticks = ticksToSweep({});
	assert.ok(ticks > 0.45 * INTERVAL_TICKS && ticks <= 0.5 * INTERVAL_TICKS, `${ticks} ticks`);
});

test('sweep: it runs at full speed a second after the last write', () => {
	assert.equal(ticksToSweep({ hasWriter: false }), 10);
});

const URGENT = {
	'a physical compaction': { physical: true },
	'a physical compaction that another member proposed': { physical: true, proposal: { origin: { slot: 7, boot: 7, requestId: requestId(0, 1) } } },
	'a defragmentation': { change: ({ actor }) => actor.receive({ kind: 'query', topic: 'defragment', requestId: requestId(0, 9), about: 0 }) },
	'a store near its quota': { change: ({ quota }) => Object.assign(quota, { quotaBytes: 2 ** 20 }) },
};
for (const [name, options] of Object.entries(URGENT)) {
	test(`sweep: it is not spread for ${name}`, () => {
		assert.equal(ticksToSweep(options), 1);
	});
}

function fallBehind({ environment }) {
	environment.isWriteBackBehind = true;
}

test('sweep: without spare space, it does not wait for a disk that is behind', () => {
	const change = (store) => {
		fallBehind(store);
		store.quota.freeBytes = () => 0;
	};
	assert.equal(ticksToSweep({ change }), 1);
});

test('sweep: without writers, a physical compaction does not wait for a disk that is behind', () => {
	assert.equal(ticksToSweep({ physical: true, hasWriter: false, change: fallBehind }), 10);
});

test('sweep: while the disk is behind, it visits two records for each write, and no more', () => {
	const ticks = ticksToSweep({ change: fallBehind });
	assert.ok(Math.abs(ticks - REVISIONS / 2) < 50, `${ticks} ticks`);
});
