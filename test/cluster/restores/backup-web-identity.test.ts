/** Runs a member and the commands that read a backup target with --backup-s3-auth web-identity, against mocks of S3 and STS. */
// Tier: extended
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { startBucketMock } from '../../support/backups/bucket-mock.ts';
import { SECRET_MARK, startCredentialsMock } from '../../support/backups/credentials-mock.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { eventually } from '../../support/eventually.ts';
import { quorateCommand, startMember } from '../../support/members/member.ts';
import { TestPki } from '../../support/network/test-pki.ts';
import { type RunResult, run } from '../../support/processes/run.ts';

const REVOKED = `revoked${SECRET_MARK}`;
const WITHIN_MS = 120_000;
const directory = makeTempDirectory('web-identity');
const pki = await TestPki.make();
// Only STS uses TLS, so its certificate is trusted only if the STS client loads the system's CAs itself.
const sts = await startCredentialsMock(
	({ token }, response) => token === REVOKED && Boolean(response.writeHead(403).end(`<Code>AccessDenied</Code><Message>${token}</Message>`)),
	await pki.issue('sts'),
);
const bucket = await startBucketMock(sts.authenticate);
const flags = { 'backup-target': 's3://bucket', 'backup-s3-endpoint': bucket.endpoint, 'backup-s3-region': 'eu', 'backup-s3-auth': 'web-identity' };
const targetFlags = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
const env = { ...sts.environment, SSL_CERT_FILE: pki.ca };
const member = await startMember({ flags: { ...flags, 'backup-log-interval': '1s', 'log-level': 'debug' }, env });
after(() => member.stop());
const revision = await member.client.put('key', 'value');

function quorate(...words: readonly string[]): Promise<RunResult> {
	const { command, args } = quorateCommand(words, 'launcher');
	return run(command, args, { env: { ...env, ETCDCTL_ENDPOINTS: member.clientUrl } });
}

test('backups: web identity: a scheduled backup can be listed and imported', async () => {
	await eventually(async () => /snapshots\//.test((await quorate('backup', 'list', ...targetFlags)).stdout), {
		what: 'a backup',
		withinMs: WITHIN_MS,
	});
	const { stdout, stderr } = await quorate('import', 'latest', ...targetFlags, '--data-dir', join(directory, 'latest'));
	assert.match(stdout, /Imported revision/, stderr);
});

test('backups: web identity: the log is archived and restored after the first credentials have expired', async () => {
	await eventually(() => [...bucket.objects.keys()].some((key) => key.startsWith('moments/')), { what: 'the log archive', withinMs: WITHIN_MS });
	expireSessions();
	await member.client.put('key', 'later');
	const words = ['import', '--from=s3://bucket', ...targetFlags.slice(1), `--at-revision=${revision + 1}`, '--data-dir', join(directory, 'pitr')];
	await eventually(async () => (await quorate(...words)).code === 0, { what: 'the write to be restorable', withinMs: WITHIN_MS, everyMs: 500 });
});

test('backups: web identity: a rejection by STS is reported, and no output contains a secret', async () => {
	writeFileSync(sts.tokenFile, REVOKED);
	expireSessions();
	const failed = await quorate('backup', 'now');
	assert.match(failed.stderr, /cannot get S3 credentials from STS .* AccessDenied/);
	await member.waitForLog('AccessDenied');
	const outputs = await Promise.all([quorate('backup', 'status'), quorate('doctor'), quorate('config', 'check', ...targetFlags)]);
	const pages = await Promise.all(['/debug/vars', '/debug/facts', '/metrics'].map(async (path) => (await fetch(member.clientUrl + path)).text()));
	assert.doesNotMatch(JSON.stringify([failed, outputs, pages, member.lines]), new RegExp(SECRET_MARK));
});

test('backups: web identity: a member without the variables serves clients, and logs which variable is missing', async () => {
	const other = await startMember({ flags, env: { AWS_ROLE_ARN: '' } });
	after(() => other.stop());
	await other.waitForLog('requires AWS_ROLE_ARN');
	assert.equal(await other.client.put('key', 'value'), 2);
});

function expireSessions(): void {
	for (const session of sts.sessions) {
		session.isExpired = true;
	}
}
