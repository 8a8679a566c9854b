/**
 * Compares the figures of `quorate bench` with independent ones: those of etcd's Go client, which sends the same requests at the same rate during the
 * same time, and the delays that the test injects. It needs a quiet machine. With QUORATE_TEST_SERVER=etcd, it measures etcd, but
 * the last test then fails, because the fsync delay does not reach a Go program.
 */
// Needs: root
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RequestName } from '../../../src/admin/ctl/bench/result.ts';
import { resultOf, rowAt, runBench, startBench } from '../../support/clients/quorate-bench.ts';
import { delay } from '../../support/eventually.ts';
import { Driver, type DriverResult } from '../../support/loads/driver.ts';
import type { Cluster } from '../../support/members/cluster.ts';
import type { MemberAddresses } from '../../support/members/member.ts';
import { withShapedCluster } from '../../support/network/shaped-cluster.ts';
import { DiskFaults } from '../../support/storage/disk-faults.ts';

/** At each of the three members. The cluster and all clients share the cores of one machine. */
const RATE = 30;
/**
 * A process that is idle for longer between its requests has colder caches, and measures more: the Go client's median serializable get nearly
 * doubles from 120 to 10 requests per second. Each Go process therefore sends as many requests as bench does at all members together.
 */
const GO_RATE = 3 * RATE;
const SECONDS = 14;
const PAUSE_RATE = 20;
const KEYS = { prefix: '/go/', keys: 1, valueBytes: 256 };
const PAUSE_MS = 500;
const FSYNC_MS = 30;
/** The pause must not cause an election. */
const FLAGS = { 'election-timeout': '1000' };
const GO_FIGURES = {
	put: ({ write, event }: DriverResult) => ({ put: write.p50, watch: event.p50 }),
	get: ({ get }: DriverResult) => ({ get: get.p50 }),
	'get-serializable': ({ get }: DriverResult) => ({ serializableGet: get.p50 }),
	renew: ({ get }: DriverResult) => ({ renew: get.p50 }),
};
const GO_MODES = Object.keys(GO_FIGURES) as (keyof typeof GO_FIGURES)[];

/** Returns the medians of one kind of request that differ by more than 10 % and by more than 0.3 ms. */
async function disagreements(cluster: Cluster, roundTrip: number, mode: keyof typeof GO_FIGURES): Promise<readonly string[]> {
	const [leader, follower] = [await cluster.leader(), await cluster.follower()];
	const loads = [leader, follower].map((member, i) => ({ member, keys: { ...KEYS, prefix: `/go${i}/` }, driver: new Driver(100 * i, null) }));
	try {
		for (const { member, keys, driver } of loads) {
			await driver.run({ mode: 'connect', endpoints: [member.clientUrl], connections: 1 });
			await driver.run({ mode: 'fill', ...keys });
		}
		const kind = mode === 'get-serializable' ? 'serializable-get' : mode;
		const bench = startBench(leader.clientUrl, [`--requests=${kind}`, `--rate=${RATE}`, `--duration=${SECONDS}s`]);
		await bench.measuring();
		const results = await Promise.all(
			loads.map(({ keys, driver }) => driver.run({ mode, ...keys, rate: GO_RATE, seconds: SECONDS, watchers: mode === 'put' ? 1 : 0 })),
		);
		const result = resultOf(await bench.ended);
		return loads.flatMap(({ member }, i) =>
			Object.entries(GO_FIGURES[mode](results[i])).flatMap(([request, go]) => {
				const own = rowAt(result, member.name, request as RequestName).p50 ?? Number.NaN;
				const line = `${request} at ${member === leader ? 'the leader' : 'a follower'}: ${own.toFixed(2)} ms, Go ${go.toFixed(2)} ms`;
				console.log(`figure: ${roundTrip} ms RTT, ${line}`);
				return Math.abs(own - go) <= Math.max(0.1 * go, 0.3) ? [] : [line];
			}),
		);
	} finally {
		for (const { driver } of loads) {
			driver.close();
		}
	}
}

for (const roundTrip of [2, 20]) {
	test(`bench: accuracy: at ${roundTrip} ms RTT, the medians agree with those of etcd's Go client`, () =>
		withShapedCluster(3, { flags: FLAGS }, async (cluster, network) => {
			await network.shape({ roundTrip });
			const found = [];
			for (const mode of GO_MODES) {
				found.push(...(await disagreements(cluster, roundTrip, mode)));
			}
			assert.deepEqual(found, []);
		}));
}

test('bench: accuracy: a pause of the leader appears in the maximum at every member', () =>
	withShapedCluster(3, { flags: FLAGS }, async (cluster, network) => {
		await network.shape({ roundTrip: 2 });
		const leader = await cluster.leader();
		const bench = startBench(leader.clientUrl, [`--rate=${PAUSE_RATE}`, '--duration=5s']);
		await bench.measuring();
		leader.pause();
		await delay(PAUSE_MS);
		leader.resume();
		const result = resultOf(await bench.ended);
		const maxima = cluster.members.map(({ name }) => rowAt(result, name, 'put').max ?? Number.NaN);
		console.log(`figure: slowest puts: ${maxima.join(', ')} ms`);
		// Two puts at a member are at most two periods apart.
		assert.ok(Math.min(...maxima) >= PAUSE_MS - 2_000 / PAUSE_RATE, `${maxima}`);
	}));

test('bench: accuracy: the shares of the network and the disk match an injected RTT and fsync delay', async () => {
	const disks: DiskFaults[] = [];
	const customize = async (addresses: MemberAddresses) => {
		disks.push(new DiskFaults(addresses.dataDir));
		return { addresses, options: { flags: FLAGS, env: disks[disks.length - 1].environment } };
	};
	await withShapedCluster(3, { customize }, async (cluster, network) => {
		const measure = async () => {
			const { breakdown, notes } = resultOf(await runBench(cluster.members[0].clientUrl, ['--rate=4', '--duration=10s']));
			console.log(`figure: ${JSON.stringify(breakdown)}`);
			return { network: breakdown?.network ?? Number.NaN, disk: breakdown?.disk ?? Number.NaN, notes: notes.join(' ') };
		};
		await network.shape({ roundTrip: 20 });
		const far = await measure();
		for (const disk of disks) {
			disk.begin({ kind: 'delay', calls: ['flush'], argument: FSYNC_MS });
		}
		const slow = await measure();
		assert.ok(Math.abs(far.network - 20) <= 2 && Math.abs(slow.network - 20) <= 2, `network: ${far.network} and ${slow.network} ms`);
		assert.ok(Math.abs(slow.disk - far.disk - FSYNC_MS) <= 0.1 * FSYNC_MS, `disk: ${far.disk} and ${slow.disk} ms`);
		assert.match(far.notes, /largest part is the network/);
		assert.match(slow.notes, /largest part is the disk/);
	});
});
