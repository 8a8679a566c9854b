/** The backups of a cluster that has only v2 keys, whose v3 revision therefore stays 1. */
// Tier: extended
import assert from 'node:assert/strict';
import { cpSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { eventually } from '../../support/eventually.ts';
import { withCluster } from '../../support/members/cluster.ts';
import { clusterSpec, formatInitialCluster, Member } from '../../support/members/member.ts';

const set = (member, key) =>
	eventually(async () => (await fetch(`${member.clientUrl}/v2/keys/${key}?value=1`, { method: 'PUT' })).ok, { what: 'a v2 write' });
const backUp = (member) => quorateCtl(member.clientUrl, ['backup', 'now']);

/** Returns the options of a cluster with backups. */
function withTarget() {
	return { flags: { 'backup-target': makeTempDirectory('backups'), 'backup-restore-test': '0' } };
}

/** A new leader checks the target at once, and so records the v2 index. */
async function restartAndBackUp(cluster, members) {
	await Promise.all(members.map((member) => member.stop()));
	await Promise.all(members.map((member) => member.start()));
	const { code, stderr } = await backUp(await cluster.leader());
	assert.equal(code, 0, stderr);
}

test('backups: v2: a rollback pauses backups', () =>
	withCluster(1, withTarget(), async (cluster) => {
		const [member] = cluster.members;
		const copy = join(makeTempDirectory('copy'), 'data');
		await member.stop();
		cpSync(member.dataDir, copy, { recursive: true });
		await member.start();
		await set(member, 'lost');
		await restartAndBackUp(cluster, [member]);
		await member.stop();
		rmSync(member.dataDir, { recursive: true });
		renameSync(copy, member.dataDir);
		await member.start();
		assert.match((await backUp(member)).stderr, /backups are paused/);
	}));

test('backups: v2: forcing a survivor that lagged behind the backups needs no confirmation', () => {
	const { flags } = withTarget();
	return withCluster(3, { flags }, async (cluster) => {
		const [survivor, ...others] = cluster.members;
		await set(survivor, 'kept');
		await restartAndBackUp(cluster, cluster.members);
		await survivor.stop();
		await set(others[0], 'lost');
		await restartAndBackUp(cluster, others);
		await Promise.all(others.map((member) => member.stop()));
		const { name, clientUrl, peerUrl, dataDir } = survivor;
		const addresses = { name, clientUrl, peerUrl, dataDir };
		const alone = new Member(
			clusterSpec(addresses, { flags: { ...flags, 'force-new-cluster': 'true' } }, formatInitialCluster([addresses])),
			addresses,
		);
		await alone.start();
		const { code, stderr } = await backUp(alone).finally(() => alone.kill());
		assert.equal(code, 0, stderr);
	});
});
