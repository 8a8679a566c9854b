/** Restores a member under other peer URLs, which gives its cluster a new ID, and checks what `latest` selects. The tests run in order. */
// Tier: extended
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { EXIT_CODES } from '../../../src/base/exit-codes.ts';
import type { BackupState } from '../../../src/protocol/interfaces/dashboard-state.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { eventually } from '../../support/eventually.ts';
import { runImport } from '../../support/from-etcd/etcd-snapshot.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import type { RunResult } from '../../support/processes/run.ts';
import { covered, restore } from './log-archive.ts';

const WITHIN_MS = 120_000;
const target = makeTempDirectory('target');
const flags = { 'backup-target': target, 'backup-restore-test': '0' };
const members: Member[] = [];
let newest: string;

const freshDirectory = (): string => join(makeTempDirectory('import'), 'data');
const importLatest = (dataDir = freshDirectory()): Promise<RunResult> => runImport(['latest', '--backup-target', target, '--data-dir', dataDir]);

/** Starts a member, and returns the name of its first backup. */
async function start(dataDir: string, more: Readonly<Record<string, string>> = {}): Promise<string> {
	const member = await startMember({ name: 'default', dataDir, flags: { ...flags, ...more } });
	members.push(member);
	const read = async () => ((await (await fetch(`${member.clientUrl}/backups`)).json()) as BackupState).newest?.name ?? null;
	return eventually(read, { what: 'a backup', withinMs: WITHIN_MS });
}

before(async () => {
	await start(freshDirectory(), { 'backup-log-interval': '1s' });
	await covered(target);
	const revision = await members[0].client.put('key', 'value');
	await covered(target);
	await members[0].kill();
	const dataDir = freshDirectory();
	await restore(target, `--at-revision ${revision}`, dataDir);
	newest = await start(dataDir);
});

after(async () => {
	for (const member of members) {
		member.client.close();
		await member.kill();
	}
});

test('backups: new cluster ID: the restored cluster verifies its own latest backup, without a warning', async () => {
	const { stdout, stderr } = await quorateCtl(members[1].clientUrl, ['backup', 'verify', 'latest'], { withinMs: WITHIN_MS });
	assert.deepEqual([stdout.split(' ')[0], stderr], [newest, '']);
});

test('backups: new cluster ID: an import of latest follows the restore, and warns', async () => {
	const { stdout, stderr } = await importLatest();
	assert.match(`${stdout}${stderr}`, new RegExp(`^Found ${newest}[^]*If that was a rehearsal`));
});

test('backups: new cluster ID: while both clusters run, an import of latest is refused, and not as a corrupt file', async () => {
	await members[0].start();
	await covered(target);
	const { code, stderr } = await importLatest();
	assert.deepEqual([code, /has kept running/.test(stderr)], [EXIT_CODES.bad_config, true], stderr);
});
