/** A member with backups and a log archive stops, loses its data directory, and starts again with its usual flags. The tests run in order. */
// Tier: extended
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { EXIT_CODES } from '../../../src/base/exit-codes.ts';
import type { BackupState } from '../../../src/protocol/interfaces/dashboard-state.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { eventually } from '../../support/eventually.ts';
import { runImport } from '../../support/from-etcd/etcd-snapshot.ts';
import { startMember } from '../../support/members/member.ts';
import { restoreMember } from '../../support/members/restore-member.ts';
import type { RunResult } from '../../support/processes/run.ts';
import { NotReadyError } from '../../support/processes/server-process.ts';

const target = join(makeTempDirectory('backups'), 'target');
mkdirSync(target);
const retention = { 'backup-keep': '1', 'backup-keep-days': '0' };
const member = await startMember({ flags: { 'backup-target': target, 'backup-log-interval': '1s', 'backup-restore-test': '0', ...retention } });
after(() => member.kill());

const backup = (...args: readonly string[]): Promise<RunResult> => quorateCtl(member.clientUrl, ['backup', ...args]);
const put = (key: string): Promise<number> => eventually(() => member.client.put(key, '1'), { what: 'a put' });
const stored = (): readonly string[] =>
	['snapshots', 'moments'].flatMap((folder) => readdirSync(join(target, folder), { recursive: true }).map(String));

async function logState(): Promise<BackupState['log']> {
	return ((await (await fetch(`${member.clientUrl}/backups`)).json()) as BackupState).log;
}

async function archived(): Promise<void> {
	const now = Date.now();
	await eventually(async () => ((await logState())?.covered ?? 0) > now, { what: 'the log to be archived' });
}

async function latest(): Promise<string> {
	return (await backup('verify', 'latest', '--backup-target', target)).stdout;
}

test('backups: a clean stop archives the last write', async () => {
	await put('first');
	assert.equal((await backup('now')).code, 0);
	await archived();
	const revision = await put('last');
	await member.stop();
	const { code, stderr } = await runImport(['--from', target, `--at-revision=${revision}`, '--data-dir', join(makeTempDirectory('import'), 'data')]);
	assert.equal(code, 0, stderr);
});

test('backups: after a loss: a member does not start empty if the target has backups of its cluster', async () => {
	rmSync(member.dataDir, { recursive: true });
	await assert.rejects(member.start(), (error) => error instanceof NotReadyError && error.ended.code === EXIT_CODES.member_known);
	assert.match(member.tail(5), /quorate import latest/);
});

test('backups: after a loss: a store that overtakes the backups while the target is away changes nothing there', async () => {
	const before = stored();
	await member.kill();
	renameSync(target, `${target}-away`);
	await member.start();
	for (const key of ['a', 'b', 'c']) {
		await put(key);
	}
	renameSync(`${target}-away`, target);
	assert.match((await backup('now')).stderr, /backups are paused.* quorate backup now --new-history/);
	await eventually(async () => (await logState())?.problem.includes('backups are paused') === true, { what: 'the archive to pause' });
	assert.deepEqual(stored(), before);
});

test('backups: after a loss: the operator can continue with the new data', async () => {
	const { code, stderr } = await backup('now', '--new-history');
	assert.equal(code, 0, stderr);
	assert.match(await latest(), /-r4-/);
	await archived();
});

test('backups: after a loss: a restored member needs no confirmation', async () => {
	await restoreMember(member, ['latest', '--backup-target', target]);
	const revision = await put('restored');
	const { code, stderr } = await backup('now');
	assert.equal(code, 0, stderr);
	assert.match(await latest(), new RegExp(`-r${revision}-`));
});
