/**
 * Simulates leader placement in a cluster without random faults: leadership goes to the preferred member, and otherwise rarely moves. The short form
 * simulates about a minute per test, and the full run five or ten minutes (`npm run prove -- placement-sim`).
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Slot } from '../../src/base/brand.ts';
import type { Address } from '../../src/config/settings/roles.ts';
import type { AnyMessage } from '../../src/protocol/routes.ts';
import { fullTest, isFullForm } from '../support/full-form.ts';
import { FOCUS } from './canaries/focus.ts';
import { MembershipFacts } from './checkers/membership-facts.ts';
import { drawPlan, type Focus, focused, priorityOf } from './draw-plan.ts';
import { NoopObserver, type ObservedMember } from './observer.ts';
import { MILLISECOND, SECOND } from './timeline.ts';
import { World } from './world.ts';

const FLAPPING_SECONDS = isFullForm ? 300 : 60;
const EVEN_LOAD_SECONDS = isFullForm ? 600 : 60;
const PRIORITY_SEED = 17;
const PREFERRED = 3 as Slot;

/** A running cluster, and the member that won each of its elections. */
class Cluster extends NoopObserver {
	readonly leaders: Slot[] = [];
	readonly world: World;

	constructor(seed: number, focus: Focus) {
		super();
		const plan = focused(drawPlan(seed, FOCUS.sites), {
			lanes: 1,
			tunes: false,
			preVote: true,
			checkQuorum: true,
			electionTicks: 10,
			stormMicroseconds: 10 * SECOND,
			workload: { clients: 1, thinkMicroseconds: SECOND, compact: 0 },
			...focus,
		});
		const facts = new MembershipFacts();
		this.world = new World({ plan, observers: [facts, this], facts, canary: null, trace: null });
		this.world.runSafetyPhase();
	}

	override onMessage({ slot }: ObservedMember, _from: Address, to: string, message: AnyMessage): void {
		if (message.kind === 'role_changed' && to === 'store/0' && message.role === 'leader') {
			this.leaders.push(slot);
		}
	}

	/** Returns the members that were elected in this time. */
	run(seconds: number): readonly Slot[] {
		const { length } = this.leaders;
		this.world.runFor(seconds * SECOND);
		assert.equal(this.world.failure, null, String(this.world.failure?.error));
		return this.leaders.slice(length);
	}

	/** Kills the member, and starts it again after 2 s. */
	restart(slot: Slot): void {
		this.world.member(slot).crash('killed by the test');
		this.run(2);
		this.world.member(slot).start();
	}
}

function withPreferredLeader(): Cluster {
	const cluster = new Cluster(1, { leadership: { prioritySeed: PRIORITY_SEED, isAutomatic: false } });
	const priorities = [1, 2, 3].map((slot) => priorityOf(cluster.world.plan, slot));
	assert.deepEqual([priorities, cluster.leaders.at(-1)], [[50, 50, 100], PREFERRED]);
	return cluster;
}

test('placement: sim: leadership returns to the preferred member after its restart and its probation', () => {
	const cluster = withPreferredLeader();
	cluster.restart(PREFERRED);
	assert.notEqual(cluster.leaders.at(-1), PREFERRED);
	assert.deepEqual([cluster.run(25), cluster.run(15)], [[], [PREFERRED]]);
});

test(`placement: sim: a preferred member that restarts every 20 s receives at most one transfer in ${FLAPPING_SECONDS} s`, () => {
	const cluster = withPreferredLeader();
	const { length } = cluster.leaders;
	for (let seconds = 0; seconds < FLAPPING_SECONDS; seconds += 20) {
		cluster.restart(PREFERRED);
		cluster.run(18);
	}
	const elected = cluster.leaders.slice(length);
	assert.ok(elected.length > 0 && elected.filter((slot) => slot === PREFERRED).length <= 1, `leaders: ${elected}`);
});

/** Three sites in a row, 30 ms RTT apart. Slots 1 and 4 are on the middle site. Clients send each request to a random member. */
function checkEvenLoad(seed: number): void {
	const cluster = new Cluster(seed, {
		members: 5,
		network: { siteMicroseconds: 15 * MILLISECOND },
		workload: { clients: 2, thinkMicroseconds: 100 * MILLISECOND, put: 1, get: 0, remove: 0, txn: 0, range: 0, past: 0, compact: 0 },
	});
	const moves = cluster.run(EVEN_LOAD_SECONDS);
	assert.ok(moves.length <= 1, `seed ${seed}: leaders: ${cluster.leaders}`);
	assert.equal((cluster.leaders.at(-1) ?? 0) % 3, 1, `seed ${seed}: the leader is not on the middle site: ${cluster.leaders}`);
}

test(`placement: sim: with even load on three sites, leadership settles on the middle one with at most one move in ${EVEN_LOAD_SECONDS} s`, () => {
	checkEvenLoad(1);
});

fullTest('placement: sim: even load causes at most one move with other seeds too', () => {
	checkEvenLoad(2);
	checkEvenLoad(3);
});
