/**
 * Tests v2 TTLs on three members. They must survive a leader kill, a restart and a snapshot, and every member must have byte-identical events in the
 * same order.
 */
// Tier: extended
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { fullTest, isFullForm } from '../../support/full-form.ts';
import { type Cluster, withCluster } from '../../support/members/cluster.ts';
import { lastEntryOf, untilLogCompacted } from '../../support/members/log-start.ts';
import type { Member } from '../../support/members/member.ts';

const KEYS = isFullForm ? 30 : 12;
/** The log retains far fewer entries than the follower misses, which forces a snapshot. */
const SHORT_LOG = { 'snapshot-count': '100', 'snapshot-catchup-entries': '10' };

async function put(member: Member, path: string, form: string): Promise<void> {
	const headers = { 'content-type': 'application/x-www-form-urlencoded' };
	const response = await fetch(`${member.clientUrl}/v2/keys${path}`, { method: 'PUT', headers, body: form });
	const body = await response.text();
	assert.ok(response.ok, `${path} ${form}: ${response.status} ${body}`);
}

interface Listing {
	readonly index: number;
	readonly text: string;
}

async function listing(member: Member): Promise<Listing> {
	const response = await fetch(`${member.clientUrl}/v2/keys?recursive=true`);
	return { index: Number(response.headers.get('x-etcd-index')), text: await response.text() };
}

/** Returns this member's events from index `from` on, with one wait request per event. */
async function historyOf(member: Member, from: number): Promise<string[]> {
	const { index } = await listing(member);
	const events: string[] = [];
	for (let next = from; next <= index;) {
		const text = await (await fetch(`${member.clientUrl}/v2/keys?wait=true&recursive=true&waitIndex=${next}`)).text();
		events.push(text);
		next = (JSON.parse(text) as { node: { modifiedIndex: number } }).node.modifiedIndex + 1;
	}
	return events;
}

/** Waits until no member has a node with a TTL, and all are at the same index. */
async function waitUntilAllExpired(cluster: Cluster): Promise<void> {
	await eventually(
		async () => {
			const listings = await Promise.all(cluster.awake.map(listing));
			return listings.every(({ index, text }) => index === listings[0]?.index && !text.includes('"expiration"'));
		},
		{ what: 'every node with a TTL to expire on every member', everyMs: 250 },
	);
}

async function assertSameHistories(cluster: Cluster, from: number): Promise<readonly string[]> {
	const [first, ...others] = await Promise.all(cluster.members.map((member) => historyOf(member, from)));
	for (const other of others) {
		assert.deepEqual(other, first);
	}
	return first ?? [];
}

/** Returns the mutation counters, which are replicated. Read and watcher counters are local to each member. */
async function countersOf(member: Member): Promise<Record<string, number>> {
	const counters = (await (await fetch(`${member.clientUrl}/v2/stats/store`)).json()) as Record<string, number>;
	return Object.fromEntries(Object.entries(counters).filter(([name]) => !/^gets|^watchers/.test(name)));
}

/** Returns the expiration times in the expire events, in event order. */
function deadlinesOf(events: readonly string[]): string[] {
	return events.filter((event) => event.includes('"action":"expire"')).map((event) => /"expiration":"([^"]*)"/.exec(event)?.[1] ?? '');
}

test('cluster: v2 expiry: the next leader enforces the deadlines of a killed leader, and a restarted member has the same events', () =>
	withCluster(3, {}, async (cluster) => {
		const leader = await cluster.leader();
		const { index } = await listing(leader);
		for (let i = 0; i < KEYS; i++) {
			await put(leader, `/over/${i % 7}/${i}`, `value=${i}&ttl=${1 + (i % 3)}`);
		}
		await put(leader, '/over/renewed', 'value=v&ttl=1');
		await put(leader, '/over/renewed', 'refresh=true&prevExist=true&ttl=3');
		await put(leader, '/kept', 'value=v');
		await put(leader, '/long', 'value=v&ttl=2');
		await put(leader, '/long', 'value=v&prevExist=true');
		await leader.kill('SIGKILL');
		await waitUntilAllExpired(cluster);
		await leader.start();
		await waitUntilAllExpired(cluster);
		const events = await assertSameHistories(cluster, index + 1);
		const deadlines = deadlinesOf(events);
		assert.equal(deadlines.length, KEYS + 1);
		const timestamps = deadlines.map((deadline) => Date.parse(deadline));
		assert.deepEqual(
			timestamps,
			[...timestamps].sort((a, b) => a - b),
			'nodes expire in the order of their deadlines',
		);
		assert.match((await listing(leader)).text, /"key":"\/kept"[\s\S]*"key":"\/long"/);
	}));

fullTest('cluster: v2 expiry: a follower that catches up from a snapshot has the same deadlines, history and counters as the others', () =>
	withCluster(3, { flags: SHORT_LOG }, async (cluster) => {
		const leader = await cluster.leader();
		const follower = await cluster.follower();
		await follower.kill('SIGKILL');
		const lacked = await lastEntryOf(leader);
		const { index } = await listing(leader);
		await put(leader, '/over/soon', 'value=v&ttl=1');
		await put(leader, '/over/later', 'value=v&ttl=4');
		for (let i = 0; i < 250; i++) {
			await put(leader, `/filled/${i % 10}`, `value=${i}`);
		}
		await untilLogCompacted(leader, lacked, () => put(leader, '/filled/last', 'value=v'));
		await follower.start();
		assert.ok(
			follower.lines.some((line) => line.includes('"received a snapshot"')),
			`${follower.name} became ready without receiving a snapshot`,
		);
		await waitUntilAllExpired(cluster);
		const events = await assertSameHistories(cluster, index + 1);
		assert.equal(deadlinesOf(events).length, 2);
		const [first, ...others] = await Promise.all(cluster.members.map(countersOf));
		assert.equal(first?.['expireCount'], 2);
		for (const other of others) {
			assert.deepEqual(other, first);
		}
	}),
);
