import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '../../../../src/base/assert.ts';
import type { Slot } from '../../../../src/base/brand.ts';
import { toIndex } from '../../../../src/base/brand.ts';
import { CODES } from '../../../../src/base/error-codes.ts';
import { LEASE_BATCHES_MAX, LEASES_PER_REQUEST_MAX } from '../../../../src/base/limits.ts';
import type { LeaseRequestMessage } from '../../../../src/protocol/lease-messages.ts';
import { bootstrap } from '../../../../src/state/members/table.ts';
import { ApiHarness, NO_MEMBER, REQUEST_TICKS, SELF } from './api-harness.ts';

const OTHER = 1 as Slot;
const THIRD = 3 as Slot;

/** An API worker whose store has three members. */
function openWorker(): { readonly harness: ApiHarness; readonly results: [number, number, number][]; request(id: bigint, renew?: boolean): void } {
	const harness = new ApiHarness({ requestsMax: 5_000 });
	const member = (slot: Slot) => ({ slot, id: `a${slot}`, name: '', peerUrls: [`http://m${slot}:1`], clientUrls: [], learner: false });
	const members = [OTHER, SELF, THIRD].map(member);
	must(harness.engines.get(1), 'the store').write((view) => bootstrap(view, { clusterId: 'c', members }, toIndex(1)));
	const results: [number, number, number][] = [];
	const request = (id: bigint, renew = true): void => harness.actor.worker.requestLease(id, renew, (...row) => results.push(row));
	return { harness, results, request };
}

function takeRequests(harness: ApiHarness): LeaseRequestMessage[] {
	return harness.take('lease_request' as never) as unknown as LeaseRequestMessage[];
}

test('api: leases: on the leader, requests go to the local store, one message per lease', () => {
	const { harness, results, request } = openWorker();
	harness.leader(SELF);
	request(7n);
	request(8n, false);
	harness.iterate();
	const messages = takeRequests(harness);
	assert.deepEqual(
		messages.map(({ by, ids, renew }) => [by, ids, renew]),
		[
			['api', [7n], true],
			['api', [8n], false],
		],
	);
	for (const { requestId } of messages.toReversed()) {
		harness.actor.receive({ kind: 'lease_response', requestId, code: 0, remaining: [5], granted: [9] });
	}
	assert.deepEqual(results, [
		[0, 5, 9],
		[0, 5, 9],
	]);
	assert.equal(harness.queries.length, 0);
});

test('api: leases: a remote leader is queried on its peer port, in separate batches for renewals and queries', () => {
	const { harness, results, request } = openWorker();
	harness.leader(OTHER);
	request(7n);
	request(8n);
	request(9n, false);
	harness.iterate();
	assert.deepEqual(
		harness.queries.map(({ leader, query }) => [leader.id, query.ids, query.renew]),
		[
			['a1', [7n, 8n], true],
			['a1', [9n], false],
		],
	);
	harness.queries[0]?.done({ code: 0, remaining: [3, 0], granted: [4, 0] });
	assert.deepEqual(results, [
		[0, 3, 4],
		[0, 0, 0],
	]);
});

/** Returns a worker at a follower that has received one renewal in each of `count` iterations. */
function renewOneByOne(count: number) {
	const worker = openWorker();
	worker.harness.leader(OTHER);
	for (let id = 1; id <= count; id++) {
		worker.request(BigInt(id));
		worker.harness.iterate();
	}
	return worker;
}

test('api: leases: a renewal does not wait for the response to an earlier batch', () => {
	const { harness, results } = renewOneByOne(2);
	harness.queries[1].done({ code: 0, remaining: [2], granted: [2] });
	assert.deepEqual(results, [[0, 2, 2]]);
});

test('api: leases: batches grow with the requests in flight, and their number is bounded', () => {
	const { harness } = renewOneByOne(100);
	assert.deepEqual(
		harness.queries.map(({ query }) => query.ids.length),
		[1, 1, 1, 1, 1, 2, 2, 3],
	);
});

test('api: leases: the requests beyond the limit on batches follow the next response', () => {
	const { harness } = renewOneByOne(100);
	harness.queries[0].done({ code: 0, remaining: [1], granted: [1] });
	harness.iterate();
	assert.equal(harness.queries[LEASE_BATCHES_MAX].query.ids.length, 88);
});

test('api: leases: a batch has a bounded number of leases, and the rest follow', () => {
	const { harness, request } = openWorker();
	harness.leader(OTHER);
	for (let id = 1n; id <= BigInt(LEASES_PER_REQUEST_MAX) + 5n; id++) {
		request(id);
	}
	harness.iterate();
	const rows = Array.from({ length: LEASES_PER_REQUEST_MAX }, () => 1);
	assert.equal(harness.queries[0]?.query.ids.length, LEASES_PER_REQUEST_MAX);
	harness.queries[0]?.done({ code: 0, remaining: rows, granted: rows });
	harness.iterate();
	assert.equal(harness.queries[1]?.query.ids.length, 5);
});

test('api: leases: a request is retried after a tick if there is no response, or the member is not the leader or is busy', () => {
	const refusals = [CODES.not_leader, CODES.too_many_requests].map(({ code }) => ({ code, remaining: [], granted: [] }));
	for (const response of [null, ...refusals]) {
		const { harness, results, request } = openWorker();
		harness.leader(OTHER);
		request(7n);
		harness.iterate();
		harness.queries[0]?.done(response);
		harness.iterate();
		assert.equal(harness.queries.length, 1);
		harness.ticks(1);
		harness.iterate();
		assert.equal(harness.queries.length, 2);
		harness.queries[1]?.done({ code: 0, remaining: [1], granted: [2] });
		assert.deepEqual(results, [[0, 1, 2]]);
	}
});

test("api: leases: pending requests are resent to a new leader, and the old leader's delayed response is ignored", () => {
	const { harness, results, request } = openWorker();
	harness.leader(OTHER);
	request(7n);
	harness.iterate();
	harness.leader(THIRD);
	assert.deepEqual(harness.queries[1]?.leader.id, 'a3');
	harness.queries[0]?.done({ code: 0, remaining: [9], granted: [9] });
	assert.deepEqual(results, []);
	harness.queries[1]?.done({ code: 0, remaining: [1], granted: [2] });
	assert.deepEqual(results, [[0, 1, 2]]);
});

test('api: leases: without a leader, a request waits for one and eventually times out', () => {
	const { harness, results, request } = openWorker();
	request(7n);
	harness.iterate();
	harness.leader(NO_MEMBER);
	harness.ticks(REQUEST_TICKS - 1);
	assert.deepEqual(results, []);
	harness.leader(SELF);
	assert.equal(takeRequests(harness).length, 1);
	harness.ticks(2);
	assert.deepEqual(results, [[CODES.timeout.code, 0, 0]]);
});

test('api: leases: a rejection by the local store for too many requests is final', () => {
	const { harness, results, request } = openWorker();
	harness.leader(SELF);
	request(7n);
	harness.iterate();
	const [{ requestId }] = takeRequests(harness);
	harness.actor.receive({ kind: 'lease_response', requestId, code: CODES.too_many_requests.code, remaining: [], granted: [] });
	assert.deepEqual(results, [[CODES.too_many_requests.code, 0, 0]]);
});

test('api: leases: a draining worker completes pending requests, and accepts no new ones', () => {
	const { harness, results, request } = openWorker();
	harness.leader(OTHER);
	request(7n);
	harness.iterate();
	harness.actor.drain();
	assert.equal(harness.actor.isDrained(), false);
	request(8n);
	assert.deepEqual(results, [[CODES.stopped.code, 0, 0]]);
	harness.ticks(3);
	assert.equal(results.length, 2);
	assert.equal(harness.actor.isDrained(), true);
});

test('api: leases: a renewal in flight waits through an election, and then goes to the new leader', () => {
	const { harness, results, request } = openWorker();
	harness.leader(OTHER);
	request(7n);
	harness.iterate();
	harness.leader(NO_MEMBER, 2);
	harness.queries[0]?.done(null);
	harness.ticks(2);
	harness.leader(THIRD, 2);
	harness.queries[1]?.done({ code: 0, remaining: [9], granted: [9] });
	assert.deepEqual([harness.queries.map(({ leader }) => leader.slot), results], [[OTHER, THIRD], [[0, 9, 9]]]);
});

test("api: leases: a request to a remote leader carries the raft actor's current term", () => {
	const { harness, request } = openWorker();
	harness.leader(OTHER, 4);
	request(7n);
	harness.iterate(5);
	assert.deepEqual(harness.queries[0].query.witness, { member: SELF, term: 5 });
});

/** Sends a renewal for which this member confirms the term, and lets the leader respond. */
function unconfirmedRenewal() {
	const { harness, results, request } = openWorker();
	harness.leader(OTHER);
	request(7n);
	harness.actor.endIteration();
	const [{ requestId, about: readId }] = harness.take('query');
	harness.actor.receive({ kind: 'query_result', requestId, result: { member: SELF, term: 1, match: 0, confirmsTerm: true } });
	harness.queries[0].done({ code: 0, remaining: [9], granted: [9] });
	return { harness, results, readId };
}

test("api: leases: the leader's response waits for the read that confirms its term", () => {
	const { harness, results, readId } = unconfirmedRenewal();
	assert.deepEqual(results, []);
	harness.actor.receive({ kind: 'read_granted', requestId: readId, index: 1 });
	assert.deepEqual(results, [[0, 9, 9]]);
});

test('api: leases: a renewal is repeated if that read is rejected', () => {
	const { harness, results, readId } = unconfirmedRenewal();
	harness.actor.receive({ kind: 'refused', requestId: readId, code: CODES.leader_changed.code });
	harness.ticks(1);
	harness.iterate();
	assert.deepEqual([results, harness.queries.length], [[], 2]);
});
