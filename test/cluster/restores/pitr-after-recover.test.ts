/** `quorate recover` raises the revision outside the Raft log, so the log archive must not continue across it. */
// Tier: extended
// Needs: etcdctl
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { mustEtcdctl } from '../../support/clients/etcdctl.ts';
import { quorateCommand, startMember } from '../../support/members/member.ts';
import { freePort } from '../../support/network/free-ports.ts';
import { outputOf } from '../../support/processes/run.ts';
import { covered, restore } from './log-archive.ts';

test('pitr: points before and after a recovery of the quorum are restored exactly', async (t) => {
	const target = makeTempDirectory('target');
	const member = await startMember({ flags: { 'backup-target': target, 'backup-log-interval': '1s' } });
	t.after(() => member.kill());
	const writePoint = async () => {
		await covered(target);
		const revision = await member.client.put('key', 'value');
		return { revision, hash: (await member.client.hashKv(revision)).hash, time: await covered(target) };
	};
	const before = await writePoint();
	await mustEtcdctl([member.clientUrl], ['member', 'add', 'lost', `--peer-urls=http://127.0.0.1:${await freePort()}`]);
	await member.stop();
	const { command, args } = quorateCommand(['recover', '--yes', member.dataDir]);
	await outputOf(command, args);
	await member.start();
	const { time, ...after } = await writePoint();
	const restoreTo = (point) => restore(target, point, join(makeTempDirectory('restored'), 'data'));
	assert.deepEqual(await restoreTo(`--at ${new Date(time).toISOString()}`), after);
	assert.deepEqual(await restoreTo(`--at-revision ${before.revision}`), { revision: before.revision, hash: before.hash });
});
