import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { LongReads } from '../../../../src/server/fairness/long-reads.ts';
import { whenDeletionFits } from '../../../../src/server/grpc/deletion-check.ts';
import { AuthTableCache } from '../../../../src/state/auth/auth-table.ts';
import { ANONYMOUS } from '../../../../src/state/auth/identity.ts';
import { MemoryWorker } from './memory-worker.ts';

/** 5,000 keys count as about 260 kB, and as 790 kB with their values. */
const worker = new MemoryWorker();
for (let i = 1_000; i < 6_000; i++) {
	const put = pb.PutRequest.encode({ key: Buffer.from(`k${i}`), value: Buffer.alloc(100) }).finish();
	await new Promise((done) => worker.propose(COMMAND_KIND.put, put, done));
}

function deletion(prefix: string, prevKv = false) {
	return { kind: 'delete_range', key: Buffer.from(prefix), rangeEnd: Buffer.from(`${prefix}~`), prevKv };
}

/** Returns the outcomes, and the number of time slices that the check took. */
function check(operation, resultBytesMax: number, isCanceled = false) {
	const works: (() => void)[] = [];
	const outcomes: string[] = [];
	const longReads = new LongReads((_milliseconds, work) => void works.push(work), { all: 1, ofConnection: 1, ofAddress: 1 });
	const call = { connection: {}, remoteAddress: '', isOver: false, fail: (_status, message) => outcomes.push(message.slice(0, 37)) };
	const context = { worker, longReads, options: { resultBytesMax }, tables: new AuthTableCache() };
	whenDeletionFits(context, { operation, call, identity: ANONYMOUS }, () => outcomes.push('proposed'));
	call.isOver = isCanceled;
	let slices = 0;
	for (; works.length > 0; slices++) {
		works.shift()?.();
	}
	return { outcomes, slices };
}

const REFUSED = ['etcdserver: the deletion does not fit'];

test('grpc: deletion check: a small deletion is proposed at once', () => {
	assert.deepEqual(check(deletion('k1', true), 500_000), { outcomes: ['proposed'], slices: 0 });
});

test('grpc: deletion check: a large deletion that fits is counted in time slices, and proposed once', () => {
	assert.deepEqual(check(deletion('k'), 500_000), { outcomes: ['proposed'], slices: 2 });
});

test('grpc: deletion check: too many keys are refused', () => {
	assert.deepEqual(check(deletion('k'), 250_000).outcomes, REFUSED);
});

test('grpc: deletion check: with prev_kv, the values count too', () => {
	assert.deepEqual(check(deletion('k', true), 500_000).outcomes, REFUSED);
});

test('grpc: deletion check: the deletions of a transaction count together', () => {
	const nested = { kind: 'txn', compares: [], success: [], failure: [deletion('k2')] };
	assert.deepEqual(check({ kind: 'txn', compares: [], success: [deletion('k1'), nested], failure: [] }, 100_000).outcomes, REFUSED);
});

test('grpc: deletion check: a deletion that is canceled meanwhile is not proposed', () => {
	assert.deepEqual(check(deletion('k'), 500_000, true).outcomes, []);
});
