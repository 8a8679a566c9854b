/**
 * Replaces all three members under load with one command each, followers first. Only the writes interrupted by the leader change may fail, and only
 * with an unknown outcome. No acknowledged write may be lost. The full run also pauses and kills machines during a replacement.
 */
import assert from 'node:assert/strict';
import { renameSync } from 'node:fs';
import { test } from 'node:test';
import { EXIT_CODES } from '../../src/base/exit-codes.ts';
import { listMembers } from '../support/clients/etcdctl.ts';
import { fullTest } from '../support/full-form.ts';
import { PutWorkload } from '../support/loads/put-workload.ts';
import { describeTally } from '../support/loads/write-failures.ts';
import { type Cluster, withCluster } from '../support/members/cluster.ts';
import type { Member } from '../support/members/member.ts';
import { joiningMember, MemberCommand } from '../support/members/member-commands.ts';

const WRITERS = Number(process.env['WRITERS'] ?? 16);
const PUTS_BETWEEN = Number(process.env['PUTS'] ?? 300);
/** A short log, so that the new members need a snapshot. */
const FLAGS = { 'snapshot-count': '500', 'snapshot-catchup-entries': '100' };

const urlsOf = (members: readonly Member[]): readonly string[] => members.map((member) => member.clientUrl);
const environmentOf = (members: readonly Member[]) => ({ ETCDCTL_ENDPOINTS: urlsOf(members).join() });

interface Replacement {
	readonly command: MemberCommand;
	/** The new member, not yet started. */
	readonly newMember: Member;
}

async function beginReplacement(cluster: Cluster, old: Member, name: string): Promise<Replacement> {
	const addresses = await cluster.address(name);
	const args = ['replace', old.name, name, '--peer-urls', addresses.peerUrl, '--client-urls', addresses.clientUrl, '--wait', '2m'];
	const command = new MemberCommand(args, environmentOf(cluster.members));
	return { command, newMember: joiningMember(addresses, await command.joinArgs()) };
}

async function endReplacement(cluster: Cluster, { command }: Replacement, old: Member): Promise<void> {
	assert.equal(await command.ended, 0, command.output);
	assert.deepEqual(await cluster.leave(old), { code: EXIT_CODES.member_removed, signal: null });
}

function startWorkload(cluster: Cluster): PutWorkload {
	const workload = new PutWorkload({ endpoints: urlsOf(cluster.members), writers: WRITERS, valueBytes: 64, deadlineMs: 10_000, isPaced: true });
	workload.start();
	return workload;
}

async function assertNothingLost(cluster: Cluster, workload: PutWorkload): Promise<void> {
	await workload.stop();
	await cluster.assertEqualStores();
	for (const member of cluster.members) {
		assert.deepEqual(await workload.missingAt(member.client), [], `acknowledged puts missing on ${member.name}`);
	}
	console.log(`figure: ${workload.acknowledged} puts acknowledged; ${describeTally(workload.tally)}`);
	assert.equal(workload.tally.refused, 0, `puts were refused: ${workload.failures.map(({ message }) => message).slice(0, 5)}`);
}

test('cluster: member replace: all three members are replaced under load by one command each, and no acknowledged write is lost', async () => {
	await withCluster(3, { flags: FLAGS }, async (cluster) => {
		const workload = startWorkload(cluster);
		await workload.progress(2 * PUTS_BETWEEN);
		const leader = await cluster.leader();
		const followers = cluster.members.filter((member) => member !== leader);
		for (const [i, old] of [...followers, leader].entries()) {
			const replacement = await beginReplacement(cluster, old, `n${i + 1}`);
			workload.use(urlsOf(cluster.members.filter((member) => member !== old)));
			await cluster.adopt(replacement.newMember);
			await endReplacement(cluster, replacement, old);
			workload.use(urlsOf(cluster.members));
			await workload.progress(PUTS_BETWEEN);
		}
		assert.equal((await listMembers(cluster.members[0]?.clientUrl ?? '')).length, 3);
		await assertNothingLost(cluster, workload);
	});
});

test('cluster: member replace: a lost machine rejoins empty at its address; replacing a running member, or without a quorum, is rejected', async () => {
	await withCluster(3, {}, async (cluster) => {
		const [m1, m2, m3] = cluster.members as [Member, Member, Member];
		const refused = new MemberCommand(['replace', 'm3'], environmentOf([m1, m2]));
		assert.equal(await refused.ended, 1);
		assert.match(refused.output, /^Error: m3 \([0-9a-f]+\) is still running at http:\S+: stop it first, or pass the new machine's address/m);

		await m3.kill();
		const command = new MemberCommand(['replace', 'm3'], environmentOf([m1, m2]));
		const joinArgs = await command.joinArgs();
		// The old data must not be able to rejoin under the old ID.
		assert.equal(
			(
				await m3.start().then(
					() => null,
					(error) => error,
				)
			).ended.code,
			EXIT_CODES.member_removed,
		);
		renameSync(m3.dataDir, `${m3.dataDir}.old`);
		await cluster.leave(m3);
		await cluster.adopt(joiningMember({ name: 'm3', clientUrl: m3.clientUrl, peerUrl: m3.peerUrl, dataDir: m3.dataDir }, joinArgs));
		assert.equal(await command.ended, 0, command.output);
		await cluster.assertEqualStores();

		await Promise.all([m2.kill(), cluster.members.at(-1)?.kill()]);
		const withoutQuorum = new MemberCommand(['replace', 'm2'], environmentOf([m1]));
		assert.equal(await withoutQuorum.ended, 1);
		assert.match(withoutQuorum.output, /the cluster has no quorum: only m1 \([0-9a-f]+\) is reachable, and 2 of the 3 voters are needed/);
	});
});

fullTest(
	'cluster: member replace: no write is lost when the new machine is paused, killed and restarted, and the old one is killed and restarted',
	async () => {
		await withCluster(3, { flags: FLAGS }, async (cluster) => {
			const workload = startWorkload(cluster);
			await workload.progress(2 * PUTS_BETWEEN);
			const old = await cluster.follower();
			const replacement = await beginReplacement(cluster, old, 'n1');
			workload.use(urlsOf(cluster.members.filter((member) => member !== old)));
			const started = cluster.adopt(replacement.newMember);
			replacement.newMember.pause();
			await workload.progress(PUTS_BETWEEN);
			replacement.newMember.resume();
			await started.catch(() => {});
			await replacement.newMember.kill();
			await old.kill();
			await workload.progress(PUTS_BETWEEN);
			await old.start().catch(() => {});
			await replacement.newMember.start();
			await endReplacement(cluster, replacement, old);
			await assertNothingLost(cluster, workload);
		});
	},
);
