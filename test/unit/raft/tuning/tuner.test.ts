/** The arithmetic of raft/tuning/tuner.ts, in ticks of 10 ms: which timeout a leader proposes for given measurements. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Slot } from '../../../../src/base/brand.ts';
import { tunedTiming } from '../../../../src/raft/tuning/timing.ts';
import { type TimingReport, Tuner } from '../../../../src/raft/tuning/tuner.ts';
import fc from '../../../support/fast-check.ts';

/** 150 to 1000 ms. */
const BOUNDS = { electionTicksMin: 15, electionTicksMax: 100 };
const DEFAULT = 100;
const QUICK: Omit<TimingReport, 'stamp'> = { silence: 0, fsync: 0, electionTicks: DEFAULT };
const A = 2 as Slot;
const B = 3 as Slot;
const VOTERS = [A, B];

/** A leader that receives a report from each voter every ten ticks. Its proposals take effect immediately. */
class Leader {
	readonly tuner = new Tuner(BOUNDS, DEFAULT);
	now = 0;
	current: number;
	replicated: number | null;
	readonly proposals: number[] = [];

	constructor(current = DEFAULT) {
		this.current = current;
		this.replicated = current === DEFAULT ? null : current;
	}

	/** Receives the reply to a probe that was sent `rtt` ticks ago. */
	receive(from: Slot, rtt: number, report: Partial<TimingReport> = {}): void {
		this.tuner.onReport(from, { ...QUICK, ...report, stamp: this.now - rtt }, this.now);
	}

	propose(): number | null {
		const { current, replicated, now } = this;
		const proposal = this.tuner.propose(VOTERS, { current, replicated, now });
		if (proposal !== null) {
			this.current = proposal;
			this.replicated = proposal;
			this.proposals.push(proposal);
		}
		return proposal;
	}

	/** Advances time, with the voters replying after the given RTT. */
	run(ticks: number, { voters = VOTERS, rtt = 0 }: { readonly voters?: readonly Slot[]; readonly rtt?: number } = {}): void {
		for (const end = this.now + ticks; this.now < end;) {
			this.now += 10;
			for (const voter of voters) {
				this.receive(voter, rtt);
			}
			this.propose();
		}
	}
}

test('raft: tuner: a higher RTT raises the timeout to five RTTs, within about a second', () => {
	const leader = new Leader(15);
	leader.run(110, { rtt: 9 });
	assert.deepEqual(leader.proposals, [50]);
});

test("raft: tuner: a new leader's first probes do not count as the RTT on their own", () => {
	const leader = new Leader(15);
	leader.now = 100;
	leader.receive(A, 90);
	assert.equal(leader.propose(), null);
});

test('raft: tuner: the probes that one stall of a voter delays do not count as its RTT', () => {
	const leader = new Leader(15);
	leader.run(500);
	for (let rtt = 90; rtt > 0; rtt -= 10) {
		leader.receive(A, rtt);
	}
	assert.equal(leader.propose(), null);
});

test('raft: tuner: a long RTT raises the timeout only to the configured one', () => {
	const leader = new Leader(15);
	leader.run(130_000, { rtt: 79 });
	assert.deepEqual(leader.proposals, [DEFAULT]);
});

test('raft: tuner: one fsync of 3 s raises the timeout only to the configured one, and for less than two minutes', () => {
	const leader = new Leader(15);
	leader.run(2_000);
	for (let fsync = 10; fsync <= 300; fsync += 10) {
		leader.receive(A, 0, { fsync });
		leader.run(10);
	}
	leader.run(12_000);
	assert.deepEqual([Math.max(...leader.proposals), leader.current], [DEFAULT, 15]);
});

test('raft: tuner: the gaps of a voter that was just silent for a whole timeout still raise it', () => {
	const leader = new Leader(15);
	leader.now = 100;
	leader.tuner.recordSilence(A, null, leader.now);
	leader.receive(A, 0, { silence: 20 });
	assert.equal(leader.propose(), 50);
});

test('raft: tuner: heartbeat gaps and fsync latencies at either end count twice', () => {
	const inputs: readonly ((leader: Leader) => void)[] = [
		(leader) => leader.receive(A, 0, { silence: 40 }),
		(leader) => leader.receive(A, 0, { fsync: 40 }),
		(leader) => leader.tuner.recordOwnFsync(40, leader.now),
		(leader) => {
			leader.tuner.recordSilence(A, 40, leader.now);
			leader.tuner.recordSilence(A, 0, leader.now + 1);
		},
	];
	for (const [i, feed] of inputs.entries()) {
		const leader = new Leader();
		leader.now = 100;
		feed(leader);
		const need = leader.tuner.requiredTicks(VOTERS, leader.now + 1);
		assert.ok(need >= 80 && need <= 84, `input ${i}: ${need}`);
	}
});

test('raft: tuner: an outage of a voter does not count as latency', () => {
	const leader = new Leader();
	leader.now = 100;
	for (const silence of [10, 50, 99, null, null]) {
		leader.tuner.recordSilence(A, silence, leader.now++);
	}
	leader.tuner.recordSilence(A, 0, leader.now);
	assert.equal(leader.tuner.requiredTicks(VOTERS, leader.now), 0);
});

test('raft: tuner: the latency of a non-voter is ignored', () => {
	const leader = new Leader();
	leader.now = 100;
	leader.run(500, { voters: [4 as Slot], rtt: 90 });
	assert.equal(leader.tuner.requiredTicks(VOTERS, leader.now), 0);
});

test('raft: tuner: each long calm period halves the timeout, down to the minimum', () => {
	const leader = new Leader();
	leader.run(60_000);
	assert.deepEqual(leader.proposals, [50, 25, 15]);
});

test('raft: tuner: the timeout is not lowered before the calm period ends', () => {
	const leader = new Leader();
	leader.run(990);
	assert.deepEqual(leader.proposals, []);
});

test('raft: tuner: the timeout is not lowered by less than a fifth', () => {
	const leader = new Leader();
	// Five RTTs of 17 ticks are 85 ticks.
	leader.run(60_000, { rtt: 16 });
	assert.deepEqual(leader.proposals, []);
});

test('raft: tuner: an increase doubles the next calm period', () => {
	const leader = new Leader(15);
	leader.now = 100;
	leader.receive(A, 0, { silence: 40 });
	leader.propose();
	// The first calm period includes the gap. The second ends with a decrease.
	leader.run(2 * 2_000 - 10);
	assert.deepEqual(leader.proposals, [100]);
	leader.run(10);
	assert.equal(leader.proposals.length, 2);
});

test('raft: tuner: a voter that does not report prevents lowering the timeout', () => {
	const leader = new Leader();
	leader.run(20_000, { voters: [A] });
	assert.deepEqual(leader.proposals, []);
});

test('raft: tuner: a voter without automatic tuning makes the configured timeout the minimum', () => {
	const leader = new Leader(50);
	leader.now = 100;
	leader.receive(A, 0, { electionTicks: 0 });
	assert.equal(leader.propose(), DEFAULT);
});

test('raft: tuner: a leader elected with a longer timeout than the replicated one proposes it', () => {
	const leader = new Leader(40);
	assert.equal(leader.tuner.propose(VOTERS, { current: 80, replicated: 40, now: 10 }), 80);
});

test('raft: tuner: a proposal that was not applied is repeated after a delay', () => {
	const { tuner } = new Leader();
	const proposeAt = (now: number): number | null => {
		tuner.onReport(A, { ...QUICK, silence: 20, stamp: now }, now);
		return tuner.propose(VOTERS, { current: 15, replicated: 15, now });
	};
	assert.deepEqual([proposeAt(100), proposeAt(110), proposeAt(190), proposeAt(200)], [50, null, null, 50]);
});

test('raft: tuner: the heartbeat rate follows the shortest timeout among the voters and the pending proposal', () => {
	const leader = new Leader();
	leader.now = 100;
	leader.receive(A, 0, { electionTicks: 30 });
	assert.equal(leader.tuner.shortestInEffect(100, 100), 30);
	assert.equal(leader.tuner.shortestInEffect(100, 300), 100, 'an old report is ignored');
	let proposal: number | null = null;
	for (leader.now = 500; proposal === null; leader.now += 10) {
		assert.ok(leader.now < 5_000, 'a proposal');
		leader.receive(A, 0);
		leader.receive(B, 0);
		proposal = leader.tuner.propose(VOTERS, { current: DEFAULT, replicated: DEFAULT, now: leader.now });
	}
	assert.deepEqual([proposal, leader.tuner.shortestInEffect(DEFAULT, leader.now)], [50, 50]);
});

test('raft: tuner: for any gaps, fsyncs and delayed probes, proposals stay between the minimum and the configured timeout', async () => {
	const report = fc.record({
		voter: fc.constantFrom(...VOTERS),
		rtt: fc.nat(2_000),
		silence: fc.nat(2_000),
		fsync: fc.nat(2_000),
		wait: fc.integer({ min: 10, max: 1_500 }),
	});
	await fc.assert(
		fc.property(fc.array(report, { maxLength: 30 }), fc.integer({ min: 15, max: DEFAULT }), (reports, first) => {
			const leader = new Leader(first);
			for (const { voter, rtt, silence, fsync, wait } of reports) {
				leader.run(wait);
				leader.receive(voter, rtt, { silence, fsync });
				leader.tuner.recordOwnFsync(fsync, leader.now);
				leader.tuner.recordOwnGap(silence, leader.now);
				leader.propose();
			}
			for (const [i, proposal] of leader.proposals.entries()) {
				const before = leader.proposals[i - 1] ?? first;
				assert.ok(Number.isInteger(proposal) && proposal >= Math.max(15, before / 2) && proposal <= DEFAULT, `${before} -> ${proposal}`);
			}
		}),
		{ numRuns: 60 },
	);
});

test('raft: timing: ten heartbeats to an election, of at least two ticks each and at most the configured interval', () => {
	assert.deepEqual(
		[15, 50, 500].map((ticks) => tunedTiming(ticks, { electionTicks: DEFAULT, heartbeatTicks: 10 }).heartbeatTicks),
		[2, 5, 10],
	);
});
