/**
 * Runs `quorate doctor` on clusters with common misconfigurations. It must report each of them, and nothing on a healthy cluster. Problems that
 * prevent a single member from starting are tested in test/unit/admin/doctor.
 */
// Tier: extended
// Needs: linux
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setPriority } from 'node:os';
import { before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { makeTempDirectory, trackChild } from '../../support/cleanup.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { eventually } from '../../support/eventually.ts';
import { fullTest } from '../../support/full-form.ts';
import { Cluster, useCluster, withCluster } from '../../support/members/cluster.ts';
import { quorateDoctor } from '../../support/members/doctor.ts';
import {
	clusterSpec,
	formatInitialCluster,
	Member,
	type MemberOptions,
	makeAddresses,
	startMember,
	withFreshPorts,
} from '../../support/members/member.ts';
import { endMembers, startSecureMembers } from '../../support/members/secure-members.ts';
import { nextState } from '../../support/monitoring/dashboard-events.ts';
import { freePort } from '../../support/network/free-ports.ts';
import { TestPki } from '../../support/network/test-pki.ts';
import { run } from '../../support/processes/run.ts';
import { alterValue } from '../../support/storage/alter-store.ts';

const SHIFTED_CLOCK = fileURLToPath(new URL('../../support/processes/shifted-clock.cjs', import.meta.url));
const HOGS = 6;
const STARVED_PRIORITY = 5;

/** The misconfigurations of m2 and m3. The only problem of m1 is its advertised client URL. */
const MISCONFIGURED: Readonly<Record<string, MemberOptions>> = {
	m2: {
		flags: { 'unsafe-no-fsync': 'true', 'backup-target': makeTempDirectory('backup-target') },
		env: { NODE_OPTIONS: `--require=${SHIFTED_CLOCK}`, CLOCK_LATE_MS: '60000' },
		wrap: (command, args) => ({ command: 'sh', args: ['-c', 'ulimit -n 1000; exec "$0" "$@"', command, ...args] }),
	},
	m3: { flags: { 'election-timeout': '800', 'quota-backend-bytes': String(2 ** 42), 'max-request-bytes': '1000000' } },
};

async function startMisconfigured(): Promise<Cluster> {
	return withFreshPorts(async () => {
		const directory = makeTempDirectory('planted');
		const allAddresses = await makeAddresses(['m1', 'm2', 'm3'], directory);
		const [, second] = allAddresses;
		const members = allAddresses.map((addresses) => {
			const more = MISCONFIGURED[addresses.name] ?? { flags: { 'advertise-client-urls': second?.clientUrl ?? '' } };
			return new Member(clusterSpec(addresses, more, formatInitialCluster(allAddresses)), addresses);
		});
		const cluster = new Cluster(members, {}, directory);
		try {
			await cluster.startAll();
		} catch (error) {
			await cluster.destroy();
			throw error;
		}
		return cluster;
	});
}

describe('cluster: doctor: a healthy cluster', () => {
	const cluster = useCluster(3);

	test('cluster: doctor: a healthy cluster has no findings and nothing that blocks an upgrade', async () => {
		const [member] = cluster().members;
		await member?.client.put('key', 'value');
		const [{ found, unseen, seen }, upgrade] = await Promise.all([
			quorateDoctor(['--endpoints', member?.clientUrl ?? '']),
			quorateDoctor(['--endpoints', member?.clientUrl ?? ''], ['upgrade', '--check']),
		]);
		assert.deepEqual([found, unseen, seen], [[], [], '3 members']);
		assert.deepEqual([upgrade.found, upgrade.unseen], [[], []]);
		assert.match(upgrade.plan?.join() ?? '', /all members already run \S+/);
	});

	fullTest('cluster: doctor: reports a removed member from its data directory, and warns that the other two have no fault tolerance', async () => {
		const [first, , last] = cluster().members;
		assert.ok(first !== undefined && last !== undefined, 'three members');
		const { memberId } = await last.client.status();
		await last.stop();
		const down = await quorateDoctor(['--endpoints', first.clientUrl]);
		assert.deepEqual([down.code, down.found], [2, ['critical etcdMembersDown m3']]);
		const alone = last.spec.args.filter((argument) => /^--(?!initial-cluster=).*=/.test(argument));
		const { code, stderr } = await quorateCtl(first.clientUrl, ['member', 'remove', memberId]);
		assert.equal(code, 0, stderr);
		const flags = last.spec.args.filter((argument) => argument.startsWith('--') && argument.includes('='));
		assert.deepEqual((await quorateDoctor(['--', ...flags])).found, ['critical memberRemoved m3']);
		assert.deepEqual((await quorateDoctor(['--', ...alone])).found, ['critical memberRemoved m3'], 'without --initial-cluster');
		assert.deepEqual((await quorateDoctor(['--endpoints', first.clientUrl])).found, ['warning noReserve']);
	});
});

test('cluster: doctor: reports the differences between members, and the problems of each', async () => {
	const cluster = await startMisconfigured();
	try {
		const { code, found } = await quorateDoctor(['--endpoints', cluster.members[2]?.clientUrl ?? '']);
		assert.deepEqual(found, [
			'critical advertisedAddress m1',
			'critical noFlush m2',
			'warning clocksDiffer',
			'warning fewDescriptors m2',
			'warning littleDisk m3',
			'warning optionsDiffer',
			'warning optionsDiffer',
			'warning optionsDiffer',
			'warning optionsDiffer',
		]);
		assert.equal(code, 2);
	} finally {
		await cluster.destroy();
	}
});

fullTest('cluster: doctor: a member whose client URL serves only gRPC is queried at its HTTP URL', async () => {
	const http = `http://127.0.0.1:${await freePort()}`;
	const member = await startMember({ flags: { 'listen-client-http-urls': http } });
	try {
		const { found, unseen } = await quorateDoctor(['--endpoints', http]);
		assert.deepEqual([found, unseen], [[], []]);
		assert.deepEqual((await quorateDoctor(['--endpoints', http], ['upgrade', '--check'])).unseen, []);
		const atGrpc = await quorateDoctor(['--endpoints', member.clientUrl]);
		assert.equal(atGrpc.code, 3);
		assert.match(atGrpc.unseen[0]?.why ?? '', /^nothing was checked: .*--listen-client-http-urls$/);
	} finally {
		member.client.close();
		await member.stop();
	}
});

test('cluster: doctor: a response that ends before the first report is unseen, and is no warning', async (t) => {
	const server = createServer((_, response) => response.end()).listen(0, '127.0.0.1');
	t.after(() => server.close());
	await once(server, 'listening');
	const { code, unseen } = await quorateDoctor(['--endpoints', `http://127.0.0.1:${(server.address() as AddressInfo).port}`]);
	assert.deepEqual([code, unseen], [3, [{ where: '', why: 'nothing was checked: the member closed the connection' }]]);
});

test('cluster: doctor: a member and an installation without the patched LMDB addon are reported, with the remedy', async () => {
	const env = { PREBUILDS_ONLY: '1' };
	const member = await startMember({ env, flags: { 'unsafe-allow-unpatched-lmdb': 'true' } });
	try {
		const endpoints = ['--endpoints', member.clientUrl];
		const local = ['--data-dir', makeTempDirectory('no-member')];
		const results = await Promise.all([
			quorateDoctor(endpoints),
			quorateDoctor(endpoints, ['upgrade', '--check'], env),
			quorateDoctor(local, ['doctor'], env),
			quorateDoctor(local, ['upgrade', '--check'], env),
		]);
		const [own, ofMember] = ['unset PREBUILDS_ONLY', 'on its machine, unset PREBUILDS_ONLY, and restart it'];
		const remedies = (all: readonly { name: string; remedy: string }[]) =>
			all.filter(({ name }) => name === 'unpatchedLmdb').map(({ remedy }) => remedy);
		assert.deepEqual(
			results.map(({ findings }) => remedies(findings)),
			[[ofMember], [own, ofMember], [own], [own]],
		);
		await eventually(async () => remedies((await nextState(member)).alerts).join() === ofMember, { what: "the dashboard's alert" });
	} finally {
		member.client.close();
		await member.stop();
	}
});

fullTest('cluster: doctor: names the CPU if other processes starve a member', async () => {
	// The member shares one CPU with the busy processes, and has a lower priority.
	const [cpu = ''] = /(?<=^Cpus_allowed_list:\s+)\d+/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? [];
	const member = await startMember({});
	const hogs = Array.from({ length: HOGS }, () => spawn('taskset', ['-c', cpu, 'sh', '-c', 'while :; do :; done']));
	hogs.forEach(trackChild);
	try {
		assert.equal((await run('taskset', ['-a', '-p', '-c', cpu, String(member.pid)])).code, 0);
		for (const thread of readdirSync(`/proc/${member.pid}/task`)) {
			setPriority(Number(thread), STARVED_PRIORITY);
		}
		const { findings } = await quorateDoctor(['--endpoints', member.clientUrl]);
		const named = findings.map(({ name }) => name).filter((name) => /^(cpuSaturated|slowDisk|slowNetwork)$/.test(name));
		assert.deepEqual(named, ['cpuSaturated']);
	} finally {
		for (const hog of hogs) {
			hog.kill('SIGKILL');
		}
		member.client.close();
		await member.kill();
	}
});

describe('cluster: doctor: certificates', () => {
	let pki: TestPki;
	before(async () => {
		pki = await TestPki.make();
	});

	test('cluster: doctor: reports expiring certificates, and addresses that they do not cover', async () => {
		const members = await startSecureMembers(pki, ['m1'], ({ clientUrl }) => ({
			'advertise-client-urls': `${clientUrl},${clientUrl.replace('127.0.0.1', 'localhost')}`,
		}));
		try {
			const [secure] = members;
			assert.ok(secure !== undefined, 'one member');
			// The member reloads the files without a restart.
			const files = await pki.issue('m1', { hosts: ['127.0.0.1'], toDays: 3 });
			const { found } = await quorateDoctor([
				'--endpoints',
				secure.addresses.clientUrl,
				'--cacert',
				pki.ca,
				'--cert',
				files.cert,
				'--key',
				files.key,
			]);
			assert.deepEqual(found, ['critical certificateExpires m1', 'critical certificateExpires m1', 'critical certificateNames m1']);
		} finally {
			await endMembers(members);
		}
	});

	test('cluster: doctor: a running member whose peer certificate is rejected is reported with the reason, not as down', async () => {
		const members = await startSecureMembers(pki, ['m1', 'm2'], () => ({ 'peer-cert-allowed-cn': 'm1,m2' }));
		try {
			const [first, second] = members;
			assert.ok(first !== undefined && second !== undefined, 'two members');
			await second.member.kill();
			await pki.issue('m1', { hosts: ['localhost', '127.0.0.1'], commonName: 'stranger' });
			// It never becomes ready, because it has no quorum.
			second.member.start().catch(() => {});
			const { cert, key } = first.files;
			const isExplained = async (): Promise<boolean> => {
				const { findings } = await quorateDoctor(['--endpoints', first.addresses.clientUrl, '--cacert', pki.ca, '--cert', cert, '--key', key]);
				return findings.some(
					({ name, why }) => name === 'peerUnreachable' && /Last error on m1: .* m2 last refused .*"stranger" is not allowed/.test(why),
				);
			};
			await eventually(isExplained, { what: 'the reason', withinMs: 90_000 });
		} finally {
			await endMembers(members);
		}
	});
});

fullTest("cluster: doctor: detects a diverged store without waiting for the leader's hash comparison", async () => {
	await withCluster(3, { flags: { 'corrupt-check-time': '0' } }, async (cluster) => {
		const follower = await cluster.follower();
		await follower.client.put('altered', 'before');
		await cluster.assertEqualStores();
		await follower.stop();
		alterValue(follower.dataDir, 'altered', 'after');
		await follower.start();
		const { found } = await quorateDoctor(['--endpoints', follower.clientUrl]);
		assert.deepEqual(found, ['critical storesDiffer']);
	});
});
