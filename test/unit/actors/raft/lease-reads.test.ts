import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LeaseReads } from '../../../../src/actors/raft/lease-reads.ts';
import { COMMAND_KIND } from '../../../../src/protocol/command.ts';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { encodeLeaseGrant } from '../../../../src/protocol/etcdpb/lease-codec.ts';
import { encodeLeaseExpire } from '../../../../src/protocol/etcdpb/lease-ids.ts';
import { command, putCommand } from '../store/store-harness.ts';

const READ_INDEX = 99;
const grant = (id) => command({ kind: COMMAND_KIND.lease_grant, body: encodeLeaseGrant({ id, ttl: 5 }) });
const revoke = (id) => command({ kind: COMMAND_KIND.lease_revoke, body: pb.LeaseRevokeRequest.encode({ ID: Number(id) }).finish() });
const expire = (ids) => command({ kind: COMMAND_KIND.lease_expire, body: encodeLeaseExpire(ids) });

/** The entries get the indexes 1, 2, and so on. */
function readsAfter(...payloads) {
	const reads = new LeaseReads();
	reads.appended(payloads.map((data, i) => ({ index: i + 1, data })));
	return reads;
}

function indexFor(reads, ids) {
	reads.begin({ requestId: 1, ids });
	return reads.end({ kind: 'read_granted', requestId: 1, index: READ_INDEX }).index;
}

test('raft actor: lease reads: a read waits for the last grant, revocation or expiry of its own leases', () => {
	const reads = readsAfter(grant(1n), grant(2n), revoke(2n), expire([3n, 4n]), putCommand('k'), new Uint8Array(0));
	assert.deepEqual(
		[[1n], [2n], [4n], [5n], [2n, 1n]].map((ids) => indexFor(reads, ids)),
		[1, 3, 4, 0, 3],
	);
});

test('raft actor: lease reads: only applied entries are forgotten', () => {
	const reads = readsAfter(grant(1n), grant(2n), revoke(1n));
	reads.applied(2);
	assert.deepEqual([indexFor(reads, [1n]), indexFor(reads, [2n])], [3, 0]);
});

test('raft actor: lease reads: a read from before the leadership keeps its read index', () => {
	assert.equal(readsAfter().end({ kind: 'read_granted', requestId: 1, index: READ_INDEX }).index, READ_INDEX);
});
