/** What local requests see after a follower has acknowledged a write: at the leader at once, and at the other followers after half an RTT. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import Long from 'long';
import { etcdserverpb } from '../../src/protocol/etcdpb/generated/messages.js';
import { CountingCluster, KEY, PUT } from './counting-cluster.ts';

const SERIALIZABLE = { key: KEY, serializable: true };
const revisionOf = ({ header }) => header.revision.toNumber();
const unary = (method, request) => (cluster, slot) => (done) => cluster.send(slot, method, request, done);

/** Each function prepares a request, and returns the function that sends it. */
const REQUESTS = {
	'serializable get': unary('KV/Range', SERIALIZABLE),
	'txn with only a comparison': unary('KV/Txn', { compare: [{ key: KEY, target: 2, mod_revision: Long.ONE }] }),
	HashKV: unary('Maintenance/HashKV', {}),
	Status: unary('Maintenance/Status', {}),
	'lease list': unary('Lease/LeaseLeases', {}),
	'watch from revision 0': (cluster, slot) => (done) => {
		const call = cluster.watch(slot, (response) => {
			call.cancel();
			done(response);
		});
	},
	progress: (cluster, slot) => {
		let onProgress = () => {};
		const call = cluster.watch(slot, (response) => !response.created && response.events.length === 0 && onProgress(response));
		return (done) => {
			onProgress = done;
			call.send(etcdserverpb.WatchRequest.encode({ progress_request: {} }).finish());
		};
	},
};

/** Returns the names of the requests whose response has an older revision than the write. */
function missesAt(cluster, slot, delay) {
	return Object.keys(REQUESTS).filter((name) => {
		const send = REQUESTS[name](cluster, slot);
		const seen = cluster.count((done) =>
			cluster.send(cluster.followers[0], 'KV/Put', PUT, (put) =>
				cluster.world.timeline.after(delay, () => send((response) => revisionOf(response) === revisionOf(put) && done())),
			),
		);
		return seen === null;
	});
}

for (const placement of ['own', 'single']) {
	for (const voters of [3, 5]) {
		test(`sim: acknowledged writes: ${placement}, ${voters} voters: the leader has a follower's write at once`, () => {
			const cluster = new CountingCluster(placement, voters);
			assert.deepEqual(missesAt(cluster, cluster.leader, 0), []);
		});

		test(`sim: acknowledged writes: ${placement}, ${voters} voters: another follower has it after half an RTT`, () => {
			const cluster = new CountingCluster(placement, voters);
			assert.deepEqual(missesAt(cluster, cluster.followers[1], cluster.rtt / 2), []);
		});
	}

	test(`sim: acknowledged writes: ${placement}: a leader without a quorum serves local reads, and waits only once`, () => {
		const cluster = new CountingCluster(placement, 3);
		const { leader, followers, world } = cluster;
		cluster.send(followers[0], 'KV/Put', PUT, () => {});
		world.runFor(0.75 * cluster.rtt);
		for (const follower of followers) {
			world.network.cut(follower, leader);
		}
		const read = (done) => cluster.send(leader, 'KV/Range', SERIALIZABLE, done);
		const count = cluster.count((done) => read(() => read(done)));
		assert.ok(count >= 2.5 && count <= 3, `two reads took ${count} round trips of 200 ms`);
	});

	test(`sim: acknowledged writes: ${placement}: a watch that waits gets a later write, even if both writes are applied together`, () => {
		const cluster = new CountingCluster(placement, 3);
		const { leader, followers, world } = cluster;
		const values = [];
		cluster.send(followers[0], 'KV/Put', PUT, () => {});
		world.runFor(0.75 * cluster.rtt);
		for (const follower of followers) {
			world.network.clog(follower, leader, 1.5 * cluster.rtt);
		}
		cluster.watch(leader, ({ events }) => values.push(...events.map(({ kv }) => Buffer.from(kv.value).toString())));
		world.runFor(0.1 * cluster.rtt);
		cluster.unary(leader, 'KV/Put', { key: KEY, value: Buffer.from('later') });
		assert.equal(values.at(-1), 'later');
	});
}
