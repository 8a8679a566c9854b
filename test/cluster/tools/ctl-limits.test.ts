/** Tests `quorate ctl` with large, corrupt or unreachable data: make-mirror, snapshot status, and the exit codes of the status commands. */
// Tier: extended
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ctlInProcess } from '../../clients/ctl/transcript.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { ctlCommand } from '../../support/clients/quorate-ctl.ts';
import { eventually } from '../../support/eventually.ts';
import { useCluster } from '../../support/members/cluster.ts';
import { type Member, quorateCommand, startEtcd } from '../../support/members/member.ts';
import { startProgram } from '../../support/processes/child-process.ts';

const LONG_TIMEOUTS = ['--dial-timeout=60s', '--command-timeout=60s'];

const cluster = useCluster(3);

function ctl(member: Member, line: string): ReturnType<typeof ctlInProcess> {
	return ctlInProcess(['--endpoints', member.clientUrl, ...LONG_TIMEOUTS, ...line.split(' ')], '');
}

async function mustCtl(member: Member, ...lines: readonly string[]): Promise<void> {
	for (const line of lines) {
		const { code, stderr } = await ctl(member, line);
		assert.equal(code, 0, `${line}: ${stderr}`);
	}
}

async function saved(): Promise<string> {
	const file = join(makeTempDirectory('snapshot'), 's.db');
	await mustCtl(await cluster().leader(), `snapshot save ${file}`);
	return file;
}

test('ctl: snapshot status counts the keys that exist, and the size without the digest', async () => {
	const leader = await cluster().leader();
	await mustCtl(leader, 'put a 1', 'put a 2', 'put b 1', 'del b');
	const file = await saved();
	const { totalKey, totalSize } = JSON.parse((await ctl(leader, `snapshot status ${file} -w json`)).stdout);
	assert.deepEqual([totalKey, totalSize], [1, readFileSync(file).length - 32]);
});

test('ctl: snapshot status fails for a snapshot whose digest is wrong', async () => {
	const file = await saved();
	const bytes = readFileSync(file);
	writeFileSync(file, Buffer.concat([bytes.subarray(0, -32), Buffer.alloc(32)]));
	const { code, stderr } = await ctl(await cluster().leader(), `snapshot status ${file}`);
	assert.deepEqual([code, /SHA-256/.test(stderr)], [1, true]);
});

test("ctl: make-mirror copies keys and changes that together exceed the destination's request limits", async (t) => {
	const { client, clientUrl } = await cluster().leader();
	const destination = await startEtcd({ flags: { 'max-txn-ops': '10', 'max-request-bytes': '200000' } });
	const putMany = (name: string, count: number, bytes: number): Promise<unknown> => {
		const put = (i: number) => ({ request_put: { key: Buffer.from(`/m/${name}${i}`), value: Buffer.alloc(bytes, 'v') } });
		return client.txn({ success: Array.from({ length: count }, (_, i) => put(i)) });
	};
	const arrived = (count: number): Promise<unknown> =>
		eventually(async () => (await destination.client.range('/m/', { rangeEnd: '/m0' })).kvs.length === count, { what: `${count} keys` });
	await putMany('a', 100, 14_000);
	await putMany('b', 100, 14_000);
	const { command, args } = ctlCommand(['--endpoints', clientUrl, ...LONG_TIMEOUTS, 'make-mirror', '--prefix=/m/', destination.clientUrl]);
	const mirror = startProgram(command, args);
	t.after(async () => {
		mirror.process.kill();
		destination.client.close();
		await destination.kill();
	});
	await arrived(200);
	await putMany('small', 50, 1);
	await putMany('large', 8, 150_000);
	await arrived(258);
});

test('ctl: lock --ttl=0 takes a lease of 60 seconds, as etcdctl does', async (t) => {
	const leader = await cluster().leader();
	const { command, args } = ctlCommand(['--endpoints', leader.clientUrl, ...LONG_TIMEOUTS, 'lock', '--ttl=0', 'zero']);
	const holder = startProgram(command, args);
	t.after(() => holder.process.kill());
	await holder.waitForOutput(/^zero\/\w+\n/);
	const lease = /^zero\/(\w+)/.exec((await ctl(leader, 'get --prefix --keys-only zero/')).stdout)?.[1];
	assert.match((await ctl(leader, `lease timetolive ${lease}`)).stdout, /granted with TTL\(60s\)/);
});

test('ctl: defrag --data-dir warns that it changes nothing, and fails for a missing directory', async () => {
	const directory = makeTempDirectory('defrag');
	const leader = await cluster().leader();
	const [existing, missing] = [await ctl(leader, `defrag --data-dir ${directory}`), await ctl(leader, `defrag --data-dir ${directory}/none`)];
	assert.deepEqual([existing.code, existing.stdout, /nothing was changed/.test(existing.stderr)], [0, '', true]);
	assert.deepEqual([missing.code, /no such directory/.test(missing.stderr)], [1, true]);
});

for (const [name, subcommand] of [
	['make-mirror', ['ctl', 'make-mirror', '--max-txn-ops=0']],
	['mirror', ['mirror']],
] as const) {
	test(`ctl: ${subcommand.join(' ')} accepts a destination address without a host`, async (t) => {
		const { client, clientUrl } = await cluster().leader();
		const destination = await startEtcd();
		const put = (i: number) => ({ request_put: { key: Buffer.from(`/${name}/${i}`), value: Buffer.from('v') } });
		for (const first of [0, 100]) {
			await client.txn({ success: Array.from({ length: 100 }, (_, i) => put(first + i)) });
		}
		const flags = ['--endpoints', clientUrl, ...LONG_TIMEOUTS, `--prefix=/${name}/`];
		const { command, args } = quorateCommand([...subcommand, ...flags, `:${new URL(destination.clientUrl).port}`], 'launcher');
		const mirror = startProgram(command, args);
		t.after(async () => {
			mirror.process.kill();
			destination.client.close();
			await destination.kill();
		});
		await eventually(async () => (await destination.client.range(`/${name}/`, { rangeEnd: `/${name}0` })).kvs.length === 200, { what: '200 keys' });
	});
}

test('ctl: tenant status, top and explain exit with 1 while a member is down', async () => {
	const [leader, follower] = [await cluster().leader(), await cluster().follower()];
	await follower.kill();
	const status = await ctlInProcess(['--endpoints', leader.clientUrl, 'tenant', 'status'], '');
	assert.deepEqual([status.code, /could not query/.test(status.stderr)], [1, true], status.stderr);
	for (const line of ['top', 'explain --json']) {
		await eventually(async () => /^Error: .* is down/.test((await ctl(leader, line)).stderr), { what: `${line} to fail` });
	}
});

test('ctl: tenant status prints no table and exits with 1 for a user without the permission', async () => {
	const leader = await cluster().leader();
	await mustCtl(leader, 'user add root:r', 'user grant-role root root', 'user add app:a', 'auth enable');
	assert.deepEqual(await ctl(leader, '--user app:a tenant status'), { code: 1, stdout: '', stderr: 'Error: etcdserver: permission denied\n' });
});
