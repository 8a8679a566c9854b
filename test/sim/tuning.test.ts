/**
 * Simulates a cluster with --tuning=auto on links with high jitter and some loss. Tuning must never cause an election by itself. If the links
 * suddenly degrade, elections are allowed, but the cluster must end up with a leader. The short form simulates a few minutes, and the full run 10
 * hours (`npm run prove -- tuning-sim`).
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Address } from '../../src/config/settings/roles.ts';
import type { AnyMessage } from '../../src/protocol/routes.ts';
import { fullTest, isFullForm } from '../support/full-form.ts';
import { MembershipFacts } from './checkers/membership-facts.ts';
import { drawPlan } from './draw-plan.ts';
import { NoopObserver, type ObservedMember } from './observer.ts';
import { MILLISECOND, SECOND } from './timeline.ts';
import { World } from './world.ts';

const SECONDS = Number(process.env['TUNING_SECONDS'] ?? 20);
const SETTLE_SECONDS = isFullForm ? 60 : 30;
/** Time allowed for the election timeout to adapt to the links. */
const CHANGE_SECONDS = isFullForm ? 60 : 20;
const QUIET = {
	crash: 0,
	powerCut: 0,
	pause: 0,
	stall: 0,
	partition: 0,
	oneWay: 0,
	clog: 0,
	stop: 0,
	restartMicroseconds: 300 * MILLISECOND,
	driftPercent: 5,
};
const DISK = {
	flushMicroseconds: 300,
	slowPercent: 0,
	failPercent: 0,
	fullPercent: 0,
	stallPercent: 0,
	slowStorePercent: 0,
	spoolFailPercent: 0,
	installFailPercent: 0,
};

/** Records the reported leaders, campaigns and election timeouts. */
class TuningObserver extends NoopObserver {
	readonly leaders: string[] = [];
	readonly tuned: number[] = [];
	campaigns = 0;

	override onMessage({ slot }: ObservedMember, from: Address, to: string, message: AnyMessage): void {
		if (message.kind === 'role_changed' && to === 'store/0') {
			if (message.role === 'leader') {
				this.leaders.push(`${slot} leads term ${message.term}`);
			}
			this.campaigns += message.role === 'candidate' ? 1 : 0;
		}
		if (message.kind === 'tuned' && from.role === 'store') {
			this.tuned.push(message.electionMilliseconds);
		}
	}
}

function begin(
	seed: number,
	network: { readonly delay: number; readonly even: number; readonly loss: number },
): { readonly world: World; readonly observed: TuningObserver } {
	const observed = new TuningObserver();
	const plan = drawPlan(seed, {
		members: 3,
		lanes: 1,
		tunes: true,
		preVote: true,
		checkQuorum: true,
		electionTicks: 10,
		stormMicroseconds: SETTLE_SECONDS * SECOND,
		network: {
			delayMicroseconds: network.delay * MILLISECOND,
			evenMicroseconds: network.even * MILLISECOND,
			inOrder: false,
			lossPercent: network.loss,
			repeatPercent: 0,
			outlivesProcess: false,
		},
		disk: DISK,
		faults: QUIET,
		losses: { mean: 0 },
		changes: { mean: 0 },
		// Over many hours, jitter can make another member look faster. The transfer to it would count as an election.
		leadership: { isAutomatic: false },
		workload: { clients: 1, thinkMicroseconds: SECOND, compact: 0 },
		watches: { clients: 0 },
		leases: { clients: 0 },
	});
	const facts = new MembershipFacts();
	const world = new World({ plan, observers: [facts, observed], facts, canary: null, trace: null });
	world.runSafetyPhase();
	assert.equal(world.failure, null, String(world.failure?.error));
	return { world, observed };
}

test(`tuning: sim: at 50 +- 40 ms with 2 % loss there is no election in ${SECONDS} s`, () => {
	const { world, observed } = begin(1, { delay: 50, even: 40, loss: 2 });
	const { length: leaders } = observed.leaders;
	const { campaigns } = observed;
	world.runFor(SECONDS * SECOND);
	assert.equal(world.failure, null, String(world.failure?.error));
	assert.deepEqual([observed.leaders.slice(leaders), observed.campaigns - campaigns], [[], 0], `election timeouts: ${observed.tuned.join(' ')}`);
	console.log(`figure: election timeouts in effect, in ms, as reported by each member: ${observed.tuned.join(' ')}`);
});

test('tuning: sim: after fast links suddenly slow down, the cluster settles on a leader and a new timeout, and holds no further election', () => {
	const { world, observed } = begin(3, { delay: 1, even: 0.5, loss: 0 });
	world.runFor(CHANGE_SECONDS * SECOND);
	assert.equal(observed.tuned.at(-1), 150);
	// The RTT is now more than three times the current election timeout.
	Object.assign(world.plan.network, { delayMicroseconds: 250 * MILLISECOND, evenMicroseconds: 40 * MILLISECOND, lossPercent: 2 });
	world.runFor(CHANGE_SECONDS * SECOND);
	const settled = { leaders: observed.leaders.length, campaigns: observed.campaigns };
	world.runFor(SECONDS * SECOND);
	assert.equal(world.failure, null, String(world.failure?.error));
	assert.deepEqual({ leaders: observed.leaders.length, campaigns: observed.campaigns }, settled, observed.leaders.join(', '));
	assert.equal(observed.tuned.at(-1), 1_000, `election timeouts: ${observed.tuned.join(' ')}`);
});

fullTest('tuning: sim: on fast links, all members settle on the shortest timeout without an election', () => {
	const { world, observed } = begin(2, { delay: 1, even: 0.5, loss: 0 });
	const { length: leaders } = observed.leaders;
	world.runFor(60 * SECOND);
	assert.deepEqual([observed.tuned.slice(-3), observed.leaders.slice(leaders)], [[150, 150, 150], []]);
});
