/**
 * Clients send writes to a leader that is cut off, give up, and go on through the new leader. When the partition heals, the old leader learns that the
 * writes were lost, and must not propose them again. All cases share one partition.
 */
// Tier: extended
// Placement: own
// Needs: gcc, linux
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Channel } from '../../../src/clients/library/channel.ts';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { fetchMetrics, figure } from '../../support/clients/metrics-text.ts';
import { eventually } from '../../support/eventually.ts';
import { type FaultyMembers, startFaultyMembers } from '../../support/members/faulty-members.ts';
import type { Member } from '../../support/members/member.ts';
import { startProxy } from '../../support/members/proxies.ts';

interface Scene {
	/** The leader that is cut off. */
	readonly old: Member;
	readonly other: Member;
	readonly direct: Channel;
	readonly proxied: Channel;
	/** Aborted when the clients give up. */
	readonly signal: AbortSignal;
}

interface Case {
	readonly before?: (scene: Scene) => Promise<unknown>;
	/** Makes one proposal on the old leader. */
	readonly abandoned?: (scene: Scene) => Promise<unknown>;
	readonly later?: (scene: Scene) => Promise<unknown>;
	readonly check: (scene: Scene) => Promise<void>;
}

const PUT = '/etcdserverpb.KV/Put';
/** Too large for the proxy's fast path. */
const LARGE = 'x'.repeat(20_000);
const ignore = (): void => {};
const base64 = (text: string): string => Buffer.from(text).toString('base64');
const put = (key: string, value = 'abandoned'): Uint8Array => pb.PutRequest.encode({ key: Buffer.from(key), value: Buffer.from(value) }).finish();

async function v3({ clientUrl }: Member, path: string, body: object, signal: AbortSignal | null = null): Promise<string> {
	const response = await fetch(`${clientUrl}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), signal });
	const text = await response.text();
	assert.equal(response.status, 200, text);
	return text;
}

async function http({ clientUrl }: Member, method: string, path: string, signal: AbortSignal | null = null): Promise<string> {
	return (await fetch(clientUrl + path, { method, signal })).text();
}

const lock = (member: Member, name: string, lease: number, signal: AbortSignal | null = null): Promise<string> =>
	v3(member, 'lock/lock', { name: base64(name), lease }, signal);

function overwrite(key: string, send: (scene: Scene) => Promise<unknown>): Case {
	return {
		abandoned: send,
		later: ({ other }) => other.client.put(key, 'later'),
		check: async ({ other }) => assert.equal((await other.client.get(key))?.slice(0, 20), 'later'),
	};
}

function lockIsKept(name: string): Pick<Case, 'later' | 'check'> {
	return { later: ({ other }) => lock(other, name, 1), check: async ({ other }) => assert.equal(await other.client.get(`${name}/1`), '') };
}

/** Lease 2 holds the lock, and a call with lease 1 waits on the old leader until the clients give up. */
async function queue({ old, signal }: Scene, name: string): Promise<void> {
	await lock(old, name, 2);
	lock(old, name, 1, signal).catch(ignore);
	await eventually(async () => (await old.client.get(`${name}/1`)) !== null, { what: 'the waiter to join' });
}

const CASES: Readonly<Record<string, Case>> = {
	'a put whose deadline has passed': overwrite('deadline', ({ direct }) => direct.unary(PUT, put('deadline'), { timeoutMs: 500 })),
	'a canceled put': overwrite('cancel', ({ direct, signal }) => direct.unary(PUT, put('cancel'), { signal })),
	'a put whose connection has closed': overwrite('closed', ({ old, signal }) => {
		const channel = new Channel({ endpoints: [old.clientUrl] });
		signal.addEventListener('abort', () => channel.close());
		return channel.unary(PUT, put('closed'));
	}),
	'a put through the JSON gateway': overwrite('json', ({ old, signal }) => v3(old, 'kv/put', { key: base64('json') }, signal)),
	'a put through the proxy': overwrite('proxy', ({ proxied, signal }) => proxied.unary(PUT, put('proxy'), { signal })),
	'a large put through the proxy': overwrite('large', ({ proxied, signal }) => proxied.unary(PUT, put('large', LARGE), { signal })),
	'a v2 write': {
		abandoned: ({ old, signal }) => http(old, 'PUT', '/v2/keys/k?value=abandoned', signal),
		later: ({ other }) => http(other, 'PUT', '/v2/keys/k?value=later'),
		check: async ({ other }) => assert.match(await http(other, 'GET', '/v2/keys/k?quorum=true'), /"later"/),
	},
	'the release of a v2 lock': {
		before: ({ old }) => http(old, 'POST', '/mod/v2/lock/l?ttl=600&value=holder'),
		abandoned: async ({ old, signal }) => {
			const [, index] = /\/(\d{20})"/.exec(await http(old, 'GET', '/v2/keys/_etcd/mod/lock/l')) ?? [];
			return http(old, 'DELETE', `/mod/v2/lock/l?index=${index}`, signal);
		},
		check: async ({ other }) => assert.equal(await http(other, 'GET', '/mod/v2/lock/l'), 'holder'),
	},
	'a lease revocation': {
		abandoned: ({ old, signal }) => v3(old, 'lease/revoke', { ID: 3 }, signal),
		check: async ({ other }) => assert.match(await v3(other, 'lease/timetolive', { ID: 3 }), /"grantedTTL":"600"/),
	},
	'a new role': {
		abandoned: ({ old, signal }) => v3(old, 'auth/role/add', { name: 'abandoned' }, signal),
		check: async ({ other }) => assert.doesNotMatch(await v3(other, 'auth/role/list', {}), /abandoned/),
	},
	'a Lock call that is repeated on the new leader': { abandoned: ({ old, signal }) => lock(old, 'a', 1, signal), ...lockIsKept('a') },
	'an Unlock call': { abandoned: ({ old, signal }) => v3(old, 'lock/unlock', { key: base64('b/1') }, signal), ...lockIsKept('b') },
	'the cleanup of a waiter that has since got the lock through the new leader': {
		...lockIsKept('c'),
		before: (scene) => queue(scene, 'c'),
		later: ({ other }) => other.client.delete('c/2').then(() => lock(other, 'c', 1)),
	},
};

async function pendingOn({ clientUrl }: Member): Promise<number> {
	return figure(await fetchMetrics(clientUrl), 'etcd_server_proposals_pending');
}

function heal({ nodes }: FaultyMembers): void {
	for (const { relay } of nodes) {
		relay.heal();
	}
}

/**
 * Returns false if the member had lost its leadership before the cut. A follower would forward the writes, and the relays would deliver those first
 * attempts when the partition heals, which no member can prevent.
 */
async function cutOffAsLeader(members: FaultyMembers, old: Member): Promise<boolean> {
	heal(members);
	const { memberId } = await old.client.status();
	await v3(await members.cluster.leader(), 'maintenance/transfer-leadership', { targetID: String(BigInt(`0x${memberId}`)) });
	await old.client.put('leads', '');
	for (const { member, relay } of members.nodes) {
		relay.cut(member === old ? /^/ : new RegExp(`x-server-from: 0*${memberId}\r`, 'i'));
	}
	return (await old.client.status()).leader === memberId;
}

/** Returns null if the partition outlasted the member's request timeout. No write is retried then, so the run would prove nothing. */
async function abandonWrites(t: TestContext): Promise<Scene | null> {
	const members = await startFaultyMembers({ 'election-timeout': '1000', 'v2-write-routing': 'forward' });
	t.after(members.end);
	const [old, other] = members.cluster.members;
	const proxy = await startProxy({ endpoints: [old.clientUrl] });
	t.after(() => proxy.kill());
	const [direct, proxied] = [new Channel({ endpoints: [old.clientUrl] }), new Channel({ endpoints: [proxy.clientUrl] })];
	t.after(() => [direct, proxied].map((channel) => channel.close()));
	const clients = new AbortController();
	const scene = { old, other, direct, proxied, signal: clients.signal };
	const cases = Object.values(CASES);
	// These puts open the connections, including the proxy's fast path.
	await Promise.all([direct.unary(PUT, put('first')), proxied.unary(PUT, put('first'))]);
	await Promise.all([1, 2, 3].map((ID) => v3(old, 'lease/grant', { ID, TTL: 600 })));
	await Promise.all([queue(scene, 'canceled'), ...cases.map(({ before }) => before?.(scene))]);

	await eventually(() => cutOffAsLeader(members, old), { what: 'the member to lead when it is cut off' });
	// The control: this put is sent first, so if it is retried before the request timeout, the others could have been retried too.
	const patient = direct.unary(PUT, put('patient', 'retried')).then(() => 'succeeded', String);
	const sent = cases.flatMap(({ abandoned }) => abandoned?.(scene).catch(ignore) ?? []);
	await eventually(async () => (await pendingOn(old)) > sent.length, { what: 'the old leader to propose the writes' });
	clients.abort();
	await Promise.all(sent);
	await Promise.all(cases.map(({ later }) => later?.(scene)));
	heal(members);

	if (/request timed out/.test(await patient)) {
		await Promise.all(members.cluster.members.map((member) => member.kill()));
		return null;
	}
	assert.equal(await patient, 'succeeded');
	return scene;
}

test('cluster: abandoned writes: a member that was cut off retries only the writes that are still wanted', async (t) => {
	const scene = (await abandonWrites(t)) ?? (await abandonWrites(t)) ?? assert.fail('the put that was still wanted timed out twice');
	const { old, other } = scene;
	await t.test("a canceled waiter's key is deleted", async () => {
		await eventually(async () => (await other.client.get('canceled/1')) === null, { what: 'the key to be deleted' });
	});
	await eventually(async () => (await pendingOn(old)) === 0, { what: 'the old leader to finish its proposals' });
	for (const [name, { check }] of Object.entries(CASES)) {
		await t.test(`${name} has no effect`, () => check(scene));
	}
});
