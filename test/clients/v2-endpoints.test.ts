/** Tests the v2 endpoints other than /v2/keys. Statuses, headers and JSON structure must match Debian's etcd, and the statistics must be accurate. */

// Tier: extended
// Needs: etcd
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { eventually } from '../support/eventually.ts';
import { withCluster } from '../support/members/cluster.ts';
import { type Member, startEtcd, startMember } from '../support/members/member.ts';
import { DEAD_URL } from '../support/network/dead-urls.ts';

interface ResponseSummary {
	readonly status: number;
	readonly type: string | null;
	readonly allow: string | null;
	/** For text, the body with the member's addresses masked. For JSON, only the field names and types (known-differences.md, `statistics`). */
	readonly body: unknown;
}

/** Makes the log actor compact after each write, which it logs at debug level. */
const COMPACTING = { 'snapshot-count': '1', 'snapshot-catchup-entries': '0' };

let quorate: Member;
let etcd: Member;
before(async () => {
	[quorate, etcd] = await Promise.all([startMember({ flags: COMPACTING }), startEtcd()]);
});
after(() => Promise.all([quorate?.stop(), etcd?.stop()]));

async function request(member: Member, method: string, path: string, json?: string): Promise<ResponseSummary> {
	const more = json === undefined ? {} : { body: json, headers: { 'content-type': 'application/json' } };
	const response = await fetch(member.clientUrl + path, { method, redirect: 'manual', ...more });
	const text = (await response.text()).replaceAll(member.clientUrl, 'CLIENT').replaceAll(member.peerUrl, 'PEER');
	const type = response.headers.get('content-type');
	const isStats = response.status === 200 && type === 'application/json';
	return { status: response.status, type, allow: response.headers.get('allow'), body: isStats ? shapeOf(JSON.parse(text)) : text };
}

/** Returns the field names in order, recursively, with each value replaced by its type. */
function shapeOf(value: unknown): unknown {
	if (Array.isArray(value)) {
		return value.map(shapeOf);
	}
	return typeof value === 'object' && value !== null ? Object.entries(value).map(([name, inner]) => [name, shapeOf(inner)]) : typeof value;
}

const PEER = JSON.stringify({ peerURLs: [DEAD_URL] });
for (const [method, path, json] of [
	['GET', '/v2/stats/self'],
	['HEAD', '/v2/stats/self'],
	['PUT', '/v2/stats/self', '{}'],
	['GET', '/v2/stats/leader'],
	['POST', '/v2/stats/leader', '{}'],
	['GET', '/v2/stats/store'],
	['DELETE', '/v2/stats/store'],
	['GET', '/v2/stats'],
	['GET', '/v2/stats/'],
	['GET', '/v2/stats/self/'],
	['GET', '/v2/stats/nothing'],
	['GET', '/v2/members'],
	['GET', '/v2/members/'],
	['GET', '/v2/members/nothing'],
	['GET', '/v2/members/leader'],
	['GET', '/v2/members/leader/'],
	['HEAD', '/v2/members/leader'],
	['PUT', '/v2/members/leader', PEER],
	['DELETE', '/v2/members/leader'],
	['PATCH', '/v2/members/leader', PEER],
	['PUT', '/v2/members', PEER],
	['GET', '/v2/machines'],
	['HEAD', '/v2/machines'],
	['POST', '/v2/machines', '{}'],
	['GET', '/v2/machines/'],
	['GET', '/config/local/log'],
	['PUT', '/config/local/log', 'no JSON'],
	['PUT', '/config/local/log', '{"Level":"WHAT"}'],
	['PUT', '/config/local/log', '{"Level":1}'],
	['PUT', '/config/local/log', '{}'],
	['PUT', '/config/local/log', '{"level":"debug"}'],
	['PUT', '/config/local/log', '{"Level":"INFO"}'],
] as const) {
	test(`clients: v2 endpoints: ${method} ${path} gets the same response as from etcd`, async () => {
		const [actual, expected] = await Promise.all([request(quorate, method, path, json), request(etcd, method, path, json)]);
		assert.deepEqual(actual, expected);
	});
}

test("clients: v2 endpoints: /v2/leader (from etcd 0.4) returns the leader's peer URL as text", async () => {
	assert.deepEqual(await request(quorate, 'GET', '/v2/leader'), { status: 200, type: 'text/plain; charset=utf-8', allow: null, body: 'PEER' });
	assert.deepEqual(await request(quorate, 'HEAD', '/v2/leader'), { status: 200, type: 'text/plain; charset=utf-8', allow: null, body: '' });
	assert.equal((await request(quorate, 'PUT', '/v2/leader', '{}')).status, 405);
});

/** Counters that etcd gets wrong. It counts its per-request check for v2 auth as a failed get, and a failed compare-and-delete as a success. */
const MISCOUNTED = ['getsFail', 'compareAndDeleteSuccess', 'compareAndDeleteFail'];

test('clients: v2 endpoints: /v2/stats/store counts successes and failures like etcd, except where etcd miscounts', async () => {
	const counts: Readonly<Record<string, number>>[] = [];
	for (const { clientUrl } of [quorate, etcd]) {
		const stats = async (): Promise<Record<string, number>> => (await (await fetch(`${clientUrl}/v2/stats/store`)).json()) as Record<string, number>;
		const before = await stats();
		for (const [method, path] of [
			['PUT', '/counted?value=1'],
			['PUT', '/counted?value=2'],
			['PUT', '/counted?value=2&prevExist=false'],
			['PUT', '/counted?value=3&prevValue=2'],
			['PUT', '/counted?value=3&prevValue=2'],
			['PUT', '/nowhere?value=3&prevExist=true'],
			['GET', '/counted'],
			['GET', '/counted?quorum=true'],
			['GET', '/nowhere'],
			['POST', '/queue?value=1'],
			['DELETE', '/counted?prevValue=9'],
			['DELETE', '/counted?prevValue=3'],
			['DELETE', '/counted'],
			['DELETE', '/queue?recursive=true'],
		] as const) {
			await (await fetch(`${clientUrl}/v2/keys${path}`, { method })).text();
		}
		const after = await stats();
		counts.push(Object.fromEntries(Object.entries(after).map(([name, value]) => [name, value - (before[name] ?? 0)])));
	}
	const [own, others] = counts.map((each) => Object.entries(each).filter(([name]) => !MISCOUNTED.includes(name)));
	assert.deepEqual(own, others);
	assert.deepEqual(
		MISCOUNTED.map((name) => counts[0]?.[name]),
		[1, 1, 1],
	);
});

test("clients: v2 endpoints: PUT /config/local/log changes the log level of the member's threads", async () => {
	const log = (Level: string): Promise<Response> =>
		fetch(`${quorate.clientUrl}/config/local/log`, { method: 'PUT', body: JSON.stringify({ Level }) });
	const earlier = quorate.lines.length;
	try {
		assert.equal((await log('DEBUG')).status, 204);
		const isLogged = async (): Promise<boolean> => {
			await quorate.client.put('more', 'to compact');
			return quorate.lines.slice(earlier).some((line) => line.includes('"msg":"log compacted"'));
		};
		await eventually(isLogged, { what: 'a debug log line' });
	} finally {
		await log('INFO');
	}
});

interface SelfStats {
	readonly id: string;
	readonly state: string;
	readonly leaderInfo: { readonly leader: string };
	readonly recvAppendRequestCnt: number;
	readonly sendAppendRequestCnt: number;
}
interface LeaderStats {
	readonly leader: string;
	readonly followers: Readonly<
		Record<string, { readonly latency: { readonly minimum: number; readonly maximum: number }; readonly counts: { readonly success: number } }>
	>;
}

test('clients: v2 endpoints: three members report the leader, the appends sent and received, and the latency to each follower', () =>
	withCluster(3, {}, async (cluster) => {
		const leader = await cluster.leader();
		const followers = cluster.members.filter((member) => member !== leader);
		const get = async <T>({ clientUrl }: Member, what: string): Promise<T> => (await (await fetch(`${clientUrl}/v2/stats/${what}`)).json()) as T;
		await leader.client.put('sent', 'to all');
		const own = await get<SelfStats>(leader, 'self');
		assert.deepEqual([own.state, own.leaderInfo.leader], ['StateLeader', own.id]);
		assert.ok(own.sendAppendRequestCnt > 0, 'the leader reports no sent appends');
		for (const follower of followers) {
			const self = await eventually(
				async () => {
					const stats = await get<SelfStats>(follower, 'self');
					return stats.recvAppendRequestCnt > 0 && stats.state === 'StateFollower' ? stats : null;
				},
				{ what: `${follower.name} to be a follower that has received appends` },
			);
			assert.equal(self.leaderInfo.leader, own.id);
			const refused = await fetch(`${follower.clientUrl}/v2/stats/leader`);
			assert.deepEqual([refused.status, await refused.text()], [403, '{"message":"not current leader"}']);
		}
		const leaderStats = await eventually(
			async () => {
				const stats = await get<LeaderStats>(leader, 'leader');
				return Object.values(stats.followers).every(({ counts }) => counts.success > 0) ? stats : null;
			},
			{ what: 'each follower to respond to a probe' },
		);
		const ids = await Promise.all(followers.map(async (follower) => (await get<SelfStats>(follower, 'self')).id));
		assert.deepEqual(Object.keys(leaderStats.followers).sort(), ids.sort());
		for (const { latency } of Object.values(leaderStats.followers)) {
			assert.ok(latency.minimum > 0 && latency.minimum <= latency.maximum, JSON.stringify(latency));
		}
	}));
