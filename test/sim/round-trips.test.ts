/**
 * Counts the network round trips of each kind of request. All links have the same delay, and everything else takes a small part of it, so the virtual
 * time of a request divided by the RTT rounds to its number of round trips.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import Long from 'long';
import { etcdserverpb } from '../../src/protocol/etcdpb/generated/messages.js';
import { openCall } from './calls.ts';
import { FOCUS } from './canaries/focus.ts';
import { MembershipFacts } from './checkers/membership-facts.ts';
import { drawPlan, focused } from './draw-plan.ts';
import { bytesOf } from './history.ts';
import { MILLISECOND, SECOND } from './timeline.ts';
import { World } from './world.ts';

const RTT = 200 * MILLISECOND;
const KEY = bytesOf('counted');
const PUT = { key: KEY, value: bytesOf('v') };
const LEASE = Long.fromNumber(7);

class Cluster {
	readonly #world: World;

	constructor(placement, members, oldSlot = 0) {
		const plan = focused(focused(drawPlan(1), FOCUS.sites), {
			members,
			placement,
			lanes: 1,
			tunes: false,
			electionTicks: 20,
			inflightAppendsMax: 512,
			catchUpEntries: 5_000,
			stormMicroseconds: 15 * SECOND,
			network: { delayMicroseconds: RTT / 2, evenMicroseconds: 10, siteMicroseconds: 0, inOrder: true, repeatPercent: 0, oldSlot },
			workload: { clients: 0 },
			leadership: { isAutomatic: false },
		});
		const facts = new MembershipFacts();
		this.#world = new World({ plan, observers: [facts], facts, canary: null, trace: null });
		this.#world.runSafetyPhase();
		this.leader = this.#world.processOf(1).api[0].leaderView.leader;
		this.followers = Array.from({ length: members }, (_, i) => i + 1).filter((slot) => slot !== this.leader);
		this.unary(this.leader, 'Lease/LeaseGrant', { ID: LEASE, TTL: Long.fromNumber(3_600) });
	}

	unary(slot, method, request) {
		return this.#count((done) => this.#send(slot, method, request, done));
	}

	renewal(slot) {
		const bytes = etcdserverpb.LeaseKeepAliveRequest.encode({ ID: LEASE }).finish();
		return this.#count((done) => this.#open(slot, 'Lease/LeaseKeepAlive', done).send(bytes));
	}

	/** Counts from a put at `writer` to its event at `watcher`. */
	event(writer, watcher) {
		let onMessage = () => {};
		const call = this.#open(watcher, 'Watch/Watch', () => onMessage());
		call.send(etcdserverpb.WatchRequest.encode({ create_request: { key: KEY } }).finish());
		this.#world.runFor(SECOND);
		const count = this.#count((done) => {
			onMessage = done;
			this.#send(writer, 'KV/Put', PUT, () => {});
		});
		call.cancel();
		return count;
	}

	countsAt(slot) {
		return {
			put: this.unary(slot, 'KV/Put', PUT),
			txn: this.unary(slot, 'KV/Txn', { success: [{ request_put: PUT }] }),
			get: this.unary(slot, 'KV/Range', { key: KEY }),
			event: this.event(slot, slot),
			renewal: this.renewal(slot),
		};
	}

	#send(slot, method, request, done) {
		const bytes = etcdserverpb[`${method.split('/')[1]}Request`].encode(request).finish();
		this.#world.processOf(slot).request(0, `/etcdserverpb.${method}`, bytes, (status) => status === 0 && done());
	}

	#open(slot, method, onMessage) {
		const message = () => {
			onMessage();
			return true;
		};
		return openCall(this.#world.processOf(slot), this.#world.timeline, 0, `/etcdserverpb.${method}`, { message, ended: () => {} });
	}

	/** Counts in half round trips. Returns null if the request fails. */
	#count(begin) {
		const { timeline } = this.#world;
		const began = timeline.now;
		let count = null;
		begin(() => {
			count ??= Math.round((2 * (timeline.now - began)) / RTT) / 2;
		});
		this.#world.runFor(2 * SECOND);
		assert.equal(this.#world.failure, null, String(this.#world.failure?.error));
		return count;
	}
}

const all = (count) => ({ put: count, txn: count, get: count, event: count, renewal: count });

for (const placement of ['own', 'single']) {
	describe(`sim: round trips with --placement ${placement}`, () => {
		test('sim: round trips: with three voters, every request takes one on every member', () => {
			const cluster = new Cluster(placement, 3);
			assert.deepEqual(
				[1, 2, 3].map((slot) => cluster.countsAt(slot)),
				[all(1), all(1), all(1)],
			);
		});

		test("sim: round trips: a follower's watcher gets the leader's write after half a round trip, and the other follower's after one", () => {
			const cluster = new Cluster(placement, 3);
			const [watcher, other] = cluster.followers;
			assert.deepEqual([cluster.event(cluster.leader, watcher), cluster.event(other, watcher)], [0.5, 1]);
		});

		test('sim: round trips: with five voters, a request takes one on the leader and two on a follower', () => {
			const cluster = new Cluster(placement, 5);
			assert.deepEqual([cluster.countsAt(cluster.leader), cluster.countsAt(cluster.followers[0])], [all(1), all(2)]);
		});

		test('sim: round trips: a write takes two if the follower or its leader runs an earlier release', () => {
			const cluster = new Cluster(placement, 3, 2);
			assert.equal(cluster.unary(cluster.leader === 2 ? 1 : 2, 'KV/Put', PUT), 2);
		});
	});
}
