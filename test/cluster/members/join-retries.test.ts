/** A join that has failed can be tried again. */
// Tier: extended
// Needs: linux, gcc, etcdctl
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { dataFolder } from '../../support/data-folder.ts';
import { eventually } from '../../support/eventually.ts';
import { startCluster } from '../../support/members/cluster.ts';
import { joiningMember, MemberCommand } from '../../support/members/member-commands.ts';
import { restoreMember, saveSnapshot } from '../../support/members/restore-member.ts';
import { DiskFaults } from '../../support/storage/disk-faults.ts';

/** Members reject changes of the membership during their first seconds. */
const OPTIONS = { flags: { 'strict-reconfig-check': 'false' } };

test('cluster: join retries: a token stays valid if the leader has just lost its quorum', async (t) => {
	const cluster = await startCluster(2, { flags: { ...OPTIONS.flags, 'election-timeout': '3000' } });
	t.after(() => cluster.destroy());
	const [leader, follower] = [await cluster.leader(), await cluster.follower()];
	const addresses = await cluster.address('m3');
	const urls = ['--peer-urls', addresses.peerUrl, '--client-urls', addresses.clientUrl];
	const joinArgs = await new MemberCommand(['add', 'm3', '--join', ...urls], { ETCDCTL_ENDPOINTS: leader.clientUrl }).joinArgs();
	const member = joiningMember(addresses, joinArgs.with(1, leader.clientUrl));
	follower.pause();
	await assert.rejects(member.start(), /could not redeem the token/);
	follower.resume();
	await eventually(() => leader.client.put('key', 'value'), { what: 'a quorum' });
	await cluster.adopt(member);
	assert.equal(await eventually(() => member.client.get('key'), { what: 'the new member to serve' }), 'value');
});

test('cluster: join retries: a token stays valid if the data directory is unusable', async (t) => {
	const cluster = await startCluster(1, OPTIONS);
	t.after(() => cluster.destroy());
	const leader = await cluster.leader();
	await leader.client.put('key', 'value');
	const addresses = await cluster.address('m2');
	const urls = ['--peer-urls', addresses.peerUrl, '--client-urls', addresses.clientUrl];
	const joinArgs = await new MemberCommand(['add', 'm2', '--join', ...urls], { ETCDCTL_ENDPOINTS: leader.clientUrl }).joinArgs();
	const member = joiningMember(addresses, joinArgs);
	writeFileSync(addresses.dataDir, '');
	await assert.rejects(member.start(), /--data-dir=.*: not a directory/);
	rmSync(addresses.dataDir);
	await cluster.adopt(member);
	assert.equal(await eventually(() => member.client.get('key'), { what: 'the new member to serve' }), 'value');
});

test('cluster: join retries: a token ends at a restore, because it may have been used since the backup', async (t) => {
	const cluster = await startCluster(1, OPTIONS);
	t.after(() => cluster.destroy());
	const leader = await cluster.leader();
	const addresses = await cluster.address('m2');
	const urls = ['--peer-urls', addresses.peerUrl, '--client-urls', addresses.clientUrl];
	const joinArgs = await new MemberCommand(['add', 'm2', '--join', ...urls], { ETCDCTL_ENDPOINTS: leader.clientUrl }).joinArgs();
	await restoreMember(leader, [await saveSnapshot(leader)], []);
	await assert.rejects(joiningMember(addresses, joinArgs).start(), /already used or has expired/);
});

test("cluster: join retries: an interrupted rebuild recommends a command with the member's addresses", async (t) => {
	const cluster = await startCluster(3, OPTIONS);
	t.after(() => cluster.destroy());
	const [leader, old] = [await cluster.leader(), await cluster.follower()];
	await old.stop();
	const replace = new MemberCommand(['replace', old.name], { ETCDCTL_ENDPOINTS: leader.clientUrl });
	await replace.joinArgs();
	replace.interrupt();
	await replace.ended;
	assert.equal(
		/To try again: (.*)/.exec(replace.output)?.[1],
		`quorate member add ${old.name} --join --peer-urls ${old.peerUrl} --client-urls ${old.clientUrl}`,
	);
});

test('cluster: join retries: a rebuild whose removal times out recommends the command that completes it', async (t) => {
	const faults = new DiskFaults(dataFolder());
	const cluster = await startCluster(3, { flags: { ...OPTIONS.flags, 'election-timeout': '5000', tuning: 'off' }, env: faults.environment });
	t.after(() => cluster.destroy().then(() => faults.close()));
	const [leader, old] = [await cluster.leader(), await cluster.follower()];
	const env = { ETCDCTL_ENDPOINTS: leader.clientUrl };
	await old.stop();
	await leader.client.put('key', 'value');
	faults.begin({ kind: 'delay', calls: ['flush'], part: '/journal/segment', argument: 4_000 });
	const replace = new MemberCommand(['replace', old.name, '--command-timeout', '2s'], env);
	await replace.ended;
	faults.end();
	const advice = /may have been removed\..* Otherwise, run: quorate member (.*)/.exec(replace.output)?.[1];
	assert.ok(advice !== undefined, replace.output);
	await eventually(() => leader.client.put('key', 'after the removal'), { what: 'a write' });
	const add = new MemberCommand(advice.split(' '), env);
	const member = joiningMember(await cluster.address('rebuilt'), await add.joinArgs());
	await cluster.adopt(member);
	assert.equal(await add.ended, 0, add.output);
});

test('cluster: join retries: a rebuild whose learner is refused says that the old member is gone', async (t) => {
	const cluster = await startCluster(3, OPTIONS);
	t.after(() => cluster.destroy());
	const [leader, old] = [await cluster.leader(), await cluster.follower()];
	await old.stop();
	const peerUrls = `${old.peerUrl},${leader.peerUrl}`;
	const replace = new MemberCommand(['replace', old.name, '--peer-urls', peerUrls], { ETCDCTL_ENDPOINTS: leader.clientUrl });
	await replace.ended;
	assert.match(replace.output, /has already been removed\. To try again: quorate member add /);
});
