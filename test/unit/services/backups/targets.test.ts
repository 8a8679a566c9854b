/**
 * Tests that directories and buckets, encrypted or not, implement the same contract (src/services/backups/target.ts). The bucket is on a real server.
 */
// Tier: extended
// Needs: weed
import assert from 'node:assert/strict';
import dns from 'node:dns';
import { once } from 'node:events';
import fs, { existsSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { generateX25519Identity } from 'age-encryption';
import type { BackupTargetSettings } from '../../../../src/config/settings/backups.ts';
import type { BackupTarget } from '../../../../src/services/backups/target.ts';
import { openTarget } from '../../../../src/services/backups/targets/open.ts';
import { BUCKET_DOMAIN, REGION, startBucketServer } from '../../../support/backups/bucket-server.ts';
import { makeTempDirectory } from '../../../support/cleanup.ts';

const MIB = 2 ** 20;
/** Spans several of age's encryption chunks. */
const CHUNK = MIB / 4;
const files = makeTempDirectory('places');
const server = await startBucketServer(['backups']);

function settingsOf(target: string, keyFile = ''): BackupTargetSettings {
	const isBucket = target.startsWith('s3:');
	return {
		target,
		keyFile,
		s3Endpoint: isBucket ? server.endpoint : '',
		s3Region: isBucket ? REGION : '',
		s3Auth: 'access-key',
		s3CredentialsFile: isBucket ? server.credentialsFile : '',
		s3UrlStyle: 'path',
	};
}

async function keyFile(name: string): Promise<string> {
	const path = join(files, name);
	writeFileSync(path, `# created: today\n${await generateX25519Identity()}\n`);
	return path;
}

async function* chunks(...texts: readonly (string | Uint8Array)[]): AsyncGenerator<Uint8Array, void, undefined> {
	for (const text of texts) {
		yield Buffer.from(text);
	}
}

async function* broken(bytes: number): AsyncGenerator<Uint8Array, void, undefined> {
	yield Buffer.alloc(bytes);
	yield Buffer.alloc(bytes);
	throw new Error('the source broke');
}

async function read(target: BackupTarget, name: string): Promise<Buffer> {
	const parts: Uint8Array[] = [];
	for await (const part of target.get(name)) {
		parts.push(part);
	}
	return Buffer.concat(parts);
}

const TARGETS = {
	'a directory': settingsOf(makeTempDirectory('place')),
	'an encrypted directory': settingsOf(makeTempDirectory('place'), await keyFile('directory.key')),
	'a bucket': settingsOf('s3://backups/plain'),
	'an encrypted bucket': settingsOf('s3://backups/closed', await keyFile('bucket.key')),
};

/** Only the unencrypted bucket needs the size of an upload part: encryption does not affect parts, and would only take time. */
function bytesOf(what: string): number {
	return what === 'a bucket' ? 16 * MIB : CHUNK;
}

for (const [what, settings] of Object.entries(TARGETS)) {
	test(`backups: targets: ${what} returns what was stored, small or large`, async () => {
		const { target } = await openTarget(settings);
		const large = Buffer.alloc(bytesOf(what) + CHUNK, 'large ');
		await target.put('a/small', chunks('one', ' ', 'two'));
		await target.put('a/large', chunks(large.subarray(0, CHUNK), large.subarray(CHUNK)));
		await target.put('empty', chunks());
		assert.equal(String(await read(target, 'a/small')), 'one two');
		assert.ok((await read(target, 'a/large')).equals(large));
		assert.equal((await read(target, 'empty')).length, 0);
	});

	test(`backups: targets: ${what} lists a folder in name order, without removed objects`, async () => {
		const { target } = await openTarget(settings);
		for (const name of ['list/c', 'list/a', 'list/b/d', 'listed', 'other/a']) {
			await target.put(name, chunks(name));
		}
		assert.deepEqual(
			(await target.list('list')).map(({ name }) => name),
			['list/a', 'list/b/d', 'list/c'],
		);
		await target.remove('list/a');
		await target.remove('list/a');
		assert.deepEqual(
			(await target.list('list')).map(({ name }) => name),
			['list/b/d', 'list/c'],
		);
		assert.deepEqual(await target.list('never'), []);
		await assert.rejects(read(target, 'list/a'), { kind: 'missing' });
	});

	test(`backups: targets: ${what} does not list an incomplete upload`, async () => {
		const { target, raw } = await openTarget(settings);
		await assert.rejects(target.put('cut/short', broken(bytesOf(what))), /the source broke/);
		assert.deepEqual(await raw.list('cut'), []);
	});

	test(`backups: targets: ${what} rejects names that could escape it`, async () => {
		const { target } = await openTarget(settings);
		for (const name of ['../out', '/out', 'a/../../out', 'a//b', '', '.hidden', 'a b', 'a\0b', 'x'.repeat(600)]) {
			await assert.rejects(target.put(name, chunks('x')), /a backup name must have/);
			await assert.rejects(read(target, name), /a backup name must have/);
		}
	});
}

test('backups: targets: virtual-host URLs reach the same objects as path-style URLs', async (t) => {
	const resolvedHosts = new Set<string>();
	t.mock.method(dns, 'lookup', (host: string, _: unknown, done: (error: null, found: readonly dns.LookupAddress[]) => void) => {
		resolvedHosts.add(host);
		setImmediate(done, null, [{ address: '127.0.0.1', family: 4 }]);
	});
	const byPath = settingsOf('s3://backups/hosted');
	const { target } = await openTarget({ ...byPath, s3Endpoint: server.endpoint.replace('127.0.0.1', BUCKET_DOMAIN), s3UrlStyle: 'virtual-host' });
	await target.put('a/kept', chunks('kept'));
	await target.put('a/removed', chunks('removed'));
	await target.remove('a/removed');
	assert.deepEqual([...resolvedHosts], [`backups.${BUCKET_DOMAIN}`]);
	assert.equal(String(await read(target, 'a/kept')), 'kept');
	assert.deepEqual(await target.list('a'), await (await openTarget(byPath)).target.list('a'));
	assert.equal((await target.list('a')).length, 1);
});

test('backups: targets: an open target picks up a rotated encryption key', async () => {
	const directory = makeTempDirectory('place');
	const [rotated, next] = [await keyFile('rotated.key'), await keyFile('next.key')];
	const { target } = await openTarget(settingsOf(directory, rotated));
	await target.put('before', chunks('old'));
	writeFileSync(rotated, `${readFileSync(next, 'utf8')}${readFileSync(rotated, 'utf8')}`);
	await target.put('after', chunks('new'));
	assert.equal(String(await read((await openTarget(settingsOf(directory, next))).target, 'after')), 'new');
	assert.equal(String(await read(target, 'before')), 'old');
});

test('backups: targets: the error for a read-only directory includes the systemd remedy', async (t) => {
	const { target } = await openTarget(settingsOf(makeTempDirectory('place')));
	// Mimics Node's errors on a read-only mount.
	const mocked = t.mock.method(fs, 'mkdirSync', (_: string, { recursive = false }) => {
		const code = recursive ? 'ENOENT' : 'EROFS';
		throw Object.assign(new Error(code), { code, syscall: 'mkdir' });
	});
	syncBuiltinESMExports();
	t.after(() => {
		mocked.mock.restore();
		syncBuiltinESMExports();
	});
	await assert.rejects(target.put('a/name', chunks('x')), { kind: 'away', message: /EROFS.*ReadWritePaths=/ });
});

test('backups: targets: a stale temporary file is removed by the next upload, whatever the clock of the uploader', async (t) => {
	const directory = makeTempDirectory('place');
	const { target } = await openTarget(settingsOf(directory));
	writeFileSync(join(directory, 'old.1-1.tmp'), 'half');
	writeFileSync(join(directory, 'young.1-1.tmp'), 'half');
	utimesSync(join(directory, 'old.1-1.tmp'), 1, 1);
	t.mock.timers.enable({ apis: ['Date'], now: Date.now() + 8 * 3_600_000 });
	await target.put('new', chunks('whole'));
	assert.deepEqual(readdirSync(directory).sort(), ['new', 'young.1-1.tmp']);
});

test('backups: targets: a missing directory is reported as unavailable, and is not created', async () => {
	const directory = join(files, 'not-mounted');
	const { target } = await openTarget(settingsOf(directory));
	await assert.rejects(target.put('name', chunks('x')), { kind: 'away', message: /does not exist: is it mounted\?/ });
	await assert.rejects(target.list(''), { kind: 'away' });
	await assert.rejects(read(target, 'name'), { kind: 'away' });
	assert.ok(!existsSync(directory));
});

test('backups: targets: an unresponsive service is reported as unavailable, with its address', async () => {
	const unresponsive = createServer((socket) => socket.destroy());
	await once(unresponsive.listen(0, '127.0.0.1'), 'listening');
	const s3Endpoint = `http://127.0.0.1:${(unresponsive.address() as AddressInfo).port}`;
	const { target } = await openTarget({ ...settingsOf('s3://backups'), s3Endpoint });
	await assert.rejects(target.list(''), (error: Error) => error.message.startsWith(`cannot access s3://backups at ${s3Endpoint}: `));
	unresponsive.close();
});

test("backups: targets: a wrong secret is reported with the service's error, and a missing bucket as such", async () => {
	const credentials = join(files, 'wrong');
	writeFileSync(credentials, 'aws_access_key_id=quorate-test\naws_secret_access_key=wrong\n');
	const { target } = await openTarget({ ...settingsOf('s3://backups'), s3CredentialsFile: credentials });
	await assert.rejects(target.put('name', chunks('x')), { kind: 'away', message: /403.*SignatureDoesNotMatch/ });
	const missing = await openTarget(settingsOf('s3://nowhere'));
	await assert.rejects(missing.target.list(''), /the bucket does not exist/);
});

test('backups: targets: reading an encrypted backup detects a wrong key and a changed byte', async () => {
	const directory = makeTempDirectory('place');
	const [own, other] = [await keyFile('own.key'), await keyFile('other.key')];
	const { target } = await openTarget(settingsOf(directory, own));
	await target.put('name', chunks('secret '.repeat(20_000)));
	const path = join(directory, 'name.age');
	assert.ok(!readFileSync(path).includes('secret'));
	const wrongKey = await openTarget(settingsOf(directory, other));
	await assert.rejects(read(wrongKey.target, 'name'), { kind: 'damaged', message: /encrypted with a key that is not in/ });
	writeFileSync(join(files, 'both.key'), `${readFileSync(other, 'utf8')}${readFileSync(own, 'utf8')}`);
	const rotated = await openTarget(settingsOf(directory, join(files, 'both.key')));
	assert.equal((await read(rotated.target, 'name')).length, 140_000);
	const bytes = readFileSync(path);
	bytes[100_000] = (bytes[100_000] ?? 0) ^ 1;
	writeFileSync(path, bytes);
	await assert.rejects(read(target, 'name'), { kind: 'damaged' });
});

test('backups: targets: with a key, an unencrypted backup is rejected', async () => {
	const directory = makeTempDirectory('place');
	const { target } = await openTarget(settingsOf(directory, await keyFile('only.key')));
	writeFileSync(join(directory, 'forged'), 'plain');
	writeFileSync(join(directory, 'forged.age'), 'plain');
	assert.deepEqual(
		(await target.list('')).map(({ name }) => name),
		['forged'],
	);
	await assert.rejects(read(target, 'forged'), { kind: 'damaged' });
});

test('backups: targets: errors for unusable key and credentials files name the option', async () => {
	const empty = join(files, 'empty');
	writeFileSync(empty, '# nothing\n');
	await assert.rejects(openTarget(settingsOf(files, empty)), /--backup-key-file: .*empty must contain an age key.* but has none/);
	await assert.rejects(openTarget(settingsOf(files, join(files, 'missing'))), /--backup-key-file: .*ENOENT/);
	await assert.rejects(openTarget({ ...settingsOf('s3://backups'), s3CredentialsFile: empty }), /--backup-s3-credentials-file: .*aws_access_key_id/);
	await assert.rejects(openTarget({ ...settingsOf('s3://backups'), s3CredentialsFile: '' }, {}), /AWS_ACCESS_KEY_ID/);
});
