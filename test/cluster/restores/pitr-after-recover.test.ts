/** `quorate recover` raises the revision outside the Raft log, so the log archive must not continue across it. */
// Tier: extended
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { startCluster } from '../../support/members/cluster.ts';
import { quorateCommand } from '../../support/members/member.ts';
import { outputOf } from '../../support/processes/run.ts';
import { covered, restore } from './log-archive.ts';

test('pitr: points before and after a recovery of the quorum are restored exactly', async (t) => {
	const target = makeTempDirectory('target');
	const cluster = await startCluster(2, { flags: { 'backup-target': target, 'backup-log-interval': '1s' } });
	t.after(() => cluster.destroy());
	const [member] = cluster.members;
	const writePoint = async () => {
		await covered(target);
		const revision = await member.client.put('key', 'value');
		return { revision, hash: (await member.client.hashKv(revision)).hash, time: await covered(target) };
	};
	const before = await writePoint();
	await cluster.stopAll();
	const { command, args } = quorateCommand(['recover', '--yes', '--bump-revision=1000000000', member.dataDir]);
	await outputOf(command, args);
	await member.start();
	const { time, ...after } = await writePoint();
	assert.equal(after.revision, before.revision + 1_000_000_001);
	const restoreTo = (point) => restore(target, point, join(makeTempDirectory('restored'), 'data'));
	assert.deepEqual(await restoreTo(`--at ${new Date(time).toISOString()}`), after);
	assert.deepEqual(await restoreTo(`--at-revision ${before.revision}`), { revision: before.revision, hash: before.hash });
});
