/** Tests streaming a backup through a member to `quorate backup get`. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Writable } from 'node:stream';
import { test } from 'node:test';
import { writeName } from '../../../../src/services/backups/work/backup-name.ts';
import { sendBackup } from '../../../../src/services/backups/work/queries.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';

const BYTES = 1_000;

test('backups: send: the job finishes only after a slow reader has consumed the last byte', async () => {
	const target = makeTempDirectory('send');
	const file = join(target, writeName({ clusterId: 'c1', at: Date.UTC(2026, 0), revision: 2, hash: 1 }));
	mkdirSync(dirname(file), { recursive: true });
	writeFileSync(file, Buffer.alloc(BYTES));
	let taken = 0;
	const slow = new Writable({
		write: (part: Buffer, _, done) => {
			setTimeout(() => {
				taken += part.length;
				done();
			}, 100);
		},
	});
	const settings = { target, keyFile: '', s3Endpoint: '', s3Region: '', s3Auth: 'access-key', s3CredentialsFile: '', s3UrlStyle: 'path' } as const;
	await sendBackup({ task: 'send', where: { settings }, name: 'latest' }, slow);
	assert.equal(taken, BYTES);
});
