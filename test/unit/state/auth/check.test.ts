/** Tests authorization at apply time, where every member enforces it. Security advisories are cited by ID. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toTerm } from '../../../../src/base/brand.ts';
import { COMMAND_KIND, type CommandKind, decodeCommand, encodeCommand } from '../../../../src/protocol/command.ts';
import { encodeRaise } from '../../../../src/protocol/etcdpb/alarm-codec.ts';
import { etcdserverpb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { encodeCompact } from '../../../../src/protocol/etcdpb/kv-codec.ts';
import { encodeLeaseGrant } from '../../../../src/protocol/etcdpb/lease-codec.ts';
import { encodeLeaseExpire } from '../../../../src/protocol/etcdpb/lease-ids.ts';
import { longFromBigint } from '../../../../src/protocol/etcdpb/long-id.ts';
import { checkRange } from '../../../../src/state/auth/check.ts';
import { checkLeaseList, checkLeaseWrite, checkTimeToLive } from '../../../../src/state/auth/check-lease.ts';
import { checkKnown, checkRoot } from '../../../../src/state/auth/check-user.ts';
import { ANONYMOUS, MEMBER_IDENTITY } from '../../../../src/state/auth/identity.ts';
import { LEASES } from '../../../../src/state/mvcc/lease-tree.ts';
import { AuthStore, bytes, nameOf } from './fixture.ts';

const LEASE = 7n;
type Op = etcdserverpb.RequestOp.$Properties;

/** ann can read and write under a/. ben can read under b/ and write b/w. */
function storeWithUsers(): AuthStore {
	const store = AuthStore.enabled();
	store.addUserWithRole('ann', ['readWrite', 'a/', 'a0']);
	store.addUserWithRole('ben', ['read', 'b/', 'b0'], ['write', 'b/w']);
	store.must(COMMAND_KIND.lease_grant, encodeLeaseGrant({ id: LEASE, ttl: 60 }));
	return store;
}

function withLease(key: string): AuthStore {
	const store = storeWithUsers();
	assert.equal(store.put(key, MEMBER_IDENTITY, { lease: longFromBigint(LEASE) }), 'ok');
	return store;
}

function putOp(key: string, more: etcdserverpb.PutRequest.$Properties = {}): Op {
	return { request_put: { key: bytes(key), value: bytes('v'), ...more } };
}

function nested(op: Op, depth: number): Op {
	return depth === 0 ? op : { request_txn: { success: [nested(op, depth - 1)] } };
}

function lease(store: AuthStore, user: string, check: typeof checkLeaseList): string {
	const { table } = store;
	return nameOf(store.engine.read((view) => check(table, { user, revision: table.revision }, view)));
}

test('auth: check: a put on a writable key is allowed', () => {
	const store = storeWithUsers();
	assert.equal(store.put('a/1', store.as('ann')), 'ok');
});

test('auth: check: a put on a read-only key is denied', () => {
	const store = storeWithUsers();
	assert.equal(store.put('b/1', store.as('ben')), 'permission_denied');
});

test('auth: check: a put with prev_kv needs read permission', () => {
	const store = AuthStore.enabled();
	store.addUserWithRole('ann', ['write', 'a']);
	assert.deepEqual([store.put('a', store.as('ann')), store.put('a', store.as('ann'), { prev_kv: true })], ['ok', 'permission_denied']);
});

test('auth: check: an anonymous caller is rejected', () => {
	assert.equal(storeWithUsers().put('a/1', ANONYMOUS), 'user_empty');
});

test('auth: check: an unknown user is denied', () => {
	const store = storeWithUsers();
	assert.equal(store.put('a/1', store.as('zoe')), 'permission_denied');
});

test('auth: check: root may do everything', () => {
	const store = storeWithUsers();
	assert.equal(store.put('zzz', store.as('root')), 'ok');
});

test('auth: check: nothing is checked while auth is disabled', () => {
	const store = storeWithUsers();
	store.disable();
	assert.equal(store.put('zzz', ANONYMOUS), 'ok');
});

test('auth: check: any auth change makes earlier auth revisions stale', () => {
	const store = storeWithUsers();
	const identity = store.as('ann');
	store.addRole('another');
	assert.equal(store.put('a/1', identity), 'auth_old_revision');
});

test('auth: check: a stale auth revision is rejected even for root', () => {
	const store = storeWithUsers();
	const identity = store.as('root');
	store.addRole('another');
	assert.equal(store.put('a/1', identity), 'auth_old_revision');
});

test('auth: check: a revocation applies to a put that is in flight', () => {
	const store = storeWithUsers();
	store.revokeRole('ann', 'ann');
	assert.equal(store.put('a/1', store.as('ann')), 'permission_denied');
});

test('auth: check: a delete needs permission on its whole range', () => {
	const store = storeWithUsers();
	assert.deepEqual([store.deleteRange('a/', 'a0', store.as('ann')), store.deleteRange('a/', 'a1', store.as('ann'))], ['ok', 'permission_denied']);
});

test('auth: check: a delete with prev_kv needs read permission', () => {
	const store = AuthStore.enabled();
	store.addUserWithRole('ann', ['write', 'a']);
	assert.deepEqual([store.deleteRange('a', '', store.as('ann')), store.deleteRange('a', '', store.as('ann'), true)], ['ok', 'permission_denied']);
});

test('auth: txn: a compare is a read', () => {
	const store = storeWithUsers();
	assert.equal(store.txn({ compare: [{ key: bytes('b/1'), target: 0 }], success: [putOp('a/1')] }, store.as('ann')), 'permission_denied');
});

test('auth: txn: a compare of a range is a read of all of it', () => {
	const store = storeWithUsers();
	const compare = [{ key: bytes('a/'), range_end: bytes('\0'), target: 0 }];
	assert.equal(store.txn({ compare, success: [putOp('a/1')] }, store.as('ann')), 'permission_denied');
});

test('auth: txn: the branch that is not taken is checked too', () => {
	const store = storeWithUsers();
	assert.equal(store.txn({ success: [putOp('a/1')], failure: [putOp('zzz')] }, store.as('ann')), 'permission_denied');
});

test('auth: txn: an empty txn from an anonymous caller is rejected', () => {
	assert.equal(storeWithUsers().txn({}, ANONYMOUS), 'user_empty');
});

const FORBIDDEN: readonly (readonly [string, Op])[] = [
	['a put', putOp('zzz')],
	['a range', { request_range: { key: bytes('zzz') } }],
	['a deletion', { request_delete_range: { key: bytes('zzz') } }],
	['a compare', { request_txn: { compare: [{ key: bytes('zzz'), target: 0 }] } }],
];

for (const [what, op] of FORBIDDEN) {
	test(`auth: txn: CVE-2026-33343: ${what} in a deeply nested txn is checked`, () => {
		const store = storeWithUsers();
		const identity = store.as('ann');
		assert.deepEqual(
			[1, 3, 30].map((depth) => store.txn({ success: [putOp('a/1'), nested(op, depth)] }, identity)),
			['permission_denied', 'permission_denied', 'permission_denied'],
		);
	});
}

test('auth: txn: CVE-2026-44283: a put with prev_kv in a txn needs read permission', () => {
	const store = storeWithUsers();
	assert.equal(store.txn({ success: [putOp('b/w', { prev_kv: true })] }, store.as('ben')), 'ok');
	store.revoke('ben', bytes('b/'), bytes('b0'));
	assert.equal(store.txn({ success: [putOp('b/w', { prev_kv: true })] }, store.as('ben')), 'permission_denied');
});

test('auth: txn: CVE-2026-44283: a put in a txn cannot use a lease that has unwritable keys', () => {
	const store = withLease('b/w');
	const op = putOp('a/1', { lease: longFromBigint(LEASE) });
	assert.deepEqual(
		[store.txn({ success: [op] }, store.as('ann')), store.txn({ success: [nested(op, 2)] }, store.as('ann'))],
		['permission_denied', 'permission_denied'],
	);
});

test("auth: txn: a lease's keys are scanned once, however many puts use the lease", (t) => {
	const store = withLease('a/0');
	const [first, second, third] = ['a/1', 'a/2', 'a/3'].map((key) => putOp(key, { lease: longFromBigint(LEASE) }));
	const scans = t.mock.method(LEASES, 'scanKeys');
	assert.equal(store.txn({ success: [first, nested(second, 2)], failure: [third] }, store.as('ann')), 'ok');
	assert.equal(scans.mock.callCount(), 1);
});

test('auth: txn: a lease that was checked exempts neither the key of a later put, nor another lease', () => {
	const store = withLease('b/w');
	store.must(COMMAND_KIND.lease_grant, encodeLeaseGrant({ id: 8n, ttl: 60 }));
	const own = { lease: longFromBigint(8n) };
	const laterPuts = [putOp('b/1', own), putOp('a/2', { lease: longFromBigint(LEASE) }), putOp('a/2', own)];
	const outcomes = laterPuts.map((later) => store.txn({ success: [putOp('a/1', own), later] }, store.as('ann')));
	assert.deepEqual(outcomes, ['permission_denied', 'permission_denied', 'ok']);
});

test('auth: leases: a put cannot use a lease that has unwritable keys', () => {
	const store = withLease('b/w');
	assert.equal(store.put('a/1', store.as('ann'), { lease: longFromBigint(LEASE) }), 'permission_denied');
});

test('auth: leases: a put can use a lease whose keys are all writable', () => {
	const store = withLease('a/2');
	assert.equal(store.put('a/1', store.as('ann'), { lease: longFromBigint(LEASE) }), 'ok');
});

for (const [key, user, outcome] of [
	['a/1', 'ann', 'ok'],
	['b/w', 'ann', 'permission_denied'],
	['b/1', 'ben', 'permission_denied'],
	['b/1', 'root', 'ok'],
] as const) {
	test(`auth: leases: ${user} revokes a lease that ${key} is attached to: ${outcome}`, () => {
		const store = withLease(key);
		const body = etcdserverpb.LeaseRevokeRequest.encode({ ID: longFromBigint(LEASE) }).finish();
		assert.equal(store.execute(COMMAND_KIND.lease_revoke, body, store.as(user)), outcome);
	});
}

test('auth: leases: a renewal needs write permission on every attached key', () => {
	const store = withLease('b/1');
	store.put('b/w', MEMBER_IDENTITY, { lease: longFromBigint(LEASE) });
	const codes = ['ann', 'ben', 'root'].map((user) => lease(store, user, (table, identity, view) => checkLeaseWrite(table, identity, view, LEASE)));
	assert.deepEqual(codes, ['permission_denied', 'permission_denied', 'ok']);
});

test('auth: leases: CVE-2023-32082: listing the attached keys needs read permission on all of them', () => {
	const store = withLease('b/1');
	const check = (user: string, keys: boolean): string =>
		lease(store, user, (table, identity, view) => checkTimeToLive(table, identity, view, { id: LEASE, keys }));
	assert.deepEqual([check('ann', true), check('ann', false), check('ben', true)], ['permission_denied', 'ok', 'ok']);
});

test('auth: leases: listing leases needs read permission on every attached key', () => {
	const store = withLease('b/1');
	assert.deepEqual(
		[lease(store, 'ann', checkLeaseList), lease(store, 'ben', checkLeaseList), lease(store, 'root', checkLeaseList)],
		['permission_denied', 'ok', 'ok'],
	);
});

test('auth: leases: an anonymous caller cannot list, revoke or query leases', () => {
	const store = withLease('b/1');
	const { table } = store;
	const codes = store.engine.read((view) => [
		checkLeaseList(table, ANONYMOUS, view),
		checkLeaseWrite(table, ANONYMOUS, view, LEASE),
		checkTimeToLive(table, ANONYMOUS, view, { id: LEASE, keys: false }),
	]);
	assert.deepEqual(codes.map(nameOf), ['user_empty', 'user_empty', 'user_empty']);
});

test('auth: leases: any known user can grant a lease', () => {
	const store = storeWithUsers();
	const grant = (id: bigint): Uint8Array => encodeLeaseGrant({ id, ttl: 60 });
	const kind = COMMAND_KIND.lease_grant;
	assert.deepEqual(
		[store.execute(kind, grant(8n), store.as('ann')), store.execute(kind, grant(9n), ANONYMOUS), store.execute(kind, grant(9n), store.as('zoe'))],
		['ok', 'user_empty', 'permission_denied'],
	);
});

const ROOT_COMMANDS: readonly (readonly [string, CommandKind, Uint8Array])[] = [
	['compact', COMMAND_KIND.compact, encodeCompact(2)],
	['alarm', COMMAND_KIND.alarm, encodeRaise({ kind: 1, memberId: 1n })],
	['remove_member', COMMAND_KIND.remove_member, bytes('{"id":"1"}')],
	['auth_disable', COMMAND_KIND.auth_disable, new Uint8Array(0)],
	['auth_role_add', COMMAND_KIND.auth_role_add, etcdserverpb.AuthRoleAddRequest.encode({ name: 'x' }).finish()],
];

for (const [name, kind, body] of ROOT_COMMANDS) {
	test(`auth: check: CVE-2026-33413: ${name} requires root`, () => {
		const store = storeWithUsers();
		assert.deepEqual([store.execute(kind, body, ANONYMOUS), store.execute(kind, body, store.as('ann'))], ['user_empty', 'permission_denied']);
		assert.ok(!['user_empty', 'permission_denied'].includes(store.execute(kind, body, store.as('root'))));
	});
}

test('auth: check: any user can list alarms', () => {
	const store = storeWithUsers();
	const listRequest = etcdserverpb.AlarmRequest.encode({ action: 0 }).finish();
	const kind = COMMAND_KIND.alarm;
	assert.deepEqual([store.execute(kind, listRequest, store.as('ann')), store.execute(kind, listRequest, ANONYMOUS)], ['ok', 'user_empty']);
});

test('auth: check: internal commands are denied to all clients, even root', () => {
	const store = storeWithUsers();
	const kind = COMMAND_KIND.lease_expire;
	const body = encodeLeaseExpire([LEASE]);
	assert.deepEqual([store.execute(kind, body, store.as('root')), store.execute(kind, body, MEMBER_IDENTITY)], ['permission_denied', 'ok']);
});

test('auth: check: the member identity is compared by reference, so a copy of it is anonymous', () => {
	const store = storeWithUsers();
	assert.equal(nameOf(checkRoot(store.table, { ...MEMBER_IDENTITY })), 'user_empty');
});

test('auth: envelope: member, user and anonymous identities survive a round trip', () => {
	const back = [MEMBER_IDENTITY, { user: 'änn', revision: 2 ** 40 }, ANONYMOUS].map((identity) => {
		const origin = { slot: 1, boot: 2, requestId: 3 } as never;
		return decodeCommand(encodeCommand({ kind: COMMAND_KIND.put, origin, term: toTerm(0), identity, body: bytes('body') }));
	});
	assert.ok(back[0]?.identity === MEMBER_IDENTITY && back[2]?.identity !== MEMBER_IDENTITY);
	assert.deepEqual(back[1]?.identity, { user: 'änn', revision: 2 ** 40 });
	assert.deepEqual(back[2]?.identity, ANONYMOUS);
	assert.ok(back.every((command) => Buffer.from(command?.body ?? []).toString() === 'body'));
});

test('auth: check: GHSA-xg4h-6gfc-h4m8: read permission on one key does not allow an open-ended range from it', () => {
	const store = AuthStore.enabled();
	store.addUserWithRole('ann', ['read', 'a']);
	const check = (rangeEnd: string): string => nameOf(checkRange(store.table, store.as('ann'), { key: bytes('a'), rangeEnd: bytes(rangeEnd) }));
	assert.deepEqual([check(''), check('a\0'), check('\0'), check('b')], ['ok', 'ok', 'permission_denied', 'permission_denied']);
});

test('auth: check: an unknown permission type permits nothing', () => {
	const store = AuthStore.enabled();
	store.addUserWithRole('ann');
	const body = etcdserverpb.AuthRoleGrantPermissionRequest.encode({ name: 'ann', perm: { permType: 9, key: bytes('a') } as never }).finish();
	assert.equal(store.execute(COMMAND_KIND.auth_role_grant_permission, body), 'ok');
	assert.equal(store.put('a', store.as('ann')), 'permission_denied');
});

test('auth: check: JavaScript prototype property names are not users', () => {
	const store = storeWithUsers();
	assert.deepEqual(
		['__proto__', 'constructor'].map((name) => nameOf(checkKnown(store.table, store.as(name)))),
		['permission_denied', 'permission_denied'],
	);
});
