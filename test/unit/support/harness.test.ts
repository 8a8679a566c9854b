/** Tests the process harness against Debian's etcd, to rule it out as the cause of a failing cluster test. */

// Needs: etcd
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { RpcError } from '../../support/clients/grpc-client.ts';
import { KvClient } from '../../support/clients/kv-client.ts';
import { eventually } from '../../support/eventually.ts';
import { PutWorkload } from '../../support/loads/put-workload.ts';
import { type Member, startEtcd } from '../../support/members/member.ts';
import { DEAD_URL } from '../../support/network/dead-urls.ts';
import { run } from '../../support/processes/run.ts';
import { runSequentially } from '../../support/processes/run-sequentially.ts';
import { NotReadyError, ServerProcess } from '../../support/processes/server-process.ts';

let etcd: Member;

before(async () => {
	etcd = await startEtcd();
});
after(async () => {
	etcd.client.close();
	await etcd.kill();
});

test('harness: client: put, get, range and delete work', async () => {
	const { client } = etcd;
	const revision = await client.put('a/1', 'one');
	assert.equal(await client.put('a/2', 'two'), revision + 1);
	assert.equal(await client.get('a/1'), 'one');
	assert.equal(await client.get('a/1', { serializable: true }), 'one');
	const { kvs, count, more } = await client.range('a/', { rangeEnd: 'a0', limit: 1 });
	assert.deepEqual([kvs.map(({ key, value }) => [key, value]), count, more], [[['a/1', 'one']], 2, true]);
	assert.equal(await client.delete('a/', { rangeEnd: 'a0' }), 2);
	assert.equal(await client.get('a/1'), null);
});

test('harness: client: putIfGreater overwrites only a smaller value', async () => {
	await etcd.client.put('register', '05');
	assert.deepEqual([await etcd.client.putIfGreater('register', '04'), await etcd.client.get('register')], [false, '05']);
	assert.deepEqual([await etcd.client.putIfGreater('register', '06'), await etcd.client.get('register')], [true, '06']);
});

test('harness: client: status, hash and member list use the same numbers and IDs as etcd', async () => {
	const status = await etcd.client.status();
	const [member] = await etcd.client.memberList();
	assert.equal(status.leader, status.memberId);
	assert.deepEqual([member?.id, member?.name, member?.clientUrls], [status.memberId, 'm1', [etcd.clientUrl]]);
	assert.equal((await etcd.client.hashKv()).hash, (await etcd.client.hashKv(status.revision)).hash);
});

test("harness: client: a rejection carries the server's status and message", async () => {
	await assert.rejects(etcd.client.put('', 'x'), { grpcStatus: 3, message: 'etcdserver: key is not provided', outcome: 'refused' });
});

test('harness: client: a paused server causes an unknown outcome, and serves again once resumed', async () => {
	etcd.pause();
	try {
		await assert.rejects(etcd.client.put('late', 'x', 100), { grpcStatus: 4, outcome: 'unknown' });
	} finally {
		etcd.resume();
	}
	await eventually(() => etcd.client.put('late', 'y', 500), { what: 'a put after resuming' });
});

test('harness: client: a refused connection also has an unknown outcome', async () => {
	const client = new KvClient(DEAD_URL);
	await assert.rejects(client.put('a', 'b'), (error) => error instanceof RpcError && error.outcome === 'unknown');
	client.close();
});

test('harness: workload: no acknowledged write is missing after a kill and a restart', async () => {
	const workload = new PutWorkload({ endpoints: [etcd.clientUrl], writers: 8 });
	workload.start();
	await workload.progress(200);
	await etcd.kill();
	await etcd.start();
	await workload.progress(100);
	await workload.stop();
	assert.deepEqual(await workload.missingAt(etcd.client), []);
});

test('harness: workload: a deleted key is reported as missing', async () => {
	const workload = new PutWorkload({ endpoints: [etcd.clientUrl], writers: 2, prefix: 'x' });
	workload.start();
	await workload.progress(10);
	await workload.stop();
	await etcd.client.delete('x/1/0');
	assert.deepEqual(await workload.missingAt(etcd.client), ['x/1/0']);
});

test('harness: run: a command gets its input and environment, and returns its output and exit code', async () => {
	const script = 'process.stdin.on("data", (d) => process.stdout.write(process.env.A + d)).on("end", () => process.exit(3))';
	const result = await run(process.execPath, ['-e', script], { env: { A: 'x' }, input: 'y' });
	assert.deepEqual(result, { code: 3, signal: null, stdout: 'xy', stderr: '' });
});

test('harness: server: an exit before readiness is reported with the exit code and the last output', async () => {
	const args = ['-e', 'console.error("no such option"); process.exit(2)'];
	const server = new ServerProcess({ name: 's', command: process.execPath, args, env: {}, isReady: () => false });
	await assert.rejects(
		server.start(),
		(error) => error instanceof NotReadyError && error.ended.code === 2 && error.message.includes('no such option'),
	);
});

test('harness: sequential commands: each has its own output, input and exit code, whatever it prints', async () => {
	const results = await runSequentially([
		{ program: 'printf', args: ["no newline, it's\\n\\nall"] },
		{ program: 'sh', args: ['-c', 'cat; echo "$WORD" >&2; exit 3'], env: { WORD: 'two words' }, input: "a\n'b'" },
		{ program: 'true', args: [] },
	]);
	assert.deepEqual(results, [
		{ code: 0, stdout: "no newline, it's\n\nall", stderr: '' },
		{ code: 3, stdout: "a\n'b'", stderr: 'two words\n' },
		{ code: 0, stdout: '', stderr: '' },
	]);
});

test('harness: sequential commands: a missing program fails', async () => {
	await assert.rejects(runSequentially([{ program: 'no-such-program', args: [] }]), /no-such-program cannot be run/);
});
