/** `quorate trial` against Debian's etcd: its report, its safety, and each way in which it can end. */
// Tier: extended
// Needs: etcd, etcdctl, linux
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, readlinkSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { orNull } from '../../../src/base/reason.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { EtcdCaller } from '../../support/clients/etcd-caller.ts';
import { mustEtcdctl } from '../../support/clients/etcdctl.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { delay, eventually } from '../../support/eventually.ts';
import { saveSnapshot } from '../../support/from-etcd/etcd-snapshot.ts';
import { callsBetween, REPLAYING, runTrial, startTrial } from '../../support/from-etcd/trial-command.ts';
import { fullTest } from '../../support/full-form.ts';
import { startEtcd } from '../../support/members/member.ts';
import { TestPki } from '../../support/network/test-pki.ts';
import { outputOf } from '../../support/processes/run.ts';

/** The source has the keys a and b. */
async function startSource(t, flags = {}) {
	const etcd = await startEtcd({ flags: { 'election-timeout': '500', 'bcrypt-cost': '4', ...flags } });
	const caller = new EtcdCaller(etcd.clientUrl, null);
	t.after(() => {
		caller.close();
		etcd.client.close();
		return etcd.kill();
	});
	await caller.put('a', 'first');
	await caller.put('b', '');
	return { etcd, caller, source: `--source=${etcd.clientUrl}` };
}

test('trial: the copy stays equal under puts, range deletions, leases and compactions', async (t) => {
	const { caller, source } = await startSource(t);
	const { ID: renewed } = await caller.call('Lease/LeaseGrant', { TTL: 2 });
	await caller.put('renewed', 'v', renewed);
	const trial = await startTrial([source, '--duration=3s', '--json']);
	for (let round = 0; trial.isRunning; round++) {
		await caller.call('Lease/LeaseKeepAlive', { ID: renewed });
		const { ID } = await caller.call('Lease/LeaseGrant', { TTL: 60 });
		const [revision] = await Promise.all([caller.put('hot', `${round}a`), caller.put('hot', `${round}b`), caller.put(`leased/${round}`, 'v', ID)]);
		await caller.call('KV/Txn', { success: Array.from({ length: 20 }, (_, i) => ({ request_put: { key: `many/${round}/\xff${i}`, value: 'v' } })) });
		if (round % 10 === 9) {
			await caller.call('KV/DeleteRange', { key: 'many/', range_end: 'many0' });
			await caller.call('Lease/LeaseRevoke', { ID });
			await caller.call('KV/Compact', { revision });
		}
		await delay(50);
	}
	const { report } = await trial.finish(0);
	assert.equal(report.comparison.differences, 0);
	assert.ok(report.liveWrites.revisions > 0);
});

test("trial: etcd gets only the listed calls, and its files are safe from etcd's own variables", async (t) => {
	const { etcd, source } = await startSource(t);
	const metrics = async () => (await fetch(`${etcd.clientUrl}/metrics`)).text();
	const [{ raftIndex }, before] = [await etcd.client.status(), await metrics()];
	const walDirectory = makeTempDirectory('wal');
	const { output } = await runTrial(0, [source, '--duration=1s'], { env: { ETCD_DATA_DIR: etcd.dataDir, ETCD_WAL_DIR: walDirectory } });
	const { Status: _, ...calls } = callsBetween(before, await metrics());
	assert.deepEqual(calls, { MemberList: 1, Snapshot: 1, Watch: 1 });
	assert.equal((await etcd.client.status()).raftIndex, raftIndex);
	assert.deepEqual([readdirSync(etcd.dataDir), readdirSync(walDirectory)], [['member'], []]);
	assert.match(output, /^Copy +equal: 2 keys at revision 3$/m);
});

test('trial: the copy is private and has no TCP port, and Ctrl-C removes it', async (t) => {
	const trial = await startTrial([(await startSource(t)).source], { step: REPLAYING });
	assert.equal(statSync(trial.workspace).mode & 0o777, 0o700);
	const sockets = ['tcp', 'tcp6'].flatMap((name) => (orNull(() => readFileSync(`/proc/net/${name}`, 'utf8')) ?? '').split('\n'));
	const listening = sockets.map((line) => line.trim().split(/ +/)).flatMap((fields) => (fields[3] === '0A' ? [`socket:[${fields[9]}]`] : []));
	const descriptorsOf = (pid) => orNull(() => readdirSync(`/proc/${pid}/fd`)) ?? [];
	const open = trial.processes.flatMap((pid) => descriptorsOf(pid).map((fd) => orNull(() => readlinkSync(`/proc/${pid}/fd/${fd}`))));
	assert.ok(trial.processes.length >= 2 && listening.length > 0);
	assert.ok(!open.some((link) => listening.includes(link)));
	await trial.kill('SIGINT');
	assert.match((await trial.finish(130)).output, /the trial was interrupted/);
});

fullTest('trial: SIGTERM during the import removes the copy', async (t) => {
	const trial = await startTrial([(await startSource(t)).source], { step: 'Importing' });
	await trial.kill('SIGTERM');
	await trial.finish(143);
});

test('trial: after SIGKILL, the member exits, and the next trial removes the copy, even if its process ID is in use', async (t) => {
	const { source } = await startSource(t);
	const trial = await startTrial([source], { step: REPLAYING });
	await trial.kill();
	await eventually(() => trial.processes.length === 0, { what: 'the member to exit' });
	renameSync(trial.workspace, join(trial.directory, 'quorate-trial-tmp-pid1-abcdef'));
	await runTrial(0, [source, '--duration=1s'], { directory: trial.directory });
});

fullTest('trial: the copy of a running trial is kept, even if its process ID is from another container', async (t) => {
	const { source } = await startSource(t);
	const trial = await startTrial([source], { step: REPLAYING });
	t.after(() => trial.kill());
	trial.pause();
	const name = `quorate-trial-tmp-pid${2 ** 23}-abcdef`;
	renameSync(trial.workspace, join(trial.directory, name));
	await (await startTrial([source, '--duration=1s'], { directory: trial.directory })).ended;
	assert.deepEqual(readdirSync(trial.directory), [name]);
});

test('trial: no lock table is left in shared memory', async (t) => {
	// The lock table of a store on tmpfs stays in its directory.
	const directory = mkdtempSync('/var/tmp/quorate-parent-');
	t.after(() => rmSync(directory, { recursive: true }));
	const trial = await startTrial([(await startSource(t)).source, '--placement=own'], { directory, step: REPLAYING });
	const links = (await outputOf('find', [directory, '-name', 'lock.mdb', '-type', 'l'])).trim().split('\n');
	const tables = links.map((link) => readlinkSync(link));
	await trial.kill('SIGINT');
	assert.deepEqual(tables.filter(existsSync), []);
});

for (const fault of ['kill', 'pause']) {
	fullTest(`trial: a ${fault} of the source ends it with an error`, async (t) => {
		const { etcd, source } = await startSource(t);
		const trial = await startTrial([source, '--duration=1h'], { step: REPLAYING });
		await etcd[fault]();
		assert.match((await trial.finish(1)).output, /quorate: cannot (continue to watch|read the status of) etcd at http/);
	});
}

fullTest('trial: the size of the copy reflects a compaction just before the end', async (t) => {
	const { caller, source } = await startSource(t);
	for (let i = 0; i < 10; i++) {
		await caller.put('a', randomBytes(1_000_000).toString('latin1'));
	}
	const revision = await caller.put('a', 'small');
	const trial = await startTrial([source, '--duration=4s', '--json'], { step: REPLAYING });
	const copied = () => quorateCtl('unix://client.sock', ['get', 'a'], { cwd: trial.workspace });
	assert.match((await copied()).stdout, /small/);
	await caller.call('KV/Compact', { revision });
	const { usedBytes } = (await trial.finish(0)).report.quorate;
	assert.ok(usedBytes < 2_000_000, `${usedBytes} bytes`);
});

fullTest('trial: a planted difference is reported with its key', async (t) => {
	const trial = await startTrial([(await startSource(t)).source, '--duration=3s'], { step: REPLAYING });
	trial.pause();
	const planted = await quorateCtl('unix://client.sock', ['put', 'a', 'planted'], { cwd: trial.workspace });
	trial.resume();
	assert.equal(planted.code, 0, planted.stderr);
	assert.match((await trial.finish(3)).output, /DIFFERENT: 1 of 2 keys.*different: "a".*Do not migrate/s);
});

fullTest('trial: v2 keys, a large transaction and an unsupported flag are blockers', async (t) => {
	const { etcd, caller, source } = await startSource(t, { 'max-request-bytes': '4000000', 'max-txn-ops': '200' });
	await caller.call('KV/Txn', { success: Array.from({ length: 200 }, (_, i) => ({ request_put: { key: `k${i}`, value: 'x'.repeat(15_000) } })) });
	await fetch(`${etcd.clientUrl}/v2/keys/old?value=1`, { method: 'PUT' });
	const { report } = await runTrial(3, [source, '--duration=1s', '--json', '--', '--experimental-enable-v2v3=/v2']);
	assert.equal(report.verdict, 'blocked');
	assert.match(
		report.blockers.join('\n'),
		/^.*enable-v2v3.*not supported.*\n.*3\.0 MB, but --max-request-bytes.*\n.*200 puts.*\n.*etcd has v2 keys.*$/,
	);
});

fullTest('trial: a snapshot file is copied, and a peer certificate from another CA is a blocker', async (t) => {
	const file = join(makeTempDirectory('snapshot'), 'etcd.db');
	await saveSnapshot((await startSource(t)).etcd, file);
	const [{ cert, key }, { ca }] = [await (await TestPki.make()).issue('peer'), await TestPki.make('other CA')];
	const urls = ['listen-peer-urls', 'initial-advertise-peer-urls'].map((name) => `--${name}=https://127.0.0.1:2380`);
	const { report } = await runTrial(3, [
		file,
		'--json',
		'--',
		...urls,
		`--peer-cert-file=${cert}`,
		`--peer-key-file=${key}`,
		`--peer-trusted-ca-file=${ca}`,
	]);
	assert.deepEqual(report.comparison, { keys: 2, differences: 0, examples: [], revision: 3 });
	assert.match(report.blockers.join(), /peer.*certificate/);
});

fullTest('trial: a file that is not a snapshot is refused', async () => {
	const file = join(makeTempDirectory('snapshot'), 'etcd.db');
	writeFileSync(file, 'text');
	assert.match((await runTrial(1, [file])).output, /the import failed: .*etcd\.db/);
});

fullTest('trial: wrong, missing and insufficient credentials are explained', async (t) => {
	const { etcd, source } = await startSource(t);
	for (const command of ['user add root:right', 'user add app:right', 'auth enable']) {
		await mustEtcdctl([etcd.clientUrl], command.split(' '));
	}
	assert.match((await runTrial(1, [source, '--source-user=root:wrong'])).output, /invalid user ID or password/);
	assert.match((await runTrial(1, [source])).output, /must have the root role/);
	assert.match((await runTrial(1, [source, '--source-user=app:right'])).output, /must have the root role/);
});

/** Returns a directory on a file system of its own. Needs root. */
async function smallDirectory(t, size: string): Promise<string> {
	const mount = makeTempDirectory('small');
	await outputOf('mount', ['-t', 'tmpfs', '-o', `size=${size}`, 'tmpfs', mount]);
	t.after(() => outputOf('umount', ['-l', mount]));
	mkdirSync(join(mount, 'parent'));
	return join(mount, 'parent');
}

fullTest('trial: too little space is refused before the download', async (t) => {
	const { output } = await runTrial(1, [(await startSource(t)).source], { directory: await smallDirectory(t, '100m') });
	assert.match(output, /^quorate: --dir=.*: has 105 MB free, but the trial needs 500 MB$/);
});

fullTest('trial: it stops before the disk is full', async (t) => {
	const directory = await smallDirectory(t, '600m');
	const trial = await startTrial([(await startSource(t)).source], { directory, step: REPLAYING });
	await outputOf('fallocate', ['-l', '400m', join(directory, '..', 'ballast')]);
	assert.match((await trial.finish(1)).output, /the trial has stopped, because less than 250 MB were free/);
});
