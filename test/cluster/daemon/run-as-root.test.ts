/** Starts a member as root on the data directory of another user. */
// Tier: extended
// Needs: root, etcd
import assert from 'node:assert/strict';
import fs, { chmodSync, lchownSync, lstatSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { DirectoryTarget } from '../../../src/services/backups/targets/directory.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { eventually } from '../../support/eventually.ts';
import { startEtcdCluster } from '../../support/from-etcd/etcd-cluster.ts';
import { startMember } from '../../support/members/member.ts';

const NOBODY = 65_534;

test("cluster: run as root: new files get the directory's owner, even if the member is killed", async (t) => {
	const member = await startMember();
	t.after(() => member.kill());
	await member.stop();
	for (const path of pathsIn(member.dataDir)) {
		lchownSync(path, NOBODY, NOBODY);
	}
	await member.start();
	await member.client.put('key', 'value');
	assert.equal((await quorateCtl(member.clientUrl, ['defrag', '--command-timeout=60s'])).code, 0);
	await member.kill();
	assert.deepEqual(ownedByRoot(member.dataDir), []);
});

test("cluster: run as root: the files of a first start get the directory's owner", async () => {
	const dataDir = makeTempDirectory('owned');
	lchownSync(dataDir, NOBODY, NOBODY);
	const member = await startMember({ dataDir, flags: { 'auto-tls': 'true', 'peer-auto-tls': 'true' } });
	await member.stop();
	assert.deepEqual(ownedByRoot(dataDir), []);
});

test("cluster: run as root: the files of a takeover get the directory's owner", async () => {
	const etcd = await startEtcdCluster(1);
	await etcd.end();
	const [member] = etcd.asQuorate().members;
	for (const path of pathsIn(member.dataDir)) {
		lchownSync(path, NOBODY, NOBODY);
	}
	await member.start();
	await member.stop();
	assert.deepEqual(ownedByRoot(member.dataDir), []);
});

test("cluster: run as root: a new data directory gets its parent's owner, and so does its WAL directory", async () => {
	const parent = makeTempDirectory('owned');
	lchownSync(parent, NOBODY, NOBODY);
	const flags = { 'wal-dir': join(makeTempDirectory('fast'), 'wal') };
	const member = await startMember({ dataDir: join(parent, 'slow/data'), flags });
	await member.stop();
	assert.deepEqual([parent, flags['wal-dir']].flatMap(ownedByRoot), []);
});

test("cluster: run as root: backups get the target's owner", async (t) => {
	const target = makeTempDirectory('owned');
	lchownSync(target, NOBODY, NOBODY);
	const member = await startMember({ flags: { 'backup-target': target, 'backup-interval': '1s' } });
	t.after(() => member.kill());
	await member.client.put('key', 'value');
	await eventually(() => pathsIn(target).some((path) => path.endsWith('.db')), { what: 'a backup' });
	await member.stop();
	assert.deepEqual(ownedByRoot(target), []);
});

test("cluster: run as root: a backup gets the target's owner below a folder that another writer has just created", async () => {
	const target = makeTempDirectory('owned');
	lchownSync(target, NOBODY, NOBODY);
	mkdirSync(join(target, 'restores'));
	await new DirectoryTarget(target).put('restores/cluster/record', [Buffer.from('content')]);
	assert.deepEqual(ownedByRoot(join(target, 'restores/cluster')), []);
});

test('cluster: run as root: a stop before any change of ownership leaves no backup folder to root', async (t) => {
	const target = makeTempDirectory('owned');
	lchownSync(target, NOBODY, NOBODY);
	const { fchownSync } = fs;
	const leftAtEachChange = [];
	t.mock.method(fs, 'fchownSync', (...args) => {
		leftAtEachChange.push(ownedByRoot(target));
		fchownSync(...args);
	});
	await new DirectoryTarget(target).put('snapshots/cluster/backup', [Buffer.from('content')]);
	assert.notEqual(leftAtEachChange.length, 0);
	assert.deepEqual(leftAtEachChange.flat(), []);
});

test("cluster: run as root: the target's owner can list backups beside a temporary folder of root", async (t) => {
	const target = makeTempDirectory('owned');
	lchownSync(target, NOBODY, NOBODY);
	await new DirectoryTarget(target).put('snapshots/cluster/backup', [Buffer.from('content')]);
	mkdirSync(join(target, 'snapshots/other.1-2.tmp'), { mode: 0o700 });
	// The directories above the target may be private.
	const before = process.cwd();
	process.chdir(target);
	process.seteuid(NOBODY);
	t.after(() => {
		process.seteuid(0);
		process.chdir(before);
	});
	const entries = await new DirectoryTarget('/proc/self/cwd').list('snapshots');
	assert.deepEqual(
		entries.map(({ name }) => name),
		['snapshots/cluster/backup'],
	);
});

for (const capabilities of ['+chown', '+chown,+dac_override']) {
	test(`cluster: run as root: with only the capabilities ${capabilities}, a member serves and backs up on another user's volume`, async (t) => {
		const [volume, target] = [makeTempDirectory('owned'), makeTempDirectory('owned')];
		for (const directory of [volume, target]) {
			lchownSync(directory, NOBODY, 0);
			chmodSync(directory, 0o775);
		}
		// With the sticky bit, the member cannot rename a folder that it has given away.
		chmodSync(target, 0o1775);
		const member = await startMember({
			dataDir: join(volume, 'data'),
			flags: { 'backup-target': target },
			wrap: (command, args) => ({ command: 'setpriv', args: [`--bounding-set=-all,${capabilities}`, '--inh-caps=-all', command, ...args] }),
		});
		t.after(() => member.kill());
		await member.client.put('key', 'value');
		const { code, stderr } = await quorateCtl(member.clientUrl, ['backup', 'now', '--command-timeout=60s']);
		assert.equal(code, 0, stderr);
	});
}

function pathsIn(directory: string): readonly string[] {
	return ['', ...readdirSync(directory, { recursive: true, encoding: 'utf8' })].map((name) => join(directory, name));
}

/** Omits the files that the next start deletes without opening them. */
function ownedByRoot(directory: string): readonly string[] {
	const kept = pathsIn(directory).filter((path) => !/store\/.*lock\.mdb$|\.tmp$/.test(path) && !lstatSync(path).isSocket());
	return kept.filter((path) => lstatSync(path).uid !== NOBODY);
}
