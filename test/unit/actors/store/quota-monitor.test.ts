import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QuotaMonitor } from '../../../../src/actors/store/quota-monitor.ts';
import { STORE_TREE_NAMES } from '../../../../src/base/store-trees.ts';
import { decodeAlarm } from '../../../../src/protocol/etcdpb/alarm-codec.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import { ALARM, type Alarm, raiseAlarm } from '../../../../src/state/alarms/table.ts';
import { FakeProposer } from '../../../support/fakes/fake-proposer.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';
import { TestEnvironment } from './store-harness.ts';

const QUOTA_BYTES = 1_000;

function monitoring(alarms: readonly Alarm[], used: number, quotaBytes = QUOTA_BYTES, freeBytes: number | null = null) {
	const environment = new TestEnvironment(new MemoryEngine(STORE_TREE_NAMES));
	environment.used = used;
	environment.engine.write((view) => {
		for (const alarm of alarms) {
			raiseAlarm(view, alarm);
		}
	});
	const proposer = new FakeProposer();
	const watch = new QuotaMonitor({ quotaBytes, checkIntervalTicks: 10, freeBytes: () => freeBytes }, { proposer, environment, logger: SILENT });
	const run = (ticks: number): readonly (readonly [bigint, number])[] => {
		for (let i = 0; i < ticks; i++) {
			watch.tick();
		}
		return proposer.proposed.map(({ body }) => {
			const { memberId, alarm, action } = decodeAlarm(body) ?? { memberId: 0n, alarm: 0, action: 0 };
			assert.equal(action, 2);
			return [memberId, alarm];
		});
	};
	return { environment, proposer, watch, run };
}

const OWN = { kind: ALARM.noSpace, memberId: 5n } as const;

test('quota monitor: NOSPACE is cleared for all members once space has been available for a while', () => {
	const { run } = monitoring([OWN, { ...OWN, memberId: 7n }], 899);
	assert.deepEqual(run(29), []);
	assert.deepEqual(run(1), [
		[5n, ALARM.noSpace],
		[7n, ALARM.noSpace],
	]);
});

test('quota monitor: the alarm stays while the store is near its quota', () => {
	assert.deepEqual(monitoring([OWN], 900).run(200), []);
});

test('quota monitor: the delay restarts if space runs out again', () => {
	const { environment, run } = monitoring([OWN], 500);
	run(20);
	environment.used = 950;
	run(10);
	environment.used = 500;
	assert.deepEqual(run(29), []);
	assert.equal(run(1).length, 1);
});

test('quota monitor: a follower clears nothing', () => {
	const { proposer, run } = monitoring([OWN], 0);
	proposer.leadingTerm = null;
	assert.deepEqual(run(200), []);
});

test("quota monitor: without a quota, the store's size does not matter", () => {
	assert.equal(monitoring([OWN], 10_000, -1).run(30).length, 1);
});

test('quota monitor: CORRUPT is not cleared', () => {
	assert.deepEqual(monitoring([{ kind: ALARM.corrupt, memberId: 5n }], 0).run(200), []);
});

test('quota monitor: the alarm stays while the disk is nearly full, with or without a quota', () => {
	assert.deepEqual(monitoring([OWN], 10, QUOTA_BYTES, 2 ** 20).run(200), []);
	assert.deepEqual(monitoring([OWN], 10, -1, -5).run(200), []);
	assert.equal(monitoring([OWN], 10, -1, 2 ** 30).run(30).length, 1);
});

test('quota monitor: the free space of a quorum decides, not that of the leader', () => {
	const clearedWith = (own: number, quorum: number): number => {
		const { watch, run } = monitoring([OWN], 0, QUOTA_BYTES, own);
		watch.setQuorumFreeSpace(quorum);
		return run(30).length;
	};
	assert.deepEqual([clearedWith(2 ** 30, -1), clearedWith(-1, 2 ** 30)], [0, 1]);
});
