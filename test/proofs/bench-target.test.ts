/** `npm run bench -- --target` leaves the keys of a running etcd as they were, however it ends. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '../support/eventually.ts';
import { startEtcd } from '../support/members/member.ts';
import { ServerProcess } from '../support/processes/server-process.ts';

const KEY = 'bench/00000001';

async function startBenchmark(t, options: string) {
	const etcd = await startEtcd({ flags: { 'quota-backend-bytes': '64000000' } });
	t.after(() => {
		etcd.client.close();
		return etcd.kill();
	});
	await etcd.client.put(KEY, 'kept');
	const args = ['--import', 'tsx', 'bench/run.ts', '--target', etcd.clientUrl, '--keys', '100', '--runs', '1', ...options.split(' ')];
	const bench = new ServerProcess({ name: 'bench', command: process.execPath, args, env: {}, isReady: (line) => line.startsWith('Warning') });
	await bench.start();
	return { etcd, bench };
}

async function assertUnchanged({ etcd, bench }, exitCode: number): Promise<void> {
	assert.equal((await bench.ended).code, exitCode, bench.tail());
	assert.equal((await etcd.client.range('\0', { rangeEnd: '\0' })).count, 1);
	assert.equal(await etcd.client.get(KEY), 'kept');
	assert.deepEqual(await etcd.client.errors(), []);
}

test('bench: target: a run deletes its keys, and overwrites no others', async (t) => {
	await assertUnchanged(await startBenchmark(t, '--rows put@1 --seconds 1'), 0);
});

test('bench: target: a run stops at half of the quota, without an alarm', async (t) => {
	const started = await startBenchmark(t, '--rows put@10 --seconds 600 --value-bytes 10000');
	await assertUnchanged(started, 1);
	assert.match(started.bench.tail(), /would exceed half of its quota of 64 MB/);
});

test('bench: target: an interrupted run deletes its keys', async (t) => {
	const started = await startBenchmark(t, '--rows put@10 --seconds 600');
	await eventually(async () => (await started.etcd.client.status()).revision > 100, { what: 'the load' });
	await started.bench.kill('SIGINT');
	await assertUnchanged(started, 1);
});
