/** Runs this build in one cluster with commit 9ac9c4e, which supports neither tenants nor backups. */
// Tier: extended
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QUORATE_VERSION } from '../../src/base/version.ts';
import { makeTempDirectory } from '../support/cleanup.ts';
import { quorateCtl } from '../support/clients/quorate-ctl.ts';
import { eventually } from '../support/eventually.ts';
import { withCluster } from '../support/members/cluster.ts';
import { quorateDoctor } from '../support/members/doctor.ts';
import type { Member } from '../support/members/member.ts';
import { Installations, makeLeader } from '../support/members/releases.ts';

const SET = ['tenant', 'set', 'a', '--prefix', '/a/', '--max-keys', '1'];
const TOO_LOW = 'etcdserver: cluster version is too low: changing tenants needs 0.1.0 or later on every member';

async function refusal(member: Member, args: readonly string[]): Promise<string> {
	const { code, stderr } = await quorateCtl(member.clientUrl, args);
	assert.notEqual(code, 0, `${args.join(' ')} must be rejected`);
	return stderr.trim();
}

test('compat: 9ac9c4e: tenant changes are rejected while a member runs it, and later reach a member that applied them as no-ops', async (t) => {
	const installations = await Installations.of({ m1: 'current', m2: '97e76144', m3: '9ac9c4e' });
	// That commit has no options for backups.
	const backups = `--backup-target=${makeTempDirectory('backups')}`;
	const wrap: Installations['wrap'] = (command, args) => installations.wrap(command, args.includes('--name=m1') ? [...args, backups] : args);
	await withCluster(3, { flags: { placement: 'single' }, wrap }, async (cluster) => {
		const [m1, m2, m3] = cluster.members as [Member, Member, Member];
		await makeLeader(cluster, m3);

		await t.test('the error names the outdated member, and no command reaches its log', async () => {
			assert.ok((await refusal(m1, SET)).endsWith(`${TOO_LOW}: m3 runs commit 9ac9c4e`));
			assert.ok((await refusal(m1, ['tenant', 'remove', 'a'])).endsWith(`${TOO_LOW}: m3 runs commit 9ac9c4e`));
			await m3.client.put('after', 'the refusals');
			// m2 and m3 run earlier releases, which log this text.
			assert.deepEqual(
				[...m2.lines, ...m3.lines].filter((line) => line.includes('applied as nothing')),
				[],
			);
		});

		await t.test('backup commands name a leader that does not support backups', async () => {
			assert.match(await refusal(m1, ['backup', 'now']), /m3 runs commit 9ac9c4e, which does not support them: upgrade it/);
		});

		await t.test('upgrade --check distinguishes the three releases', async () => {
			const { plan = [] } = await quorateDoctor(['--endpoints', m1.clientUrl], ['upgrade', '--check']);
			for (const part of [`m1 ${QUORATE_VERSION} (protocol 5)`, 'm2 0.1.0 (protocol 2)', '(protocol 1)', 'the cluster version is 1']) {
				assert.ok(plan[0]?.includes(part), `${part} in ${plan[0]}`);
			}
		});

		await t.test('a tenant that 0.1.0 accepted reaches that member after its upgrade, though the leader lacks it', async () => {
			assert.equal((await quorateCtl(m2.clientUrl, SET)).code, 0);
			await installations.switchTo(m2, '9ac9c4e');
			await installations.switchTo(m3, 'current');
			await makeLeader(cluster, m3);
			await installations.switchTo(m2, 'current');
			for (const member of cluster.members) {
				const hasTenant = async (): Promise<boolean> => /^a /m.test((await quorateCtl(member.clientUrl, ['tenant', 'list'])).stdout);
				await eventually(hasTenant, { what: `${member.name} to have the tenant`, everyMs: 500 });
			}
			await cluster.assertEqualStores();
		});
	});
});
