/** A restored cluster must not reuse the revisions that clients have seen before the restore. */
// Tier: slow
// Needs: etcdctl
// Placement: own
import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { Client } from '../../../src/clients/library/node.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { eventually } from '../../support/eventually.ts';
import { runImport } from '../../support/from-etcd/etcd-snapshot.ts';
import { withCluster } from '../../support/members/cluster.ts';
import { formatInitialCluster, type Member, quorateCommand, startMember } from '../../support/members/member.ts';
import { startProxy } from '../../support/members/proxies.ts';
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

	test('revisions above 32 bits work in a proxy, the client library and ctl', async (t) => {
		assert.ok(seen > 2 ** 32, `revision ${seen}`);
		const proxy = await startProxy({ endpoints: [member.clientUrl] });
		const client = new Client({ endpoints: [proxy.clientUrl] });
		t.after(() => Promise.all([client.close(), proxy.kill()]));
		await member.client.put('key', 'later');
		const { value: change } = await (await client.watch('key', { from: seen + 1 }))[Symbol.asyncIterator]().next();
		assert.equal(change?.revision, seen + 1);
		const { stdout } = await quorateCtl(proxy.clientUrl, ['get', 'key', `--rev=${seen}`, '--write-out=json']);
		assert.equal(JSON.parse(stdout).kvs[0].mod_revision, seen);
		const txn = await quorateCtl(proxy.clientUrl, ['txn'], { input: `mod("key") = "${seen + 1}"\n\nput key swapped\n\n\n` });
		assert.match(txn.stdout, /^SUCCESS/);
		await member.client.compact(seen + 1);
		await assert.rejects(member.client.range('key', { revision: seen }), /compacted/);
	});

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

test('restores: revisions: the v2 index continues above the discarded ones, and a v2 watcher must read again', async (t) => {
	const member = await startMember();
	t.after(() => member.kill());
	const set = async (): Promise<number> => {
		const response = await fetch(`${member.clientUrl}/v2/keys/key`, { method: 'PUT', body: new URLSearchParams({ value: 'v' }) });
		return (await response.json()).node.modifiedIndex;
	};
	const snapshot = await saveSnapshot(member);
	await set();
	const seen = await set();
	await restoreMember(member, [snapshot], []);
	const after = await set();
	assert.ok(after > seen, `index ${after} follows ${seen}`);
	const watched = await fetch(`${member.clientUrl}/v2/keys/key?wait=true&waitIndex=${seen + 1}`);
	assert.equal((await watched.json()).errorCode, 401);
});

test('restores: revisions: a late member makes the same jump, and a second import of one file continues above the first', async () => {
	await withCluster(3, {}, async (cluster) => {
		const [m1, m2, late] = cluster.members as [Member, Member, Member];
		await m1.client.put('key', 'saved');
		const file = await saveSnapshot(m1);
		const restore = async (member: Member): Promise<void> => {
			rmSync(member.dataDir, { recursive: true, force: true });
			const founders = [`--initial-cluster=${formatInitialCluster(cluster.members)}`, `--initial-advertise-peer-urls=${member.peerUrl}`];
			const { code, stderr } = await runImport([file, `--name=${member.name}`, `--data-dir=${member.dataDir}`, ...founders]);
			assert.equal(code, 0, stderr);
			await member.start();
		};
		await Promise.all(cluster.members.map((member) => member.kill()));
		await Promise.all([restore(m1), restore(m2)]);
		await m1.client.put('key', 'discarded');
		await restore(late);
		const seen = await late.client.put('key', 'discarded');
		await cluster.assertEqualStores();

		await Promise.all(cluster.members.map((member) => member.kill()));
		await Promise.all([restore(m1), restore(m2)]);
		const next = await m1.client.put('key', 'new');
		assert.ok(next > seen, `revision ${next} follows ${seen}`);
	});
});

describe('restores: revisions: the survivor of two members', () => {
	const survivor = join(makeTempDirectory('survivor'), 'data');
	let seen = 0;

	function copyOfSurvivor(): string {
		const copy = join(makeTempDirectory('copy'), 'data');
		cpSync(survivor, copy, { recursive: true });
		return copy;
	}

	async function putAt(dataDir: string, flags: Readonly<Record<string, string>>): Promise<number> {
		const member = await startMember({ dataDir, flags });
		try {
			return await member.client.put('key', 'new');
		} finally {
			member.client.close();
			await member.stop();
		}
	}

	async function assertContinuesAbove(dataDir: string, flags: Readonly<Record<string, string>> = {}): Promise<void> {
		const before = seen;
		seen = await putAt(dataDir, flags);
		assert.ok(seen > before, `revision ${seen} follows ${before}`);
	}

	before(() =>
		withCluster(2, {}, async ({ members: [member] }) => {
			await member.client.put('key', 'shared');
			await member.stop();
			cpSync(member.dataDir, survivor, { recursive: true });
			await member.start();
			await member.client.put('key', 'lost');
			seen = await member.client.put('key', 'lost');
		}),
	);

	test('each run of recover continues above the one before', async () => {
		for (const copy of [copyOfSurvivor(), copyOfSurvivor()]) {
			assert.equal((await quorate('recover', '--yes', copy)).code, 0);
			await assertContinuesAbove(copy);
		}
	});

	test('--force-new-cluster continues above the lost writes, and keeps the revision once the member is the only voter', async () => {
		const copy = copyOfSurvivor();
		await assertContinuesAbove(copy, { 'force-new-cluster': 'true' });
		assert.equal(await putAt(copy, { 'force-new-cluster': 'true' }), seen + 1);
	});
});
