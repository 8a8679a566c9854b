/** Five voters on three sites: 1 and 2 in A, 3 and 4 in B, and 5 in C. The RTT is 2 ms within a site, 30 ms from A to B, and 70 ms to C. */
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import type { Slot } from '../../../../src/base/brand.ts';
import { isIdle, predictLatency } from '../../../../src/raft/placement/prediction.ts';
import type { PlacementReport } from '../../../../src/raft/placement/report.ts';
import { slots } from '../../../paper/leader.ts';
import { membershipOf } from '../../../paper/lone-member.ts';
import { bySlot, report } from './reports.ts';

const NEVER = Number.POSITIVE_INFINITY;
const ALL = slots(1, 2, 3, 4, 5);
const RTTS: Readonly<Record<number, Readonly<Record<number, number>>>> = {
	1: { 2: 2, 3: 30, 4: 30, 5: 70 },
	2: { 1: 2, 3: 30, 4: 30, 5: 70 },
	3: { 1: 30, 2: 30, 4: 2, 5: 70 },
	4: { 1: 30, 2: 30, 3: 2, 5: 70 },
	5: { 1: 70, 2: 70, 3: 70, 4: 70 },
};

type Changes = Readonly<Record<number, Partial<PlacementReport> | null>>;

/** Each fsync takes 1 ms. A change of null means that the member is down. */
function reportsWith(changes: Changes): ReadonlyMap<Slot, PlacementReport> {
	const up = ALL.filter((slot) => changes[slot] !== null);
	return new Map(up.map((slot) => [slot, report({ rtts: bySlot(RTTS[slot] ?? {}), ...changes[slot] })]));
}

function predictions(changes: Changes, membership = membershipOf(ALL)): readonly number[] {
	return membership.voters.map((leader) => Number(predictLatency(leader, reportsWith(changes), membership).toFixed(3)));
}

test('raft: placement: prediction: a write waits for the third-fastest fsync, plus the RTT from its member to the leader', () => {
	// With a leader in A, the writer's own fsync completes the quorum.
	deepEqual(predictions({ 3: { writesPerSecond: 100 } }), [3 + 30, 3 + 30, 31, 31 + 2, 71 + 70]);
});

test('raft: placement: prediction: the RTTs to the writers are weighted by their write rates', () => {
	// With leader 1, a quarter of the writes take 73 ms, and the others 31 ms. With leaders 2 to 4, those others take 33 ms.
	deepEqual(predictions({ 1: { writesPerSecond: 30 }, 5: { writesPerSecond: 10 } }), [41.5, 43, 43, 43, 71 + 52.5]);
});

test('raft: placement: prediction: an idle cluster assumes the same load on every voter', () => {
	deepEqual(predictions({ 5: { writesPerSecond: 0.1 } }), [40.6, 40.6, 40.6, 40.6, 127]);
});

test('raft: placement: prediction: a cluster is idle below 0.2 writes per second in total', () => {
	const isIdleWith = (writesPerSecond: number): boolean => isIdle(reportsWith({ 1: { writesPerSecond: 0.1 }, 2: { writesPerSecond } }));
	deepEqual([isIdleWith(0.09), isIdleWith(0.1)], [true, false]);
});

test("raft: placement: prediction: a slow disk counts only if the quorum needs it, even if it is the leader's", () => {
	const [oneSlow] = predictions({ 1: { writesPerSecond: 1, fsyncMilliseconds: 500 } });
	const [twoSlow] = predictions({ 1: { writesPerSecond: 1, fsyncMilliseconds: 500 }, 2: { fsyncMilliseconds: 50 } });
	deepEqual([oneSlow, twoSlow], [31, 52]);
});

test('raft: placement: prediction: the quorum moves to a farther site while members are down', () => {
	deepEqual(predictions({ 1: { writesPerSecond: 1 }, 3: null, 4: null }), [71, 73, NEVER, NEVER, 141]);
});

test('raft: placement: prediction: a member without RTTs to a quorum has no prediction', () => {
	deepEqual(predictions({ 3: null, 4: null, 5: null }), [NEVER, NEVER, NEVER, NEVER, NEVER]);
});

test("raft: placement: prediction: the lower of two members' measurements counts", () => {
	equal(predictions({ 1: { writesPerSecond: 1, rtts: bySlot({ 3: 300, 4: 20 }) } })[0], 21);
});

test("raft: placement: prediction: a learner's writes count, but its fsync does not", () => {
	const membership = membershipOf([1, 3, 5], { learners: slots(2, 4) });
	deepEqual(predictions({ 2: { writesPerSecond: 5 } }, membership), [31 + 2, 31 + 30, 71 + 70]);
});
