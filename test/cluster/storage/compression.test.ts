/** Value compression in real members: what clients, peers and snapshots see. */
// Tier: extended
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { SeededRandom } from '../../../src/base/random.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { mustEtcdctl } from '../../support/clients/etcdctl.ts';
import { fetchMetrics, figure } from '../../support/clients/metrics-text.ts';
import { contentOf, importSnapshot, restoreSnapshot, saveSnapshot } from '../../support/from-etcd/etcd-snapshot.ts';
import { similarValue } from '../../support/loads/similar-values.ts';
import { withCluster } from '../../support/members/cluster.ts';
import { lastEntryOf, untilLogCompacted } from '../../support/members/log-start.ts';
import { type Member, startEtcd, startMember } from '../../support/members/member.ts';

const KEYS = 50;
/** Enough to build a dictionary and to use it. */
const PUTS = 150;
const random = new SeededRandom(1);

const metricOf = async (member: Member, name: string): Promise<number> => figure(await fetchMetrics(member.clientUrl), name);
const compressedAt = (member: Member): Promise<number> => metricOf(member, 'quorate_store_compressed_values');

/** Returns the values in the order of the puts. */
async function write(member: Member, count = PUTS): Promise<string[]> {
	const values = Array.from({ length: count }, () => similarValue(1, random));
	for (const [i, value] of values.entries()) {
		await member.client.put(`/registry/pods/${i % KEYS}`, value);
	}
	return values;
}

async function withCompressedMember(flags: Record<string, string>, work: (member: Member) => Promise<void>): Promise<void> {
	await withCluster(1, { flags }, async (cluster) => {
		await work(await cluster.leader());
	});
}

/** Starts a watch with previous values, and returns a function that reads the next events as pairs of the previous and the new value. */
async function watch(member: Member, from: number): Promise<(count: number) => Promise<(string | null)[][]>> {
	const range = { key: btoa('/registry/'), range_end: btoa('/registry0') };
	const body = JSON.stringify({ create_request: { ...range, start_revision: from, prev_kv: true } });
	const response = await fetch(`${member.clientUrl}/v3/watch`, { method: 'POST', body });
	return async (count) => {
		const events: (string | null)[][] = [];
		let text = '';
		for await (const chunk of response.body.pipeThrough(new TextDecoderStream())) {
			const lines = (text + chunk).split('\n');
			text = lines.pop() ?? '';
			const received = lines.flatMap((line) => JSON.parse(line).result.events ?? []);
			events.push(...received.map(({ prev_kv, kv }) => [prev_kv === undefined ? null : atob(prev_kv.value), atob(kv.value)]));
			if (events.length >= count) {
				break;
			}
		}
		return events;
	};
}

test('cluster: compression: live and lagging watchers receive the original values and previous values', async () => {
	await withCompressedMember({}, async (member) => {
		const live = await watch(member, 0);
		const values = await write(member);
		const lagging = await watch(member, 1);
		const expected = values.map((value, i) => [values[i - KEYS] ?? null, value]);
		assert.deepEqual([await compressedAt(member), await live(PUTS), await lagging(PUTS)], [PUTS, expected, expected]);
	});
});

test('cluster: compression: etcd and quorate restore the same content from a snapshot of a compressed store', async () => {
	const directory = makeTempDirectory('compression');
	const file = join(directory, 'saved.db');
	await withCompressedMember({}, async (member) => {
		await write(member);
		const revisions = [PUTS / 2, PUTS];
		const expected = await contentOf(member, revisions);
		await saveSnapshot(member, file);
		await restoreSnapshot(file, join(directory, 'etcd'));
		await importSnapshot(file, join(directory, 'quorate'));
		const [etcd, imported] = [await startEtcd({ dataDir: join(directory, 'etcd') }), await startMember({ dataDir: join(directory, 'quorate') })];
		assert.deepEqual(
			[await contentOf(etcd, revisions), await contentOf(imported, revisions), await compressedAt(imported)],
			[expected, expected, PUTS],
		);
		await Promise.all([etcd.stop(), imported.stop()]);
	});
});

test('cluster: compression: the stores stay equal through a kill, a snapshot, a compaction and a defragmentation', async () => {
	await withCluster(3, { flags: { 'snapshot-count': '20', 'snapshot-catchup-entries': '10' } }, async (cluster) => {
		const [leader, follower] = [await cluster.leader(), await cluster.follower()];
		await write(leader);
		await follower.kill();
		await untilLogCompacted(leader, (await lastEntryOf(leader)) + 1, () => write(leader, 20));
		await follower.start();
		await follower.waitForLog('installing a snapshot');
		const values = await write(leader, KEYS);
		await leader.client.compact((await leader.client.status()).revision - 10);
		await mustEtcdctl([follower.clientUrl], ['defrag', '--command-timeout=60s']);
		await follower.restart();
		await cluster.assertEqualStores();
		assert.equal(await follower.client.get('/registry/pods/7'), values[7]);
		assert.ok((await compressedAt(follower)) >= KEYS);
	});
});

test('cluster: compression: --value-compression=off stores values as they are', async () => {
	await withCompressedMember({ 'value-compression': 'off' }, async (member) => {
		await write(member, 5);
		assert.equal(await compressedAt(member), 0);
	});
});

test('cluster: compression: import --value-compression=off creates a store without compressed values', async () => {
	const directory = makeTempDirectory('compression');
	const [file, dataDir] = [join(directory, 'saved.db'), join(directory, 'data')];
	await withCompressedMember({}, async (member) => {
		await write(member, 1);
		await saveSnapshot(member, file);
	});
	await importSnapshot(file, dataDir, ['--value-compression=off']);
	const imported = await startMember({ dataDir });
	assert.equal(await compressedAt(imported), 0);
	await imported.stop();
});
