/** Tests the quirks and failures of real S3 services, each simulated by a mock. Behavior common to all services is in targets.test.ts. */
import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { BackupTarget } from '../../../../src/services/backups/target.ts';
import { openTarget } from '../../../../src/services/backups/targets/open.ts';
import { type BucketMock, type BucketRule, refusal, startBucketMock } from '../../../support/backups/bucket-mock.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';
import { quorateCommand } from '../../../support/members/member.ts';
import { TestPki } from '../../../support/network/test-pki.ts';
import { run } from '../../../support/processes/run.ts';

const PART = 16 * 2 ** 20;
const ENVIRONMENT = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' };
const CONTENT = randomBytes(2 * PART + 1_000);
const TWO_PARTS = CONTENT.subarray(0, PART + 1);

async function open(rule?: BucketRule, s3CredentialsFile = ''): Promise<BucketMock & { readonly target: BackupTarget }> {
	const mock = await startBucketMock(rule);
	const settings = { target: 's3://bucket', keyFile: '', s3Endpoint: mock.endpoint, s3Region: 'us-east-1', s3CredentialsFile };
	return { ...mock, target: (await openTarget({ ...settings, s3Auth: 'access-key', s3UrlStyle: 'path' }, ENVIRONMENT)).target };
}

async function* cut(bytes: Buffer, chunkBytes = bytes.length): AsyncGenerator<Uint8Array, void, undefined> {
	for (let at = 0; at < bytes.length; at += chunkBytes) {
		yield bytes.subarray(at, at + chunkBytes);
	}
}

/** Applies the rule only to the first request of that operation. */
function first(operation: string, rule: BucketRule): BucketRule {
	let seen = 0;
	return (request, serve) => (request.operation === operation && ++seen === 1 ? rule(request, serve) : serve());
}

for (const [what, chunkBytes] of [
	["age's chunks", 65_552],
	['one chunk', CONTENT.length],
] as const) {
	test(`backups: buckets: content that arrives in ${what} is uploaded in equal parts, as R2 requires`, async () => {
		const { target, objects, requests } = await open();
		await target.put('name', cut(CONTENT, chunkBytes));
		const sizes = requests.filter(({ operation }) => operation === 'part').map(({ body }) => body.length);
		assert.deepEqual(sizes, [PART, PART, 1_000]);
		assert.ok(objects.get('name')?.equals(CONTENT));
	});
}

test('backups: buckets: every object and part has a Content-MD5, as Object Lock requires', async () => {
	const { target, objects } = await open(({ operation, headers, body }, serve) =>
		['put', 'part'].includes(operation) && headers['content-md5'] !== hash('md5', body, 'base64') ? refusal(400, 'InvalidRequest') : serve(),
	);
	await target.put('empty', cut(Buffer.alloc(0)));
	await target.put('small', cut(Buffer.from('small')));
	await target.put('large', cut(TWO_PARTS));
	assert.equal(objects.size, 3);
});

test('backups: buckets: a body corrupted in transit is sent again', async () => {
	const { target, objects } = await open(first('put', () => refusal(400, 'BadDigest')));
	await target.put('name', cut(Buffer.from('small')));
	assert.equal(String(objects.get('name')), 'small');
});

const COMPLETIONS: Readonly<Record<string, BucketRule>> = {
	'an empty ETag': (_, serve) => serve() && { status: 200, body: '<CompleteMultipartUploadResult><ETag></ETag></CompleteMultipartUploadResult>' },
	'one InternalError inside a 200': () => refusal(200, 'InternalError'),
	'a lost response': (_, serve) => serve() && 'reset',
};

for (const [what, rule] of Object.entries(COMPLETIONS)) {
	test(`backups: buckets: a multipart upload succeeds despite ${what}`, async () => {
		const { target, objects } = await open(first('complete', rule));
		await target.put('name', cut(TWO_PARTS));
		assert.ok(objects.get('name')?.equals(TWO_PARTS));
	});
}

test('backups: buckets: a multipart upload fails if it has disappeared without creating the object', async () => {
	let attempts = 0;
	const { target } = await open(({ operation }, serve) => {
		if (operation !== 'complete') {
			return serve();
		}
		return ++attempts === 1 ? refusal(200, 'InternalError') : refusal(404, 'NoSuchUpload');
	});
	await assert.rejects(target.put('name', cut(TWO_PARTS)), { kind: 'away', message: /404.*NoSuchUpload/ });
});

test('backups: buckets: a 404 on removal is a success, unless the bucket is missing', async () => {
	const { target } = await open(({ key }) => refusal(404, key === 'gone' ? 'NoSuchKey' : 'NoSuchBucket'));
	await target.remove('gone');
	await assert.rejects(target.remove('other'), { kind: 'away', message: /NoSuchBucket/ });
});

test('backups: buckets: if the service rejects path-style URLs, the error names the option', async () => {
	const { target } = await open(() => refusal(403, 'SecondLevelDomainForbidden'));
	await assert.rejects(target.list(''), { kind: 'settings', message: /requires --backup-s3-url-style virtual-host/ });
});

test('backups: buckets: an open bucket picks up rotated credentials', async () => {
	const file = join(makeTempDirectory('rotated'), 'credentials');
	const write = (id: string): void => writeFileSync(file, `aws_access_key_id = ${id}\naws_secret_access_key = secret\n`);
	write('old');
	const { target, requests } = await open(undefined, file);
	await target.list('');
	write('new');
	await target.list('');
	assert.deepEqual(
		requests.map(({ headers }) => /Credential=(\w+)/.exec(headers.authorization ?? '')?.[1]),
		['old', 'new'],
	);
});

test("backups: buckets: the system's CAs are trusted", async () => {
	const pki = await TestPki.make();
	const { endpoint } = await startBucketMock(undefined, await pki.issue('bucket'));
	const flags = ['--backup-target=s3://bucket', `--backup-s3-endpoint=${endpoint}`, '--backup-s3-region=us-east-1'];
	const { command, args } = quorateCommand(['backup', 'list', ...flags], 'launcher');
	const { stderr } = await run(command, args, { env: { ...ENVIRONMENT, SSL_CERT_FILE: pki.ca } });
	assert.match(stderr, /no backups found in s3:\/\/bucket/);
});
