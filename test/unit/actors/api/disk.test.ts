import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WorkerDisk } from '../../../../src/actors/api/disk.ts';
import { StallDetector } from '../../../../src/actors/raft/stall-detector.ts';
import { type Slot, toIndex } from '../../../../src/base/brand.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { bootstrap } from '../../../../src/state/members/table.ts';
import { API_DEFAULTS } from '../../../support/fakes/actor-defaults.ts';
import { ApiHarness, REQUEST_TICKS, SELF } from './api-harness.ts';

const MIB = 2 ** 20;
const OTHER = 1 as Slot;
const DISK = { measureTicks: 1, stalledMilliseconds: 3_000 };

test('api: disk: the disk is short below 2 MiB of free space, and stays short until 16 MiB are free', () => {
	const freeMebibytes = [3, 1, 3, 15, 16, 3];
	const disk = new WorkerDisk(DISK, {
		freeBytes: () => (freeMebibytes.shift() ?? 0) * MIB,
		storeWaitMilliseconds: () => 0,
		reportStoreOverdue: () => {},
	});
	const states = [...freeMebibytes].map(() => {
		disk.tick();
		return disk.isShort;
	});
	assert.deepEqual(states, [false, true, true, true, false, false]);
});

test('api: disk: while storage is stalled, a proposed write times out and later requests are rejected without being proposed', () => {
	const harness = new ApiHarness({ disk: DISK });
	const codes: number[] = [];
	const put = (): void => harness.actor.worker.propose(COMMAND_KIND.put, new Uint8Array(1), (code) => codes.push(code));
	harness.leader(SELF);
	harness.ticks(10);
	put();
	harness.actor.receive({ kind: 'storage_stall', milliseconds: 3_000 });
	put();
	harness.actor.worker.awaitLinearizable((code) => codes.push(code));
	harness.ticks(REQUEST_TICKS + 1);
	assert.deepEqual(codes, [CODES.storage_stalled.code, CODES.storage_stalled.code, CODES.timeout.code]);
	assert.equal(harness.take('propose').length, 1);
});

/** Returns a worker whose read is waiting for the store. */
function waitingForStore(workerId = 0): ApiHarness {
	const harness = new ApiHarness({ disk: DISK, workerId });
	harness.settled(1, [], 1, 0);
	harness.actor.worker.awaitApplied(() => {});
	harness.actor.endIteration();
	return harness;
}

test('api: disk: a store that does not respond to the read of one worker counts as stalled on all workers at once, until it responds', () => {
	const reading = waitingForStore(1);
	const workers = [new ApiHarness({ disk: DISK }), reading];
	const detector = new StallDetector(API_DEFAULTS.tickMilliseconds, null);
	const relay = (): boolean[] => {
		for (const milliseconds of reading.take('store_overdue').map((message) => detector.storeOverdue(message))) {
			for (const { actor } of workers) {
				actor.receive({ kind: 'storage_stall', milliseconds: milliseconds ?? assert.fail('the report changed nothing') });
			}
		}
		return workers.map(({ actor }) => actor.worker.disk.isStalled);
	};
	reading.ticks(49);
	assert.deepEqual(relay(), [false, false]);
	reading.ticks(1);
	assert.equal(reading.actor.worker.disk.isStalled, false);
	assert.deepEqual(relay(), [true, true]);
	reading.storeReady();
	assert.deepEqual(relay(), [false, false]);
});

test('api: disk: if the raft actor is blocked too, a store that does not respond to a read counts as stalled until it does', () => {
	const harness = waitingForStore();
	const states = [54, 1].map((ticks) => {
		harness.ticks(ticks);
		return harness.actor.worker.disk.isStalled;
	});
	harness.storeReady();
	assert.deepEqual([...states, harness.actor.worker.disk.isStalled], [false, true, false]);
});

test('api: disk: a renewal that waits for the local store is resent to the next leader', () => {
	const harness = new ApiHarness();
	const members = [OTHER, SELF].map((slot) => ({ slot, id: `a${slot}`, name: '', peerUrls: [`http://m${slot}:1`], clientUrls: [], learner: false }));
	harness.engines.get(1)?.write((view) => bootstrap(view, { clusterId: 'c', members }, toIndex(1)));
	harness.leader(SELF);
	harness.actor.worker.requestLease(7n, true, () => {});
	harness.actor.endIteration();
	harness.leader(OTHER);
	harness.actor.endIteration();
	assert.deepEqual(
		harness.queries.map(({ query }) => query.ids),
		[[7n]],
	);
});

test('api: disk: outstanding requests fail two seconds into a stall, and a proposed write has an unknown outcome', () => {
	const harness = new ApiHarness({ disk: DISK, requestTicks: 70 });
	const codes: number[] = [];
	harness.leader(SELF);
	harness.actor.worker.propose(COMMAND_KIND.put, new Uint8Array(1), (code) => codes.push(code));
	harness.actor.worker.awaitLinearizable((code) => codes.push(code));
	harness.actor.receive({ kind: 'storage_stall', milliseconds: 3_000 });
	harness.ticks(19);
	assert.equal(codes.length, 0);
	harness.ticks(1);
	assert.deepEqual(codes, [CODES.timeout.code, CODES.storage_stalled.code]);
});
