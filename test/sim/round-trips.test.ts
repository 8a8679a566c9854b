/** Counts the network round trips of each kind of request, in healthy clusters and under faults. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { CountingCluster, grantOf, KEY, LEASE } from './counting-cluster.ts';
import { MILLISECOND, SECOND } from './timeline.ts';

const reads = (count) => ({ get: count, renewal: count });
const writes = (count) => ({ put: count, txn: count, event: count });
const isWithin = (counts, most) => Object.values(counts).every((count) => count !== null && count <= most);

function healthyClusters(placement) {
	for (const voters of [3, 5, 7]) {
		test(`sim: round trips: with ${voters} voters, a get and a renewal take one on every voter and on a read replica`, () => {
			const cluster = new CountingCluster(placement, voters, { hasReplica: true });
			assert.deepEqual(
				[cluster.leader, ...cluster.followers, cluster.replica].map((slot) => cluster.readsAt(slot)),
				Array(voters + 1).fill(reads(1)),
			);
		});

		test(`sim: round trips: with ${voters} voters under writes, reads take no more than the leader's round would`, () => {
			const cluster = new CountingCluster(placement, voters, { hasReplica: true });
			const [writer, other] = cluster.followers;
			cluster.keepWriting(cluster.leader);
			cluster.keepWriting(writer);
			for (let i = 0; i < 4; i++) {
				cluster.world.runFor(cluster.rtt / 4);
				const [atLeader, atWriter, atOther, atReplica] = [cluster.leader, writer, other, cluster.replica].map((slot) => cluster.readsAt(slot));
				assert.deepEqual(atLeader, reads(1));
				assert.ok(isWithin([...Object.values(atWriter), ...Object.values(atOther)], voters === 3 ? 1 : 2), JSON.stringify({ atWriter, atOther }));
				assert.ok(isWithin(atWriter, 2) && isWithin(atOther, 2) && isWithin(atReplica, 2), JSON.stringify({ atWriter, atOther, atReplica }));
			}
		});
	}

	test('sim: round trips: with three voters, a write takes one on every member', () => {
		const cluster = new CountingCluster(placement, 3);
		assert.deepEqual(
			[1, 2, 3].map((slot) => cluster.writesAt(slot)),
			[writes(1), writes(1), writes(1)],
		);
	});

	test("sim: round trips: a follower's watcher gets the leader's write after half a round trip, and the other follower's after one", () => {
		const cluster = new CountingCluster(placement, 3);
		const [watcher, other] = cluster.followers;
		assert.deepEqual([cluster.event(cluster.leader, watcher), cluster.event(other, watcher)], [0.5, 1]);
	});

	test('sim: round trips: with five voters, a write takes one on the leader and two on a follower', () => {
		const cluster = new CountingCluster(placement, 5);
		assert.deepEqual([cluster.writesAt(cluster.leader), cluster.writesAt(cluster.followers[0])], [writes(1), writes(2)]);
	});
}

/** A cluster of three in which every member has a client that keeps writing. */
function busyCluster(placement) {
	const cluster = new CountingCluster(placement, 3);
	for (const slot of [1, 2, 3]) {
		cluster.keepWriting(slot);
		cluster.world.runFor(Math.round(cluster.rtt / 3));
	}
	return cluster;
}

function renewalsDuringWrites(placement) {
	for (const [leases, perRtt] of [
		[1, 3],
		[1, 30],
		[30, 3],
		[30, 30],
	]) {
		test(`sim: round trips: during writes, ${perRtt} renewals per RTT of ${leases} leases at a follower take about one`, () => {
			const cluster = busyCluster(placement);
			for (let id = 100; id < 100 + leases; id++) {
				cluster.send(cluster.leader, 'Lease/LeaseGrant', grantOf(id), () => {});
				cluster.world.runFor(cluster.rtt / 4);
			}
			cluster.world.runFor(SECOND);
			const median = cluster.medianRenewal(cluster.followers[0], { perRtt, idOf: (i) => 100 + (i % leases) });
			assert.ok(median <= 1.25, `${median} RTTs`);
		});
	}

	test('sim: round trips: a renewal at a follower does not wait for the grants and revocations of other leases', () => {
		const cluster = busyCluster(placement);
		const cycle = (slot, id) =>
			cluster.send(slot, 'Lease/LeaseGrant', grantOf(id), () => cluster.send(slot, 'Lease/LeaseRevoke', grantOf(id), () => cycle(slot, id)));
		for (const slot of [1, 2, 3]) {
			cycle(slot, 100 + slot);
		}
		const median = cluster.medianRenewal(cluster.followers[0], { perRtt: 3, idOf: () => LEASE });
		assert.ok(median <= 1.25, `${median} RTTs`);
	});

	test('sim: round trips: during writes, a TTL query with keys takes one on every member', () => {
		const cluster = busyCluster(placement);
		assert.deepEqual(
			[1, 2, 3].map((slot) => cluster.unary(slot, 'Lease/LeaseTimeToLive', { ID: grantOf(LEASE).ID, keys: true })),
			[1, 1, 1],
		);
	});

	// The link from the acknowledging follower to the leader hangs, so the leader cannot learn of the commit from it.
	for (const [method, id, ttl] of [
		['LeaseRevoke', LEASE, 0],
		['LeaseGrant', 8, 3_600],
	]) {
		test(`sim: round trips: a renewal sees a ${method} that another follower has acknowledged on a promise`, () => {
			const cluster = busyCluster(placement);
			const { world, leader, rtt } = cluster;
			const [writer, renewer] = cluster.followers;
			const ttls = [];
			world.member(renewer).log.addedMicroseconds = 3 * rtt;
			cluster.send(writer, `Lease/${method}`, grantOf(id), () => cluster.renew(renewer, id, (result) => ttls.push(result)));
			world.runFor(0.75 * rtt);
			world.network.clog(writer, leader, 3 * rtt);
			world.runFor(3 * SECOND);
			assert.deepEqual(ttls, [ttl]);
		});
	}

	test('sim: round trips: a renewal fails if it reaches the leader after a revocation that is not yet committed', () => {
		const cluster = new CountingCluster(placement, 3);
		const ttls = [];
		cluster.send(cluster.leader, 'Lease/LeaseRevoke', grantOf(LEASE), () => {});
		cluster.renew(cluster.followers[0], LEASE, (ttl) => ttls.push(ttl));
		cluster.world.runFor(2 * SECOND);
		assert.deepEqual(ttls, [0]);
	});
}

function faultyClusters(placement) {
	test('sim: round trips: with two of five voters hung, reads at a follower still take one', () => {
		const cluster = new CountingCluster(placement, 5);
		for (const slot of cluster.followers.slice(2)) {
			cluster.world.member(slot).pause(600 * SECOND);
		}
		assert.deepEqual(cluster.readsAt(cluster.followers[0]), reads(1));
	});

	test("sim: round trips: a follower whose links to the other followers hang uses the leader's round until they work again", () => {
		const cluster = new CountingCluster(placement, 5);
		const [reader, ...others] = cluster.followers;
		for (const other of others) {
			cluster.world.network.clog(other, reader, 6 * SECOND);
		}
		assert.notEqual(cluster.unary(reader, 'KV/Range', { key: KEY }), null);
		assert.deepEqual([cluster.readsAt(reader), cluster.readsAt(reader)], [reads(2), reads(1)]);
	});

	const faults = { hung: (member) => member.pause(600 * SECOND), down: (member) => member.crash('it is killed') };
	for (const [fault, inject] of Object.entries(faults)) {
		for (const slow of ['leader', 'follower']) {
			test(`sim: round trips: with one member ${fault} and fsyncs of 300 ms on the ${slow}, reads take at most two`, () => {
				const cluster = new CountingCluster(placement, 3, { hasReplica: true, rtt: 20 * MILLISECOND });
				const { world, leader, replica } = cluster;
				const [follower, away] = cluster.followers;
				cluster.watch(follower);
				cluster.watch(away);
				world.runFor(SECOND);
				world.member({ leader, follower }[slow]).log.addedMicroseconds = 300 * MILLISECOND;
				inject(world.member(away));
				cluster.keepWriting(leader);
				world.runFor(700 * MILLISECOND);
				for (const slot of [follower, leader, replica]) {
					const counts = { ...cluster.readsAt(slot), serializable: cluster.unary(slot, 'KV/Range', { key: KEY, serializable: true }) };
					assert.ok(isWithin(counts, 2), JSON.stringify({ slot, leader, ...counts }));
				}
			});
		}
	}
}

for (const placement of ['own', 'single']) {
	describe(`sim: round trips with --placement ${placement}`, () => {
		healthyClusters(placement);
		renewalsDuringWrites(placement);
		faultyClusters(placement);
	});
}
