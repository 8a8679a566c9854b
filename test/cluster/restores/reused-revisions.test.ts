/** A restored cluster must not reuse the revisions that clients have seen before the restore. */
// Tier: extended
// Needs: etcdctl
// Placement: own
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { eventually } from '../../support/eventually.ts';
import { runImport } from '../../support/from-etcd/etcd-snapshot.ts';
import { withCluster } from '../../support/members/cluster.ts';
import { formatInitialCluster, type Member, quorateCommand, startMember } from '../../support/members/member.ts';
import { restoreMember, saveSnapshot } from '../../support/members/restore-member.ts';
import { type RunResult, run } from '../../support/processes/run.ts';
import { covered } from './log-archive.ts';

function quorate(...argv: readonly string[]): Promise<RunResult> {
	const { command, args } = quorateCommand(argv, 'launcher');
	return run(command, args);
}

/** Returns the name of the new backup. */
function backUp({ clientUrl }: Member): Promise<string> {
	return eventually(async () => /snapshots\/\S+\.db/.exec((await quorateCtl(clientUrl, ['backup', 'now'])).stdout)?.[0] ?? false, {
		what: 'a backup',
	});
}

describe('restores: revisions', () => {
	const target = makeTempDirectory('backups');
	const newDirectory = (): string => `--data-dir=${join(makeTempDirectory('restored'), 'data')}`;
	let member: Member;
	let [snapshot, backup] = ['', ''];
	/** The revision of the snapshot, and the highest revision that a client has seen. */
	let [saved, seen] = [0, 0];

	async function assertNoReuse(source: readonly string[]): Promise<void> {
		await restoreMember(member, source, []);
		const before = seen;
		seen = await member.client.put('key', 'restored');
		assert.ok(seen > before, `revision ${seen} follows ${before}`);
		await assert.rejects(member.client.range('key', { revision: before }), /compacted/);
		await backUp(member);
	}

	before(async () => {
		member = await startMember({ flags: { 'backup-target': target, 'backup-log-interval': '1s' } });
		await covered(target);
		saved = await member.client.put('key', 'saved');
		snapshot = await saveSnapshot(member);
		backup = await backUp(member);
		await member.client.put('key', 'discarded');
		seen = await member.client.put('key', 'discarded');
		await covered(target);
	});

	after(() => member.kill());

	test('an import of a snapshot continues above the discarded revisions', () => assertNoReuse([snapshot]));

	test('a second restore of the same state continues above the first', () => assertNoReuse([backup, `--backup-target=${target}`]));

	test('so does a point-in-time recovery', () => assertNoReuse([`--at-revision=${saved}`, `--from=${target}`]));

	for (const program of ['etcdutl', 'etcdctl']) {
		test(`${program} snapshot restore keeps the revision, as in etcd`, async () => {
			const { stdout, stderr } = await quorate(program, 'snapshot', 'restore', snapshot, newDirectory());
			assert.match(stdout + stderr, new RegExp(`Imported revision ${saved}:`));
		});
	}

	test('--bump-revision 0 keeps the revision', async () => {
		assert.match((await runImport([snapshot, newDirectory(), '--bump-revision=0'])).stdout, new RegExp(`Imported revision ${saved}:`));
	});
});

test('restores: revisions: a late member arrives at the same revision, and a second restore names a larger bump', async () => {
	const target = makeTempDirectory('backups');
	await withCluster(3, { flags: { 'backup-target': target } }, async (cluster) => {
		const [m1, m2, late] = cluster.members as [Member, Member, Member];
		await m1.client.put('key', 'saved');
		const backup = await backUp(m1);
		const restore = ({ name, dataDir, peerUrl }: Member, ...more: readonly string[]): Promise<RunResult> => {
			rmSync(dataDir, { recursive: true, force: true });
			const founders = [`--initial-cluster=${formatInitialCluster(cluster.members)}`, `--initial-advertise-peer-urls=${peerUrl}`];
			return runImport([backup, `--backup-target=${target}`, `--name=${name}`, `--data-dir=${dataDir}`, ...founders, ...more]);
		};
		await Promise.all(cluster.members.map((member) => member.kill()));
		await Promise.all([restore(m1), restore(m2)]);
		await Promise.all([m1.start(), m2.start()]);
		await backUp(m1);
		assert.equal((await restore(late)).code, 0);
		await late.start();
		const seen = await late.client.put('key', 'discarded');
		await cluster.assertEqualStores();

		await m1.kill();
		assert.equal((await restore(m1)).code, 2, 'the members of the first restore were taken for those of the second');
		await Promise.all(cluster.members.map((member) => member.kill()));
		// A TCP proxy in front of a stopped member accepts connections.
		const proxy = createServer((socket) => socket.destroy()).listen(Number(new URL(m2.peerUrl).port), new URL(m2.peerUrl).hostname);
		const refused = await restore(m1).finally(() => proxy.close());
		const remedy = /add (--bump-revision \d+) on every machine/.exec(refused.stderr)?.[1]?.split(' ') ?? [];
		assert.deepEqual([refused.code, remedy.length], [2, 2], refused.stderr);
		const { stdout } = await restore(m1, ...remedy);
		assert.ok(Number(/continues at revision (\d+)/.exec(stdout)?.[1]) > seen, stdout);
		await restore(m2, ...remedy);
		await Promise.all([m1.start(), m2.start()]);
		assert.match((await restore(late)).stdout, /\(--bump-revision 2000000000\)/);
	});
});
