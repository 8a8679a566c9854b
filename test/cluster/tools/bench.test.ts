/** `quorate bench` on a healthy cluster. The faults, the other topologies and etcd are in test/proofs/bench. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { resultOf, runBench, startBench } from '../../support/clients/quorate-bench.ts';
import { useCluster } from '../../support/members/cluster.ts';

const cluster = useCluster(3, { flags: { 'election-timeout': '1000' } });
const everything = async () => (await cluster().members[0].client.range('\0', { rangeEnd: '\0' })).kvs;

test('bench: from a follower, it measures every request at every member, and leaves the keys below its prefix as they were', async () => {
	const [leader, follower] = [await cluster().leader(), await cluster().follower()];
	await leader.client.put('/app/a', 'mine');
	const before = await everything();
	const outcome = await runBench(follower.clientUrl, ['--prefix=/app/', '--duration=1s', '--rate=5']);
	const { members, steps, breakdown, product } = resultOf(outcome);
	assert.deepEqual([product, members[0]?.name, members[0]?.role], ['quorate', leader.name, 'leader']);
	assert.deepEqual(
		steps[0]?.rows.map(({ requests }) => requests),
		Array(15).fill(5),
	);
	assert.equal(typeof breakdown?.disk, 'number');
	assert.match(outcome.stdout, /^watch event +m\d \(leader\)( +[\d.]+){3} +0 +0$/m);
	assert.equal(readFileSync(`${outcome.output}.html`, 'utf8').match(/<svg/g)?.length, 6);
	assert.deepEqual(await everything(), before);
});

test('bench: Ctrl-C removes the keys, and exits with 5', async () => {
	const before = await everything();
	const bench = startBench(cluster().members[0].clientUrl, ['--duration=5m', '--rate=5']);
	await bench.measuring();
	assert.equal((await everything()).length, before.length + 3);
	bench.signal('SIGINT');
	assert.match(resultOf(await bench.ended, 5).notes[0], /ended early: it was interrupted/);
	assert.deepEqual(await everything(), before);
});

test('bench: a run whose history exceeds its share of the quota writes nothing', async () => {
	const { client, clientUrl } = await cluster().leader();
	const { revision } = await client.status();
	const { code, stderr } = await runBench(clientUrl, ['--value-size=1MiB']);
	assert.match(stderr, /^Error: nothing was written, because /m);
	assert.deepEqual([code, (await client.status()).revision], [1, revision]);
});
