/**
 * Regression tests for etcd's published security advisories and for the threats in our threat model (T1 to T22). Those that are covered elsewhere are
 * listed with their test, which must exist. The others are tested here against a running member.
 *
 * CVE-2020-15114 and 15136 are omitted because they concern etcd's gateway and proxy processes. CVE-2020-15115 (a minimum password length) is not
 * addressed, as in etcd.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { AuthClient, type Outcome } from '../../support/clients/auth-client.ts';
import { type Member, startMember } from '../../support/members/member.ts';

const ROOT = new URL('../../../', import.meta.url);

/** Maps an advisory or threat to the test file that covers it and a substring of the test's title. */
const COVERED_ELSEWHERE: Readonly<Record<string, readonly [string, string]>> = {
	'CVE-2018-1098 (forms)': ['test/unit/server/transport/origins.test.ts', 'a cross-site form cannot write'],
	'CVE-2018-1099 (rebinding)': ['test/unit/server/transport/origins.test.ts', 'a DNS-rebound host can neither read nor write'],
	'CVE-2018-16886': ['test/clients/python-etcd3-auth.test.ts', 'CVE-2018-16886'],
	'CVE-2020-15106 and 15112': ['test/unit/storage/wal/segments/recovery.test.ts', 'any flipped byte is detected or harmless'],
	'CVE-2020-15113': ['test/unit/storage/data-dir/data-directory.test.ts', 'group and other permissions are removed'],
	'CVE-2021-28235': ['test/cluster/security/auth-redaction.test.ts', 'CVE-2021-28235'],
	'etcd 21993': ['test/cluster/security/auth-redaction.test.ts', 'etcd-io/etcd#21993'],
	'etcd 15676': ['test/unit/server/auth/jwt-tokens.test.ts', 'jwt: claims: arbitrary claims'],
	'CVE-2023-44487': ['test/unit/server/transport/http2/hostile.test.ts', 'a flood of opened and reset streams'],
	'CVE-2026-33413': ['test/cluster/security/auth-matrix.test.ts', 'every RPC allows and denies the expected callers'],
	'GHSA-3wh4-j44w-pg92': [
		'test/cluster/encryption/tls.test.ts',
		'a revoked certificate is rejected on its next connection, also with session resumption',
	],
	'GHSA-6vch-q96h-7gc3': ['test/cluster/encryption/tls.test.ts', 'a connection that never finishes its handshake is closed'],
	'etcd 22145': ['test/unit/net/peers/server.test.ts', 'an oversized frame closes its connection'],
	'etcd 22143': ['test/unit/server/transport/timeouts.test.ts', 'incomplete HTTP/1.1 headers get a 408'],
	'GHSA-hrxh-6v49-42gf': ['test/unit/server/transport/http2/hostile.test.ts', 'streams that the server is forced to reset count too'],
	'CVE-2026-84304': ['test/unit/server/transport/http2/hostile.test.ts', 'tiny DATA frames'],
	'fuzzing of 2022': ['test/unit/protocol/etcdpb/kv-codec.test.ts', 'no input makes a decoder throw'],
	T1: ['test/cluster/security/auth-routes.test.ts', 'every path allows and denies the same callers as its RPC'],
	T2: ['test/unit/state/auth/interval-set.property.test.ts', 'a request is allowed only if every key that it selects is granted'],
	T3: ['test/cluster/security/auth-revoke.test.ts', 'while its user watches and writes on three members'],
	'T4, alg none': ['test/unit/server/auth/jwt-tokens.test.ts', 'an unsigned token is rejected'],
	'T4, confusion': ['test/unit/server/auth/jwt-tokens.test.ts', 'signed with the public key as an HMAC secret'],
	'T4, expiry': ['test/unit/server/auth/jwt-tokens.test.ts', 'an expired token that is not cached is rejected'],
	T5: ['test/cluster/security/auth-logins.test.ts', 'are rejected in bounded memory'],
	T16: ['test/unit/server/transport/origins.test.ts', 'gRPC: a rebound host and a cross-origin page'],
	T17: ['test/unit/server/transport/origins.test.ts', 'a cross-site form cannot write'],
	T18: ['test/unit/server/transport/origins.test.ts', 'a CORS preflight from another origin is rejected'],
	T19: ['test/cluster/key-browser/listing.test.ts', 'malicious names and values are rendered as text'],
	T20: ['test/clients/v3-gateway.test.ts', 'a WebSocket from a foreign origin is rejected'],
	'T21, users': ['test/unit/state/auth/check.test.ts', 'JavaScript prototype property names are not users'],
	'T21, JSON': ['test/unit/server/gateway/codec.test.ts', 'unknown fields are ignored, including __proto__'],
	T22: ['test/unit/server/transport/client-port.test.ts', 'invalid or unsupported gRPC requests are rejected'],
};

for (const [what, [file, title]] of Object.entries(COVERED_ELSEWHERE)) {
	test(`advisories: ${what}: ${file}: ${title}`, () => {
		const lines = readFileSync(fileURLToPath(new URL(file, ROOT)), 'utf8').split('\n');
		assert.ok(
			lines.some((line) => /\btest\(/.test(line) && line.includes(title)),
			'the listed test does not exist',
		);
	});
}

const KV = '/etcdserverpb.KV';
const FORBIDDEN_KEY = Buffer.from('b/secret');
const DENIED = 'etcdserver: permission denied';
const QUOTA_BYTES = 8 * 2 ** 20;
const PUTS_MAX = 80;
/** The ID of a lease to which a key of root is attached. */
const LEASE = 4711;

let member: Member;
let client: AuthClient;
let ann: string;
let root: string;

before(async () => {
	member = await startMember({ flags: { 'bcrypt-cost': '4', 'quota-backend-bytes': String(QUOTA_BYTES), 'value-compression': 'off' } });
	client = new AuthClient(member.clientUrl);
	root = await client.enable('root');
	await client.addOwner('ann', 'ann', 'a/', root);
	ann = await client.login('ann', 'ann');
	const grant = pb.LeaseGrantRequest.encode({ ID: LEASE as never, TTL: 600 as never }).finish();
	assert.equal((await client.call('/etcdserverpb.Lease/LeaseGrant', grant, root)).message, '');
	const put = pb.PutRequest.encode({ key: FORBIDDEN_KEY, value: Buffer.from('secret'), lease: LEASE as never }).finish();
	assert.equal((await client.call(`${KV}/Put`, put, root)).message, '');
});

after(async () => {
	client.close();
	member.client.close();
	await member.kill();
});

type Txn = Parameters<typeof pb.TxnRequest.encode>[0];

function txn(request: Txn, token: string): Promise<Outcome> {
	return client.call(`${KV}/Txn`, pb.TxnRequest.encode(request).finish(), token);
}

function nested(request: Txn, depth: number): Txn {
	return depth === 0 ? request : nested({ failure: [{ request_txn: request }] }, depth - 1);
}

test('advisories: CVE-2026-33343: nested txns are authorized, including branches that are not taken', async () => {
	for (const request of [
		{ failure: [{ request_put: { key: FORBIDDEN_KEY } }] },
		{ success: [{ request_range: { key: FORBIDDEN_KEY } }] },
		{ success: [{ request_delete_range: { key: FORBIDDEN_KEY } }] },
		{ compare: [{ key: FORBIDDEN_KEY }] },
	]) {
		assert.deepEqual(
			[(await txn(request, ann)).message, (await txn(nested(request, 1), ann)).message, (await txn(nested(request, 4), ann)).message],
			[DENIED, DENIED, DENIED],
		);
	}
});

test("advisories: CVE-2026-44283: prev_kv and the use of another user's lease are authorized inside a txn", async () => {
	const role = { name: 'ann', perm: { permType: 1, key: Buffer.from('w/k'), range_end: new Uint8Array(0) } };
	await client.change('RoleGrantPermission', pb.AuthRoleGrantPermissionRequest.encode(role).finish(), root);
	assert.equal((await client.put('w/k', ann)).message, '', 'the key is writable');
	for (const put of [
		{ key: Buffer.from('w/k'), prev_kv: true },
		{ key: Buffer.from('a/k'), lease: LEASE as never },
	]) {
		assert.equal((await txn({ success: [{ request_put: put }] }, ann)).message, DENIED);
		assert.equal((await client.call(`${KV}/Put`, pb.PutRequest.encode(put).finish(), ann)).message, DENIED);
	}
});

test('advisories: CVE-2023-32082: listing the keys of a lease requires permission to read them', async () => {
	const timeToLive = (keys: boolean) =>
		client.call('/etcdserverpb.Lease/LeaseTimeToLive', pb.LeaseTimeToLiveRequest.encode({ ID: LEASE as never, keys }).finish(), ann);
	assert.deepEqual([(await timeToLive(true)).message, (await timeToLive(false)).message], [DENIED, '']);
});

test('advisories: GHSA-xg4h-6gfc-h4m8: permission to watch a key does not allow a range from that key beyond the grant', async () => {
	const ends = ['\0', 'a/z\0', 'zzz', '\xff'].map((end) => Buffer.from(end, 'latin1'));
	for (const range_end of ends) {
		const stream = client.watch(ann);
		stream.create({ key: Buffer.from('a/k'), range_end });
		const response = await stream.next();
		stream.cancel();
		// Only the range inside the user's prefix is allowed.
		assert.equal(response.canceled, range_end.toString('latin1') !== 'a/z\0', JSON.stringify(range_end.toString('latin1')));
	}
});

test('advisories: etcd 22139: puts in nested txns count against the quota', async () => {
	const value = Buffer.alloc(2 ** 20, 'x');
	for (let i = 0; i < PUTS_MAX; i++) {
		const { message } = await txn({ success: [{ request_txn: { success: [{ request_put: { key: Buffer.from(`q/${i}`), value } }] } }] }, root);
		if (message !== '') {
			assert.match(message, /database space exceeded/);
			return;
		}
	}
	assert.fail(`a store with a quota of ${QUOTA_BYTES} bytes accepted ${PUTS_MAX} MiB`);
});

test('advisories: CVE-2026-33186: non-canonical RPC paths do not bypass authorization', async () => {
	const session = connect(member.clientUrl);
	session.on('error', () => {});
	const body = pb.RangeRequest.encode({ key: FORBIDDEN_KEY }).finish();
	const frame = Buffer.concat([Buffer.from([0, 0, 0, 0, body.length]), body]);
	for (const path of [
		'etcdserverpb.KV/Range',
		'//etcdserverpb.KV/Range',
		'/etcdserverpb.KV/./Range',
		'/etcdserverpb.KV/%52ange',
		'/x/../etcdserverpb.KV/Range',
	]) {
		const status = await new Promise<string>((resolve) => {
			const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' });
			let grpcStatus = 'none';
			const recordStatus = (headers: Readonly<Record<string, unknown>>): void => {
				grpcStatus = String(headers['grpc-status'] ?? grpcStatus);
			};
			stream
				.on('response', recordStatus)
				.on('trailers', recordStatus)
				.on('error', () => {});
			stream.on('data', (bytes: Buffer) => assert.ok(!bytes.includes('secret'), path));
			stream.once('close', () => resolve(grpcStatus));
			stream.end(frame);
		});
		assert.notEqual(status, '0', path);
	}
	session.destroy();
	assert.equal((await client.get('a/k', ann)).status, 0, 'the member keeps serving');
});
