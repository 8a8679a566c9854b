/** Follows the manual's procedure for a clone that has stayed in the cluster in place of its original. */
// Tier: extended
// Needs: linux
import assert from 'node:assert/strict';
import { readFileSync, renameSync } from 'node:fs';
import { test } from 'node:test';
import { EXIT_CODES } from '../../../src/base/exit-codes.ts';
import { blockWith } from '../../support/manual/shell-pages.ts';
import { copyDataDirectory } from '../../support/members/clone.ts';
import { withCluster } from '../../support/members/cluster.ts';
import { clusterSpec, formatInitialCluster, Member } from '../../support/members/member.ts';
import { joiningMember, MemberCommand } from '../../support/members/member-commands.ts';

const PAGE = readFileSync(new URL('../../../docs/how-to/recovery.md', import.meta.url), 'utf8');

test('clones: after the wrong copy has stayed, the printed procedure rebuilds the member at its usual client URL', async () => {
	await withCluster(3, {}, async (cluster) => {
		const [first, , original] = cluster.members;
		await first.client.put('key', 'value');
		const addresses = { ...(await cluster.address('copy')), name: original.name };
		copyDataDirectory(original, addresses.dataDir);
		await original.kill();
		const clone = new Member(clusterSpec(addresses, {}, formatInitialCluster([addresses])), addresses);
		await cluster.adopt(clone);
		await assert.rejects(original.start(), { ended: { code: EXIT_CODES.member_cloned, signal: null } });

		await clone.stop();
		renameSync(original.dataDir, `${original.dataDir}.old`);
		const printed = blockWith(PAGE.slice(PAGE.indexOf('If the wrong copy has stayed')), 'member replace');
		const args = printed.replace('http://10.0.0.3:2379', original.clientUrl).split(' ').slice(2);
		const command = new MemberCommand(args, { ETCDCTL_ENDPOINTS: first.clientUrl });
		const rebuilt = joiningMember(original, await command.joinArgs());
		await cluster.adopt(rebuilt);
		assert.equal(await command.ended, 0, command.output);
		assert.equal(await rebuilt.client.get('key'), 'value');
	});
});
