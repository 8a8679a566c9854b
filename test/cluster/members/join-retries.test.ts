/** A join that has failed can be tried again. */
// Tier: extended
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { startCluster } from '../../support/members/cluster.ts';
import { joiningMember, MemberCommand } from '../../support/members/member-commands.ts';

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
