/**
 * An expired token is rejected like an unknown one, whichever user it belonged to. Covers gRPC, the JSON gateway under all three version prefixes,
 * and the other HTTP routes. The expected results are the second column of the tables used by auth-matrix.test.ts and auth-routes.test.ts.
 */
// Tier: extended
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { GATEWAY_METHODS } from '../../../src/server/gateway/methods.ts';
import { letterOf, RPC_ROWS } from '../../support/access/auth-rows.ts';
import { AuthClient } from '../../support/clients/auth-client.ts';
import { delay } from '../../support/eventually.ts';
import { type Member, startMember } from '../../support/members/member.ts';

const TTL_SECONDS = 1;
/** Each use extends a simple token, so the polling interval must be longer than its TTL. */
const UNUSED_MS = 1_500;
const POLLS_MAX = 20;
/** Generous, so that a busy machine does not fail the test. */
const WAIT_MS = 60_000;
const INVALID = 'T';
const WATCH = '/etcdserverpb.Watch/Watch';
const RANGE = '/etcdserverpb.KV/Range';
const GUARDED = [
	'GET /config/local/log',
	'GET /debug/slow',
	'GET /dashboard/',
	'GET /dashboard/keys',
	'POST /dashboard/write',
	'GET /dashboard/events',
];

let member: Member;
let client: AuthClient;
let token: string;

before(async () => {
	member = await startMember({ flags: { 'bcrypt-cost': '4', 'dashboard-writes': 'true', 'auth-token-ttl': `${TTL_SECONDS}` } });
	client = new AuthClient(member.clientUrl);
	token = await client.enable('root');
	assert.equal(await grpcOutcome(RANGE), '-', 'the token is valid at first');
	for (let polls = 0; (await grpcOutcome(RANGE)) !== INVALID; polls++) {
		assert.ok(polls < POLLS_MAX, 'the token never expires');
		await delay(UNUSED_MS);
	}
});

after(async () => {
	client.close();
	member.client.close();
	await member.kill();
});

/** A rejection ends every stream except Watch, which reports it in a response. */
async function grpcOutcome(path: string): Promise<string> {
	const request = RPC_ROWS[path]?.request ?? new Uint8Array(0);
	if (path !== WATCH) {
		return letterOf((await client.call(path, request, token)).message);
	}
	const stream = client.watch(token);
	stream.sendBytes(request);
	const { cancel_reason } = await stream.next();
	stream.cancel();
	return letterOf(cancel_reason);
}

async function jsonOutcome(path: string): Promise<string> {
	const body = JSON.stringify(path.endsWith('/watch') ? { create_request: { key: btoa('k') } } : {});
	const init = { method: 'POST', body, headers: { authorization: token }, signal: AbortSignal.timeout(WAIT_MS) };
	const reader = (await fetch(member.clientUrl + path, init)).body.pipeThrough(new TextDecoderStream()).getReader();
	const { value } = await reader.read();
	await reader.cancel();
	return letterOf(value);
}

const rpcsRequiringToken = Object.keys(RPC_ROWS).filter((rpc) => RPC_ROWS[rpc]?.expected[1] === INVALID);

test('auth expired: gRPC: every RPC that requires a token rejects an expired one', async () => {
	const seen = await Promise.all(rpcsRequiringToken.map(async (rpc) => [rpc, await grpcOutcome(rpc)]));
	assert.ok(rpcsRequiringToken.length > 30, `only ${rpcsRequiringToken.length} RPCs`);
	assert.deepEqual(
		seen.filter(([, outcome]) => outcome !== INVALID),
		[],
	);
});

test('auth expired: JSON: every path rejects an expired token if its RPC does', async () => {
	const paths = [...GATEWAY_METHODS].filter(([, { rpc }]) => rpcsRequiringToken.includes(rpc)).map(([path]) => path);
	const seen: (readonly [string, string])[] = [];
	for (const path of paths) {
		seen.push([path, await jsonOutcome(path)]);
	}
	assert.ok(paths.length > rpcsRequiringToken.length, `only ${paths.length} paths`);
	assert.deepEqual(
		seen.filter(([, outcome]) => outcome !== INVALID),
		[],
	);
});

for (const what of GUARDED) {
	test(`auth expired: HTTP: ${what} rejects an expired token`, async () => {
		const [method = '', path = ''] = what.split(' ');
		const response = await fetch(member.clientUrl + path, {
			method,
			headers: { authorization: `Bearer ${token}` },
			signal: AbortSignal.timeout(WAIT_MS),
		});
		assert.deepEqual([response.status, await response.text()], [401, 'etcdserver: invalid auth token\n']);
	});
}
