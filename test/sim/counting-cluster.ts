/**
 * A simulated cluster that counts the network round trips of requests. All links have the same delay, and everything else takes a small part of it, so
 * the virtual time of a request divided by the RTT rounds to its number of round trips.
 */
import assert from 'node:assert/strict';
import Long from 'long';
import { etcdserverpb } from '../../src/protocol/etcdpb/generated/messages.js';
import { openCall } from './calls.ts';
import { FOCUS } from './canaries/focus.ts';
import { MembershipFacts } from './checkers/membership-facts.ts';
import { drawPlan, focused } from './draw-plan.ts';
import { bytesOf } from './history.ts';
import { MILLISECOND, SECOND } from './timeline.ts';
import { World } from './world.ts';

export const KEY = bytesOf('counted');
export const PUT = { key: KEY, value: bytesOf('v') };
export const LEASE = 7;
export const grantOf = (id) => ({ ID: Long.fromNumber(id), TTL: Long.fromNumber(3_600) });
const ADD_LEARNER = { mean: 200 * MILLISECOND, add: 0, addLearner: 1, promote: 0, remove: 0, replace: 0, update: 0, moveLeader: 0 };

export class CountingCluster {
	constructor(placement, voters, { hasReplica = false, rtt = 200 * MILLISECOND } = {}) {
		const plan = focused(drawPlan(1, FOCUS.sites), {
			members: voters,
			placement,
			lanes: 1,
			tunes: false,
			electionTicks: 20,
			inflightAppendsMax: 512,
			uncommittedBytesMax: 2 ** 28,
			catchUpEntries: 5_000,
			// The small limits of random plans would add waits for the disk that a real member does not have.
			beyondCheckpointMax: 1_000_000,
			journal: { firstSegmentBytes: 2 ** 17, segmentBytes: 2 ** 17, sliceAtEntries: 10_000, sliceAtBytes: 2 ** 20 },
			stormMicroseconds: (hasReplica ? 30 : 15) * SECOND,
			readReplicaPercent: 100,
			changes: hasReplica ? { ...ADD_LEARNER, membersMax: voters + 1 } : { mean: 0 },
			network: { delayMicroseconds: rtt / 2, evenMicroseconds: 10, siteMicroseconds: 0, inOrder: true, repeatPercent: 0 },
			workload: { clients: 0 },
			leadership: { isAutomatic: false },
		});
		const facts = new MembershipFacts();
		this.rtt = rtt;
		this.world = new World({ plan, observers: [facts], facts, canary: null, trace: null });
		this.world.runSafetyPhase();
		this.leader = this.world.processOf(1).api[0].leaderView.leader;
		this.followers = facts.latest.voters.filter((slot) => slot !== this.leader);
		[this.replica] = facts.latest.learners;
		this.unary(this.leader, 'Lease/LeaseGrant', grantOf(LEASE));
	}

	unary(slot, method, request) {
		return this.count((done) => this.send(slot, method, request, done));
	}

	renewal(slot) {
		return this.count((done) => this.renew(slot, LEASE, done));
	}

	/** `done` receives the TTL, which is 0 if the lease does not exist. */
	renew(slot, id, done) {
		const call = this.#open(slot, 'Lease/LeaseKeepAlive', (bytes) => {
			done(Number(etcdserverpb.LeaseKeepAliveResponse.decode(bytes).TTL));
		});
		call.send(etcdserverpb.LeaseKeepAliveRequest.encode({ ID: Long.fromNumber(id) }).finish());
	}

	/** For ten RTTs, renews `perRtt` leases in each. Returns the median time of a renewal, in RTTs. `idOf` maps a renewal's number to its lease. */
	medianRenewal(slot, { perRtt, idOf }) {
		const { timeline } = this.world;
		const times = [];
		for (let i = 0; i < 10 * perRtt; i++) {
			const began = timeline.now;
			this.renew(slot, idOf(i), (ttl) => times.push(ttl > 0 ? (timeline.now - began) / this.rtt : null));
			this.world.runFor(Math.round(this.rtt / perRtt));
		}
		this.world.runFor(2 * SECOND);
		assert.equal(times.filter((time) => time !== null).length, 10 * perRtt);
		return times.sort((a, b) => a - b)[times.length / 2];
	}

	/** Counts from a put at `writer` to its event at `watcher`. */
	event(writer, watcher) {
		let onMessage = () => {};
		const call = this.watch(watcher, () => onMessage());
		this.world.runFor(SECOND);
		const count = this.count((done) => {
			onMessage = done;
			this.send(writer, 'KV/Put', PUT, () => {});
		});
		call.cancel();
		return count;
	}

	readsAt(slot) {
		return { get: this.unary(slot, 'KV/Range', { key: KEY }), renewal: this.renewal(slot) };
	}

	writesAt(slot) {
		return {
			put: this.unary(slot, 'KV/Put', PUT),
			txn: this.unary(slot, 'KV/Txn', { success: [{ request_put: PUT }] }),
			event: this.event(slot, slot),
		};
	}

	/** Starts a client that sends one put after another. */
	keepWriting(slot) {
		this.send(slot, 'KV/Put', PUT, () => this.keepWriting(slot));
	}

	/** Watches KEY from the current revision. */
	watch(slot, onResponse = () => {}) {
		const call = this.#open(slot, 'Watch/Watch', (bytes) => onResponse(etcdserverpb.WatchResponse.decode(bytes)));
		call.send(etcdserverpb.WatchRequest.encode({ create_request: { key: KEY } }).finish());
		return call;
	}

	/** `done` receives the response. It is not called if the request fails. */
	send(slot, method, request, done) {
		const [, name] = method.split('/');
		const bytes = etcdserverpb[`${name}Request`].encode(request).finish();
		this.world.processOf(slot).request(0, `/etcdserverpb.${method}`, bytes, (status, _text, response) => {
			if (status === 0) {
				done(etcdserverpb[`${name}Response`].decode(response));
			}
		});
	}

	/** Counts in half round trips. Returns null if the request fails. */
	count(begin) {
		const { timeline } = this.world;
		const began = timeline.now;
		let count = null;
		begin(() => {
			count ??= Math.round((2 * (timeline.now - began)) / this.rtt) / 2;
		});
		this.world.runFor(2 * SECOND);
		assert.equal(this.world.failure, null, String(this.world.failure?.error));
		return count;
	}

	#open(slot, method, onMessage) {
		const message = (bytes) => {
			onMessage(bytes);
			return true;
		};
		return openCall(this.world.processOf(slot), this.world.timeline, 0, `/etcdserverpb.${method}`, { message, ended: () => {} });
	}
}
