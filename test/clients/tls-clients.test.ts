/** Runs standard clients over TLS against quorate and Debian's etcd: curl, and etcdctl with both API versions, using the flags from the guide. */
// Tier: extended
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { makeTempDirectory } from '../support/cleanup.ts';
import { isFullForm } from '../support/full-form.ts';
import { type Member, quorateCommand, startEtcd, startMember } from '../support/members/member.ts';
import { clientOf, endMembers, type SecureMember, startSecureMembers } from '../support/members/secure-members.ts';
import { freePort } from '../support/network/free-ports.ts';
import { type CertificateFiles, TestPki } from '../support/network/test-pki.ts';
import { run } from '../support/processes/run.ts';

let pki: TestPki;
let client: CertificateFiles;
let quorate: SecureMember;
let etcd: Member;
let urls: readonly string[] = [];

before(async () => {
	pki = await TestPki.make();
	client = await pki.issue('root', { hosts: [] });
	const server = await pki.issue('server');
	const socket = join(makeTempDirectory('socket'), 'q.sock');
	const [member] = await startSecureMembers(pki, ['m1'], ({ clientUrl }) => ({
		'listen-client-urls': `${clientUrl},unixs://${socket},unix://${socket}.plain`,
	}));
	quorate = member as SecureMember;
	const url = `https://127.0.0.1:${await freePort()}`;
	const security = { 'cert-file': server.cert, 'key-file': server.key, 'client-cert-auth': 'true', 'trusted-ca-file': pki.ca };
	etcd = await startEtcd({ flags: { ...security, 'listen-client-urls': url, 'advertise-client-urls': url } });
	urls = [quorate.addresses.clientUrl, url];
});

after(() => endMembers([...(quorate === undefined ? [] : [quorate]), ...(etcd === undefined ? [] : [{ member: etcd }])]));

/** Asserts that the command prints the same for both systems, apart from the cluster-specific v2 indexes. Returns the output. */
async function assertSameOutput(
	command: string,
	args: (url: string) => readonly string[],
	env: Readonly<Record<string, string>> = {},
): Promise<string> {
	const [ours, theirs] = await Promise.all(urls.map((url) => run(command, args(url), { env })));
	assert.equal(ours?.code, 0, `${command}: ${ours?.stderr}`);
	const maskIndexes = (text: string | undefined): string => (text ?? '').replace(/"(modified|created)Index":\d+/g, '"$1Index":0');
	assert.equal(maskIndexes(ours?.stdout), maskIndexes(theirs?.stdout));
	return ours?.stdout ?? '';
}

function curlArgs(more: readonly string[]): (url: string) => readonly string[] {
	const [path = '', ...flags] = more;
	return (url) => ['-sS', '--cacert', pki.ca, '--cert', client.cert, '--key', client.key, `${url}${path}`, ...flags];
}

test('clients: tls: curl sets and gets with --cacert, --cert and --key', async () => {
	await assertSameOutput('curl', curlArgs(['/v2/keys/message', '-X', 'PUT', '-d', 'value=Hello world']));
	assert.match(await assertSameOutput('curl', curlArgs(['/v2/keys/message'])), /"value":"Hello world"/);
	assert.match(await assertSameOutput('curl', curlArgs(['/v2/keys/message', '--http1.1'])), /"value":"Hello world"/);
});

test('clients: tls: metrics report when the client and peer certificates expire', async () => {
	const { stdout } = await run('curl', curlArgs(['/metrics'])(urls[0] ?? ''));
	const notAfter = Math.floor(Date.parse(new X509Certificate(readFileSync(quorate.files.cert)).validTo) / 1_000);
	for (const endpoint of ['client', 'peer']) {
		assert.ok(stdout.includes(`quorate_certificate_expiry_timestamp_seconds{endpoint="${endpoint}"} ${notAfter}\n`), stdout);
	}
});

test('clients: tls: curl without a certificate gets no response from either system', async () => {
	for (const url of urls) {
		const { code, stdout } = await run('curl', ['-sS', '--cacert', pki.ca, `${url}/v2/keys/message`]);
		assert.notEqual(code, 0, url);
		assert.equal(stdout, '');
	}
});

test('clients: tls: etcdctl works with the v3 API', async () => {
	const flags = (url: string): readonly string[] => ['--endpoints', url, '--cacert', pki.ca, '--cert', client.cert, '--key', client.key];
	const env = { ETCDCTL_API: '3' };
	assert.equal(await assertSameOutput('etcdctl', (url) => [...flags(url), 'put', 'foo', 'bar'], env), 'OK\n');
	assert.equal(await assertSameOutput('etcdctl', (url) => [...flags(url), 'get', 'foo'], env), 'foo\nbar\n');
});

test('clients: tls: etcdctl works with the v2 API', async () => {
	const flags = (url: string): readonly string[] => ['--endpoints', url, '--ca-file', pki.ca, '--cert-file', client.cert, '--key-file', client.key];
	const env = { ETCDCTL_API: '2' };
	assert.equal(await assertSameOutput('etcdctl', (url) => [...flags(url), 'set', '/old', 'way'], env), 'way\n');
	assert.equal(await assertSameOutput('etcdctl', (url) => [...flags(url), 'get', '/old'], env), 'way\n');
});

test('clients: tls: many concurrent large values arrive intact over gRPC', async () => {
	const kv = clientOf(quorate, pki, client);
	const value = (i: number): string => `${i}/`.repeat(30_000).slice(0, 60_000 + i);
	const numbers = Array.from({ length: isFullForm ? 200 : 100 }, (_, i) => i);
	await Promise.all(numbers.map((i) => kv.put(`large/${i}`, value(i), 30_000)));
	const values = await Promise.all(numbers.map((i) => kv.get(`large/${i}`, { deadlineMs: 30_000 })));
	kv.close();
	assert.ok(values.every((got, i) => got === value(i)));
});

test('clients: tls: Unix sockets give the same response in plaintext and over TLS', async () => {
	const listened = quorate.member.spec.args.find((arg) => arg.startsWith('--listen-client-urls=')) ?? '';
	const path = /unixs:\/\/([^,]+)/.exec(listened)?.[1] ?? '';
	const secure = await run('curl', [...curlArgs(['/health'])('https://localhost'), '--unix-socket', path]);
	const plaintext = await run('curl', ['-sS', '--unix-socket', `${path}.plain`, 'http://localhost/health']);
	assert.deepEqual([secure.stdout, plaintext.stdout], ['{"health":"true","reason":""}', '{"health":"true","reason":""}']);
	const refused = await run('curl', ['-sS', '--cacert', pki.ca, '--unix-socket', path, 'https://localhost/health']);
	assert.equal(refused.stdout, '');
});

test('clients: tls: with --auto-tls a member generates a certificate, keeps its key private, and serves clients that skip verification', async () => {
	const url = `https://127.0.0.1:${await freePort()}`;
	const member = await startMember({
		flags: { 'auto-tls': 'true', 'peer-auto-tls': 'true', 'listen-client-urls': url, 'advertise-client-urls': url },
	});
	try {
		const { stdout } = await run('curl', ['-sS', '--insecure', `${url}/health`]);
		assert.equal(stdout, '{"health":"true","reason":""}');
		assert.equal(statSync(join(member.dataDir, 'fixtures', 'client', 'key.pem')).mode & 0o777, 0o600);
		assert.equal(statSync(member.dataDir).mode & 0o777, 0o700);
		const checked = await run('curl', ['-sS', '--cacert', join(member.dataDir, 'fixtures', 'client', 'cert.pem'), `${url}/health`]);
		assert.equal(checked.code, 0, checked.stderr);
	} finally {
		await endMembers([{ member }]);
	}
});

test('clients: tls: an unusable file is named in the error, and no data directory is created', async () => {
	const dataDir = join(makeTempDirectory('refused'), 'data');
	const { command, args } = quorateCommand([
		'--data-dir',
		dataDir,
		'--cert-file',
		client.cert,
		'--key-file',
		pki.ca,
		'--listen-client-urls',
		'https://127.0.0.1:1',
		'--advertise-client-urls',
		'https://127.0.0.1:1',
	]);
	const { code, stderr } = await run(command, args);
	assert.equal(code, 1);
	assert.match(stderr, /^quorate: --key-file: .*ca\.crt contains no PEM private key, only CERTIFICATE$/m);
	assert.equal(existsSync(dataDir), false);
});
