import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { type Index, NO_MEMBER, type Slot, type Term } from '../../../../src/base/brand.ts';
import { PlacementPlanner, type PlacementSettings, type RaftView } from '../../../../src/raft/placement/planner.ts';
import type { PlacementReport, StartedTransfer, TransferReason } from '../../../../src/raft/placement/report.ts';
import { slots } from '../../../paper/leader.ts';
import { membershipOf, SELF } from '../../../paper/lone-member.ts';
import { bySlot, report } from './reports.ts';

/** The planner of member 1 of three, which leads term 2 unless the test changes that. All RTTs are 10 ms. */
class Cluster {
	readonly planner: PlacementPlanner;
	raft: RaftView = { membership: membershipOf([1, 2, 3]), commit: 10 as Index, applied: 10 as Index, isTransferring: false };
	/** What the other members report each second. Null if no report arrives. */
	readonly others: Record<number, Partial<PlacementReport> | null>;
	/** The time of member 1's fsyncs, in milliseconds. */
	fsync = 1;

	constructor(others: Cluster['others'], settings: Partial<PlacementSettings> = {}) {
		this.planner = new PlacementPlanner({ self: SELF, boot: 1 }, { priority: 50, isAutomatic: false, holdMilliseconds: 60_000, ...settings });
		this.others = { 2: {}, 3: {}, ...others };
		this.elect(1, 2);
	}

	elect(leader: number, term: number): void {
		this.planner.leaderChanged(NO_MEMBER, term as Term);
		this.planner.leaderChanged(leader as Slot, term as Term);
	}

	/** Delivers the reports at the start of a second, and ends that second. */
	second(): void {
		const { planner } = this;
		for (const [slot, changes] of Object.entries(this.others)) {
			if (changes !== null) {
				planner.received(Number(slot) as Slot, report({ rtts: bySlot({ 1: 10, 2: 10, 3: 10 }), ...changes }));
				planner.measurements.recordRtt(Number(slot) as Slot, 10);
			}
		}
		planner.measurements.recordFsync(this.fsync);
		planner.now += 1_000;
		planner.endInterval(this.raft, { milliseconds: 1_000, staleMilliseconds: 3_000 });
	}

	/** Runs until a transfer is planned, and describes it. Returns null if there is none in this time. */
	nextTransfer(seconds = 100): string | null {
		for (let second = 1; second <= seconds; second++) {
			this.second();
			const planned = this.planner.plan(this.raft);
			if (planned !== null) {
				this.planner.transferStarted({ term: 2 as Term, ...planned });
				return `to ${planned.to} for ${planned.reason} after ${second} s`;
			}
		}
		return null;
	}
}

function transfer(reason: TransferReason, term = 2, to = 1): StartedTransfer {
	return { term: term as Term, to: to as Slot, reason };
}

test('raft: placement: planner: with the defaults, a healthy leader stays wherever the writes arrive', () => {
	equal(new Cluster({ 2: { writesPerSecond: 100 } }).nextTransfer(), null);
});

test('raft: placement: planner: a member of higher priority takes over after its probation', () => {
	equal(new Cluster({ 3: { priority: 51 } }).nextTransfer(), 'to 3 for priority after 5 s');
});

test('raft: placement: planner: a leader of priority 0 hands over after its minimum tenure', () => {
	equal(new Cluster({ 2: { priority: 0 } }, { priority: 0 }).nextTransfer(), 'to 3 for priority after 2 s');
});

test('raft: placement: planner: an unhealthy or lagging member does not take over', () => {
	equal(new Cluster({ 2: { priority: 100, isHealthy: false }, 3: { priority: 100, applied: 9 as Index } }).nextTransfer(), null);
});

test('raft: placement: planner: a learner does not take over', () => {
	const cluster = new Cluster({ 3: { priority: 100 } });
	cluster.raft = { ...cluster.raft, membership: membershipOf([1, 2], { learners: slots(3) }) };
	equal(cluster.nextTransfer(), null);
});

test('raft: placement: planner: nothing is planned during a joint configuration or another transfer', () => {
	for (const changes of [{ membership: membershipOf([1, 3], { votersOutgoing: slots(1, 2) }) }, { isTransferring: true }]) {
		const cluster = new Cluster({ 3: { priority: 100 } });
		cluster.raft = { ...cluster.raft, ...changes };
		equal(cluster.nextTransfer(), null);
	}
});

test('raft: placement: planner: a member without RTTs to a quorum does not take over', () => {
	const alone = { rtts: bySlot({ 1: 10 }) };
	const cluster = new Cluster({ 2: { ...alone, priority: 100 }, 3: alone, 4: alone, 5: alone });
	cluster.raft = { ...cluster.raft, membership: membershipOf([1, 2, 3, 4, 5]) };
	equal(cluster.nextTransfer(), null);
});

test('raft: placement: planner: a leader whose disk stays slow hands over, and reports that it is unhealthy', () => {
	const cluster = new Cluster({}, { priority: 100 });
	cluster.fsync = 51;
	deepEqual([cluster.nextTransfer(), cluster.planner.ownReport(cluster.raft).isHealthy], ['to 2 for slow_disk after 5 s', false]);
});

test('raft: placement: planner: a leader stays if all disks are equally slow', () => {
	const cluster = new Cluster({ 2: { fsyncMilliseconds: 51 }, 3: { fsyncMilliseconds: 51 } });
	cluster.fsync = 51;
	equal(cluster.nextTransfer(), null);
});

test('raft: placement: planner: with automatic placement, leadership follows the writes', () => {
	const writer = { writesPerSecond: 100, rtts: bySlot({ 1: 10, 2: 1 }), fsyncMilliseconds: 3 };
	equal(new Cluster({ 3: writer }, { isAutomatic: true }).nextTransfer(), 'to 3 for latency after 30 s');
});

test('raft: placement: planner: three equidistant voters keep their leader, because a write takes one round trip everywhere', () => {
	equal(new Cluster({ 3: { writesPerSecond: 100 } }, { isAutomatic: true }).nextTransfer(), null);
});

test('raft: placement: planner: an idle cluster has a recommendation, but does not act on it', () => {
	const cluster = new Cluster({ 2: { rtts: bySlot({ 1: 10, 3: 1 }) } }, { isAutomatic: true });
	const { planner, raft } = cluster;
	deepEqual([cluster.nextTransfer(), planner.recommendation(SELF, planner.reports(raft), raft.membership)], [null, { to: 2, reason: 'latency' }]);
});

test('raft: placement: planner: a manual transfer holds, whether its report arrives before or after the election', () => {
	for (const isReportFirst of [true, false]) {
		const cluster = new Cluster({ 2: { priority: 100, transfer: transfer('manual') } });
		if (isReportFirst) {
			cluster.second();
		}
		cluster.elect(1, 3);
		equal(cluster.nextTransfer(), 'to 2 for priority after 60 s');
	}
});

test('raft: placement: planner: a manual transfer of an earlier term or to another member does not hold', () => {
	for (const stale of [transfer('manual', 0), transfer('manual', 1, 3)]) {
		equal(new Cluster({ 2: { priority: 100, transfer: stale } }).nextTransfer(), 'to 2 for priority after 5 s');
	}
});

test('raft: placement: planner: choosing the current leader starts the hold again', () => {
	const cluster = new Cluster({ 2: { priority: 100 } });
	cluster.planner.hold();
	cluster.nextTransfer(50);
	cluster.planner.hold();
	equal(cluster.nextTransfer(), 'to 2 for priority after 60 s');
});

test('raft: placement: planner: each transfer that times out doubles the wait for the next', () => {
	const cluster = new Cluster({ 2: { priority: 100 } });
	deepEqual(
		[1, 2, 3, 4].map(() => cluster.nextTransfer(200)),
		[5, 1 + 30, 1 + 60, 1 + 120].map((seconds) => `to 2 for priority after ${seconds} s`),
	);
});

test('raft: placement: planner: a former leader goes on probation, unless it handed over as planned', () => {
	const returnAfter = (started: StartedTransfer | null): string | null => {
		const cluster = new Cluster({ 2: { priority: 100, transfer: started } });
		cluster.elect(2, 3);
		for (let second = 0; second < 10; second++) {
			cluster.second();
		}
		cluster.elect(1, 4);
		return cluster.nextTransfer();
	};
	deepEqual(
		[null, transfer('slow_disk', 3), transfer('removal', 3), transfer('latency', 2), transfer('latency', 3)].map(returnAfter),
		[30, 30, 30, 30, 2].map((seconds) => `to 2 for priority after ${seconds} s`),
	);
});

test('raft: placement: planner: a member that restarts every 20 s never takes over again', () => {
	const cluster = new Cluster({ 2: { priority: 100 } });
	cluster.second();
	for (let boot = 2; boot <= 50; boot++) {
		cluster.others[2] = { priority: 100, boot };
		equal(cluster.nextTransfer(20), null);
	}
});

test('raft: placement: planner: unfit members come last in the order of succession, and unknown members are left out', () => {
	const cluster = new Cluster({ 2: { priority: 70 }, 3: { priority: 90 }, 4: { isHealthy: false }, 5: null }, { priority: 20 });
	cluster.raft = { ...cluster.raft, membership: membershipOf([1, 2, 3, 4, 5]) };
	cluster.second();
	deepEqual(cluster.planner.priorities(), bySlot({ 1: 20, 2: 70, 3: 90, 4: -1 }));
	cluster.others[3] = null;
	cluster.planner.isAvailable = false;
	cluster.nextTransfer(3);
	deepEqual(cluster.planner.priorities(), bySlot({ 1: -1, 2: 70, 3: -1, 4: -1 }));
});

test('raft: placement: planner: the reports of members outside the cluster are dropped after one interval', () => {
	const cluster = new Cluster({ 9: { priority: 100 } });
	cluster.second();
	deepEqual([...cluster.planner.records.keys()], [2, 3]);
});

test('raft: placement: planner: the RTT to a member that has become unreachable is no longer reported', () => {
	const cluster = new Cluster({});
	cluster.second();
	cluster.others[3] = null;
	cluster.nextTransfer(3);
	deepEqual(cluster.planner.ownReport(cluster.raft).rtts, bySlot({ 2: 10 }));
});

test('raft: placement: planner: a target that deposes the leader but loses the election goes on probation', () => {
	const cluster = new Cluster({ 2: { priority: 100 } });
	cluster.nextTransfer();
	cluster.elect(1, 4);
	equal(cluster.nextTransfer(), 'to 2 for priority after 30 s');
});

test('raft: placement: planner: a target that wins the election does not go on probation', () => {
	const cluster = new Cluster({ 2: { priority: 100 } });
	cluster.nextTransfer();
	cluster.elect(2, 3);
	equal(cluster.planner.records.get(2 as Slot)?.probationAt(cluster.planner.now, false), 0);
});
