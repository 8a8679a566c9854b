import assert from 'node:assert/strict';
import { test } from 'node:test';
import { V2Expiry } from '../../../../src/actors/store/v2-expiry.ts';
import { EMPTY_BYTES } from '../../../../src/base/bytes.ts';
import { STORE_TREE_NAMES } from '../../../../src/base/store-trees.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { addDeadline } from '../../../../src/state/v2/deadlines.ts';
import { encodeV2Sync } from '../../../../src/state/v2/expiry.ts';
import { ROOT } from '../../../../src/state/v2/nodes.ts';
import { FakeProposer } from '../../../support/fakes/fake-proposer.ts';
import { MemoryEngine } from '../../../support/storage/memory-engine.ts';
import { TestEnvironment } from './store-harness.ts';

const DEADLINE = 1_700_000_000_000;

/** A store whose earliest deadline is DEADLINE, with a fake clock. */
function expiring(now: number, mayRun = () => true) {
	const environment = new TestEnvironment(new MemoryEngine(STORE_TREE_NAMES));
	environment.engine.write((view) => addDeadline(view, { ...ROOT, expiration: DEADLINE, expirationIndex: 4 }, Uint8Array.of(0x2f, 0x61)));
	const proposer = new FakeProposer();
	const clock = { now };
	const expiry = new V2Expiry({ intervalTicks: 5, now: () => clock.now }, { proposer, environment, mayRun });
	const run = (ticks: number): number => {
		for (let i = 0; i < ticks; i++) {
			expiry.tick();
		}
		return proposer.proposed.length;
	};
	return { proposer, clock, run };
}

test('v2 expiry: the leader proposes its own time at the first check after a deadline', () => {
	const { proposer, clock, run } = expiring(DEADLINE - 1);
	assert.equal(run(20), 0);
	clock.now = DEADLINE;
	assert.equal(run(5), 1);
	assert.equal(proposer.proposed[0]?.kind, COMMAND_KIND.v2_sync);
	assert.deepEqual(proposer.proposed[0]?.body, encodeV2Sync(DEADLINE));
});

test('v2 expiry: one command is in flight at a time, and a lost one is followed by another', () => {
	const { proposer, run } = expiring(DEADLINE);
	assert.equal(run(50), 1);
	proposer.lose();
	assert.equal(run(5), 2);
});

test('v2 expiry: if one command cannot delete all expired nodes, the next follows on the next tick', () => {
	const { proposer, run } = expiring(DEADLINE);
	run(5);
	proposer.proposed[0]?.done({ kind: 'settled', code: 0, response: Uint8Array.of(1) });
	assert.equal(run(1), 2);
	proposer.proposed[1]?.done({ kind: 'settled', code: 0, response: Uint8Array.of(0) });
	assert.equal(run(4), 2);
});

test('v2 expiry: a command voided by a new term does not trigger an immediate follow-up', () => {
	const { proposer, run } = expiring(DEADLINE);
	run(5);
	proposer.proposed[0]?.done({ kind: 'settled', code: 1, response: EMPTY_BYTES });
	assert.equal(run(4), 1);
});

test('v2 expiry: nothing expires on a follower, or while the store is being replaced', () => {
	const follower = expiring(DEADLINE);
	follower.proposer.leadingTerm = null;
	assert.equal(follower.run(50), 0);
	assert.equal(expiring(DEADLINE, () => false).run(50), 0);
});
