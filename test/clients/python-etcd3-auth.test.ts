/**
 * Compares the output of Debian's python3-etcd3 on quorate and Debian's etcd with authentication enabled. The user is identified by a password, or by
 * the common name of a TLS client certificate. Also checks that the JSON gateway ignores the common name (CVE-2018-16886).
 */
// Tier: extended
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { removeTempDirectory } from '../support/cleanup.ts';
import { type Member, startEtcd, startMember } from '../support/members/member.ts';
import { freePort } from '../support/network/free-ports.ts';
import { type CertificateFiles, TestPki } from '../support/network/test-pki.ts';
import { run } from '../support/processes/run.ts';

const PYTHON = '/usr/bin/python3';
const PROGRAM = fileURLToPath(new URL('./python-etcd3-auth.py', import.meta.url));
const WITHIN_MS = 60_000;
/** A stream that stays open is ended after this time, and its output so far is checked. */
const STREAM_SECONDS = '5';
const SETUP = [
	'role add a',
	'role grant-permission a readwrite a/ --prefix=true',
	'user add ann:ann-password',
	'user grant-role ann a',
	'user add root:root-password',
	'user grant-role root root',
	'auth enable',
];

interface Subject {
	readonly member: Member;
	readonly url: string;
}

let pki: TestPki;
let rootFiles: CertificateFiles;
let annFiles: CertificateFiles;
const started: Member[] = [];
let secured: readonly Subject[];

before(async () => {
	pki = await TestPki.make();
	rootFiles = await pki.issue('root', { hosts: [] });
	annFiles = await pki.issue('ann', { hosts: [] });
	const { cert, key } = await pki.issue('server');
	const security = async () => {
		const url = `https://127.0.0.1:${await freePort()}`;
		const tls = { 'cert-file': cert, 'key-file': key, 'client-cert-auth': 'true', 'trusted-ca-file': pki.ca };
		return { ...tls, 'listen-client-urls': url, 'advertise-client-urls': url };
	};
	const open = async (start: typeof startMember): Promise<Subject> => {
		const flags = { 'bcrypt-cost': '4', ...(await security()) };
		const member = await start({ flags });
		started.push(member);
		const url = flags['listen-client-urls'];
		const tls = ['--cacert', pki.ca, '--cert', rootFiles.cert, '--key', rootFiles.key];
		for (const line of SETUP) {
			const { code, stderr } = await run('etcdctl', ['--endpoints', url, ...tls, ...line.split(' ')], { env: { ETCDCTL_API: '3' } });
			assert.equal(code, 0, `${line}: ${stderr}`);
		}
		return { member, url };
	};
	secured = [await open(startMember), await open(startEtcd)];
});

after(async () => {
	for (const member of started) {
		member.client.close();
		await member.kill();
		removeTempDirectory(member.dataDir);
	}
	removeTempDirectory(pki.directory);
});

async function assertSame(...args: readonly string[]): Promise<string> {
	const outputs: string[] = [];
	for (const { url } of secured) {
		const { hostname, port } = new URL(url);
		const { code, stdout, stderr } = await run(PYTHON, [PROGRAM, hostname, port, ...args], { withinMs: WITHIN_MS });
		assert.equal(code, 0, stderr);
		outputs.push(stdout);
	}
	assert.equal(outputs[0], outputs[1], 'the results from quorate (actual) and etcd (expected) differ');
	return outputs[0] ?? '';
}

test("clients: python3-etcd3: a user who logs in with a password has only that user's permissions, even with root's certificate", async () => {
	const output = await assertSame(pki.ca, rootFiles.cert, rootFiles.key, 'password');
	assert.match(output, /permission denied/);
	assert.match(output, /authentication failed/);
});

test('clients: python3-etcd3: over TLS, the common name of the certificate identifies the user', async () => {
	assert.match(await assertSame(pki.ca, annFiles.cert, annFiles.key), /permission denied/);
});

test("auth: CVE-2018-16886: the JSON gateway ignores the common name of a certificate, even root's", async () => {
	const [quorate] = secured;
	const post = async (path: string, body: object, ...more: readonly string[]): Promise<string> => {
		const tls = ['--cacert', pki.ca, '--cert', rootFiles.cert, '--key', rootFiles.key];
		return (await run('curl', ['-sS', '-N', '--max-time', STREAM_SECONDS, ...tls, `${quorate?.url}${path}`, '-d', JSON.stringify(body), ...more]))
			.stdout;
	};
	for (const [path, body] of [
		['/v3/kv/range', { key: 'YS9r' }],
		['/v3/kv/put', { key: 'YS9r', value: 'eA==' }],
		['/v3/auth/user/list', {}],
		['/v3/watch', { create_request: { key: 'YS9r' } }],
	] as const) {
		assert.match(await post(path, body), /user name is empty|permission denied/, path);
	}
	const { token } = JSON.parse(await post('/v3/auth/authenticate', { name: 'root', password: 'root-password' })) as { readonly token: string };
	assert.match(await post('/v3/auth/user/list', {}, '-H', `Authorization: ${token}`), /"users":\["ann","root"\]/);
});

test("auth: the JSON gateway explains with etcd's text that it ignores the common name, and keeps the error that makes clients log in", async () => {
	const tls = ['--cacert', pki.ca, '--cert', rootFiles.cert, '--key', rootFiles.key];
	const { stdout } = await run('curl', ['-sS', ...tls, `${secured[0]?.url}/v3/kv/put`, '-d', '{"key":"YS9r"}']);
	assert.match(stdout, /^\{"error":"etcdserver: user name is empty",.*"CommonName of client sending a request against gateway will be ignored/);
});
