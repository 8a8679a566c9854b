/** Clients of the followers do not notice the loss of the leader. ROUNDS is the number of kills, and of pauses. */
// Tier: extended
// Placement: own
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { prefixPermission } from '../../support/clients/auth-client.ts';
import { GrpcClient } from '../../support/clients/grpc-client.ts';
import { KvClient } from '../../support/clients/kv-client.ts';
import { fetchMetrics, figure } from '../../support/clients/metrics-text.ts';
import { eventually } from '../../support/eventually.ts';
import { withCluster } from '../../support/members/cluster.ts';
import type { Member } from '../../support/members/member.ts';
import { endMembers, startSecureMembers } from '../../support/members/secure-members.ts';
import { TestPki } from '../../support/network/test-pki.ts';
import { type Access, call, PREFIX, underLoad } from './follower-load.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
const USER = { name: 'app', password: 'secret' };

type AccessTo = (member: Member) => Promise<Access>;

/** Waits until all members report the same leader, and returns it. */
async function agreedLeader(members: readonly Member[], accesses: readonly Access[]): Promise<Member> {
	const clients = accesses.map(({ endpoint, tls, headers }) => new KvClient(endpoint, tls, { headers }));
	const find = async (): Promise<Member | null> => {
		const statuses = await Promise.all(clients.map((client) => client.status()));
		return members[statuses.findIndex(({ memberId }) => statuses.every(({ leader }) => leader === memberId))] ?? null;
	};
	return eventually(find, { what: 'all members to report the same leader' }).finally(() => clients.map((client) => client.close()));
}

/** Pauses the leader, and then kills the next leader, ROUNDS times. The last leader stays down. Returns the number of requests. */
async function loseLeaders(members: readonly Member[], accessTo: AccessTo): Promise<number> {
	let requests = 0;
	for (let step = 1; step <= 2 * ROUNDS; step++) {
		const accesses = await Promise.all(members.map(accessTo));
		const leader = await agreedLeader(members, accesses);
		const followers = accesses.filter(({ endpoint }) => endpoint !== leader.clientUrl);
		const isPause = step % 2 === 1;
		requests += await underLoad(followers, async () => (isPause ? leader.pause() : leader.kill()));
		if (isPause) {
			leader.resume();
		} else if (step < 2 * ROUNDS) {
			await leader.start();
		}
	}
	return requests;
}

test('cluster: failover: requests through followers succeed, and writes are applied once, when the leader is paused or killed', async () => {
	await withCluster(3, {}, async (cluster) => {
		const requests = await loseLeaders(cluster.members, async ({ clientUrl }) => ({ endpoint: clientUrl, tls: null, headers: {} }));
		const metrics = await Promise.all(cluster.awake.map(({ clientUrl }) => fetchMetrics(clientUrl)));
		const retried = metrics.reduce((total, each) => total + figure(each, 'quorate_proposals_retried_total'), 0);
		assert.ok(retried > 0, 'no write was lost with a leader, so the retry was not tested');
		console.log(`figure: ${ROUNDS} pauses and ${ROUNDS} kills of the leader, ${requests} requests through followers, none failed`);
	});
});

async function enableAuth(client: GrpcClient): Promise<void> {
	const change = (method: string, request: object, codec: Parameters<typeof call>[3][0]): Promise<unknown> =>
		call(client, `Auth/${method}`, request, [codec, pb.AuthEnableResponse]);
	await change('RoleAdd', { name: USER.name }, pb.AuthRoleAddRequest);
	await change('RoleGrantPermission', { name: USER.name, perm: prefixPermission(PREFIX) }, pb.AuthRoleGrantPermissionRequest);
	for (const name of ['root', USER.name]) {
		await change('UserAdd', { ...USER, name }, pb.AuthUserAddRequest);
		await change('UserGrantRole', { user: name, role: name }, pb.AuthUserGrantRoleRequest);
	}
	await change('AuthEnable', {}, pb.AuthEnableRequest);
}

test('cluster: failover: the same holds with mutual TLS, for a user who has logged in with a password', async () => {
	const pki = await TestPki.make();
	const tls = pki.clientTls(await pki.issue('client'));
	const secure = await startSecureMembers(pki, ['m1', 'm2', 'm3'], () => ({ 'bcrypt-cost': '4' }));
	const members = secure.map(({ member }) => member);
	const withClient = <T>({ clientUrl }: Member, work: (client: GrpcClient) => Promise<T>): Promise<T> => {
		const client = new GrpcClient(clientUrl, tls);
		return work(client).finally(() => client.close());
	};
	const logIn: AccessTo = async (member) => {
		const { token } = await withClient(member, (client) =>
			call(client, 'Auth/Authenticate', USER, [pb.AuthenticateRequest, pb.AuthenticateResponse]),
		);
		return { endpoint: member.clientUrl, tls, headers: { token } };
	};
	try {
		await withClient(members[0] as Member, enableAuth);
		const requests = await loseLeaders(members, logIn);
		console.log(`figure: with TLS and auth: ${ROUNDS} pauses and ${ROUNDS} kills of the leader, ${requests} requests through followers, none failed`);
	} finally {
		await endMembers(secure);
	}
});
