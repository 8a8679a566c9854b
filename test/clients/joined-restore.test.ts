/**
 * Restores a founding member and a member that joined by token from the cluster's own backups, using the commands of docs/how-to/recovery.md. The
 * target is a directory or a real S3 server, with or without encryption. The joined member inherits the backup flags, and leads the last backup.
 */
// Tier: extended
// Needs: linux, weed
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { generateX25519Identity } from 'age-encryption';
import { REGION, startBucketServer } from '../support/backups/bucket-server.ts';
import { makeTempDirectory } from '../support/cleanup.ts';
import { importLatest } from '../support/manual/flag-commands.ts';
import { as, on, Page, runOnMachines } from '../support/manual/page-machines.ts';

const cluster = new Page('cluster.md');
const tokens = new Page('join-tokens.md');
const bucket = await startBucketServer(['backups']);
const keyFile = join(makeTempDirectory('key'), 'backup.key');
writeFileSync(keyFile, `${await generateX25519Identity()}\n`, { mode: 0o600 });

const S3 = `--backup-s3-endpoint ${bucket.endpoint} --backup-s3-region ${REGION} --backup-s3-credentials-file ${bucket.credentialsFile}`;
const CASES = [
	{ title: 'a directory', target: makeTempDirectory('backups'), more: '' },
	{ title: 'a directory, encrypted', target: makeTempDirectory('backups'), more: `--backup-key-file ${keyFile}` },
	{ title: 'a bucket', target: 's3://backups/plain', more: S3 },
	{ title: 'a bucket, encrypted', target: 's3://backups/encrypted', more: `${S3} --backup-key-file ${keyFile}` },
];

/** The pages assume three founding members. This replaces m2 and m3 in --initial-cluster with `others`. */
const withOthers = (command: string, others: string): string => command.replace(/,m2=\S+/, others);

for (const { title, target, more: extraFlags } of CASES) {
	test(`clients: the page on recovery: a founding member and a joined member are restored from ${title}, with identical data`, async () => {
		const flags = `--backup-target ${target} ${extraFlags}`;
		const restore = withOthers(importLatest(), ',m4=http://10.0.0.4:2380').replace(/--backup-target \S+/, flags);
		const { stdout, transcript: diagnostics } = await runOnMachines([
			`start 1 ${as(1, withOthers(cluster.block('--name m1'), ''))} ${flags}`,
			'export ETCDCTL_ENDPOINTS=http://10.0.0.1:2379; ready 1',
			`${tokens.block('member add m4 --join')} | tee add.txt`,
			on(4, 'start 4 $(printed add.txt) --data-dir /var/lib/quorate'),
			'eventually has_voters 2; write_leased; write first; same_data 4',
			'etcdctl move-leader $(etcdctl member list | grep ", m4," | cut -d, -f1)',
			'eventually quorate backup now',
			'stop 1 4; for n in 1 4; do mv m$n/quorate m$n/quorate.old; done',
			as(1, restore),
			as(4, restore),
			on(4, tokens.block('joined.json')),
			'usual 1 4; ready 1 4; same_data 1 4; has_voters 2',
		]);
		assert.equal(stdout.includes(`  * --backup-key-file ${keyFile}, and a copy of that file\n`), extraFlags.includes(keyFile), diagnostics);
	});
}
