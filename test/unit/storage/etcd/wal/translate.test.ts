import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COMMAND_KIND } from '../../../../../src/protocol/command.ts';
import { NO_COMMAND } from '../../../../../src/protocol/etcd-entry.ts';
import { decodeLeaseGrant } from '../../../../../src/protocol/etcdpb/lease-codec.ts';
import { decodeAddMember, decodePublish } from '../../../../../src/state/members/commands.ts';
import { decodeV2Request, V2_OPERATION } from '../../../../../src/state/v2/request-codec.ts';
import { touchesOtherStores, translateEntry } from '../../../../../src/storage/etcd/wal/translate.ts';
import { message } from '../../../../support/from-etcd/etcd-folder.ts';

const SHARED = { minLeaseTtlSeconds: 2, learnersMax: 1 };
const HEADER = [100, message([1, 7], [2, 'ann'], [3, 5])] as const;

function translate(data: Uint8Array, type = 0, updateDirectories = true) {
	return translateEntry({ index: 9, term: 1, type, data }, { ...SHARED, updateDirectories });
}

test('etcd wal: a put becomes the same command, with the identity of its user', () => {
	const put = message([1, 'k'], [2, 'v']);
	assert.deepEqual(translate(message([4, put], HEADER)), { kind: COMMAND_KIND.put, identity: { user: 'ann', revision: 5 }, body: put, v2Indexes: 0 });
});

test("etcd wal: reads, authentication requests and a new leader's empty entry become no-ops", () => {
	for (const data of [new Uint8Array(0), message([3, message([1, 'k'])], HEADER), message([1012, message([1, 'ann'], [2, 'pw'])])]) {
		assert.deepEqual([translate(data).kind, translate(data).body.length], [NO_COMMAND, 0]);
	}
});

test("etcd wal: a lease's TTL is raised to this member's minimum", () => {
	const { body } = translate(message([8, message([1, 1], [2, 77])]));
	assert.deepEqual(decodeLeaseGrant(body), { kind: 'lease_grant', id: 77n, ttl: 2 });
});

test('etcd wal: the slot of an added member is derived from its ID', () => {
	const context = '{"id":10,"peerURLs":["http://b:2380","http://a:2380"],"isPromote":false}';
	const { kind, body, v2Indexes } = translate(message([1, 5], [2, 3], [3, 10], [4, context]), 1);
	assert.deepEqual([kind, v2Indexes], [COMMAND_KIND.add_member, 1]);
	const { slot, ...fields } = decodeAddMember(body);
	assert.deepEqual(fields, { id: 'a', peerUrls: ['http://a:2380', 'http://b:2380'], learner: true, learnersMax: 1 });
	assert.equal(slot, decodeAddMember(translate(message([2, 0], [3, 10], [4, '{"peerURLs":["http://c:1"]}']), 1).body).slot);
});

test("etcd wal: a learner's promotion, whose peerURLs are null, becomes a promote command", () => {
	const context = '{"id":10,"peerURLs":null,"isPromote":true}';
	assert.equal(translate(message([2, 0], [3, 10], [4, context]), 1).kind, COMMAND_KIND.promote_member);
});

test('etcd wal: a v2 write becomes a v2 command without the /1 prefix', () => {
	const { body } = translate(message([1, 3], [2, 'PUT'], [3, '/1/a/b'], [4, 'x'], [6, 'old'], [8, 1], [9, 1_700_000_000_123_456_789n]));
	const request = decodeV2Request(body);
	assert.deepEqual(
		[request?.operation, Buffer.from(request?.path ?? []).toString(), request?.expiration],
		[V2_OPERATION.compare_and_swap, '/a/b', 1_700_000_000_123],
	);
});

test('etcd wal: a v2 update can change a directory if etcd 3.4 wrote it, but not if 3.5 did', () => {
	const update = message([1, 3], [2, 'PUT'], [3, '/1/a'], [5, 1], [8, 1], [9, 1_700_000_000_123_456_789n]);
	const filesOnly = [true, false].map((updateDirectories) => decodeV2Request(translate(update, 0, updateDirectories).body)?.filesOnly);
	assert.deepEqual(filesOnly, [undefined, true]);
});

test('etcd wal: member attributes that etcd 3.4 writes under /0 become a publish command', () => {
	const { kind, body, v2Indexes } = translate(message([2, 'PUT'], [3, '/0/members/a/attributes'], [4, '{"name":"m1","clientURLs":["http://c:1"]}']));
	assert.deepEqual([kind, v2Indexes, decodePublish(body)], [COMMAND_KIND.publish, 1, { id: 'a', name: 'm1', clientUrls: ['http://c:1'] }]);
});

test('etcd wal: a request type unknown to etcd 3.7 is rejected with its number', () => {
	assert.throws(() => translate(message([1400, 'x'], HEADER)), /cannot take over entry 9 of etcd's WAL: unknown request type 1400/);
});

test('etcd wal: a plaintext password from etcd 3.4 is rejected and not printed', () => {
	const add = message([1100, message([1, 'ann'], [2, 'secret'])], HEADER);
	assert.throws(
		() => translate(add),
		(error) => error instanceof Error && /entry 9 of etcd's WAL contains a password/.test(error.message) && !error.message.includes('secret'),
	);
});

test('etcd wal: member attributes and the cluster version are recognized with or without a preceding header', () => {
	const requests = [[1301, message([1, 7])] as const, [1300, message([1, '3.7.0'])] as const, [1100, 'x'] as const, [4, 'x'] as const];
	const touches = (data: Uint8Array): boolean => touchesOtherStores({ index: 9, term: 1, type: 0, data });
	assert.deepEqual(
		requests.map((request) => [touches(message(request)), touches(message(HEADER, request))]),
		[
			[true, true],
			[true, true],
			[false, false],
			[false, false],
		],
	);
});
