/** The `quorate pki` command line. The TLS tests use the same code, and show that listeners accept its certificates. */
// Needs: openssl
import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { copyFileSync, existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { listIssued } from '../../../src/admin/setup/issued.ts';
import { type PkiArguments, readPkiArguments } from '../../../src/cli/arguments/pki.ts';
import { runPki } from '../../../src/cli/pki.ts';
import { isClientOnly } from '../../../src/net/tls/certificate-rules.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { quorateCommand } from '../../support/members/member.ts';
import { TestPki } from '../../support/network/test-pki.ts';
import { type RunResult, run } from '../../support/processes/run.ts';

function refusal(argv: string): string {
	const read = readPkiArguments(argv.split(' '));
	assert.equal(read.kind, 'error', argv);
	return (read as Extract<PkiArguments, { kind: 'error' }>).line;
}

test('cli: pki: invalid arguments are rejected and named in the error', () => {
	assert.match(refusal('issue member'), /requires 1 to 100 names, got 0/);
	assert.match(refusal('issue server a'), /unknown command "issue server a"/);
	assert.match(refusal('issue member ../a'), /invalid name "..\/a"/);
	assert.match(refusal('issue client ca'), /invalid name "ca"/);
	assert.match(refusal('init --years 0'), /--years: "0" must be/);
	assert.match(refusal('renew'), /requires 1 to 100 names or --due, got 0/);
	assert.match(refusal('renew m1 --due'), /--due requires renew, without names or --san/);
	assert.match(refusal('init --force'), /--force is not a flag of pki/);
	assert.equal(readPkiArguments([]).kind, 'help');
});

test('cli: pki: by default, member certificates are for localhost and client certificates for no host', () => {
	const issue = (argv: string) => readPkiArguments(argv.split(' ')) as Extract<PkiArguments, { kind: 'issue' }>;
	assert.deepEqual(issue('issue member a b').hosts, ['localhost', '127.0.0.1', '::1']);
	assert.deepEqual(issue('issue member a --san 10.0.0.1,a.test').hosts, ['10.0.0.1', 'a.test']);
	assert.deepEqual(issue('issue client root').hosts, []);
});

test('cli: pki: init, issue, renew and revoke create files that openssl verifies, keep keys private and overwrite no key', async () => {
	const dir = join(makeTempDirectory('cli-pki'), 'pki');
	const pki = async (...argv: string[]): Promise<RunResult> => {
		const { command, args } = quorateCommand(['pki', ...argv, '--dir', dir]);
		return run(command, args);
	};
	assert.equal((await pki('init')).code, 0);
	assert.equal((await pki('issue', 'member', 'm1')).code, 0);
	assert.equal((await pki('issue', 'client', 'root')).code, 0);
	const verify = (name: string, ...more: string[]) => run('openssl', ['verify', '-CAfile', join(dir, 'ca.crt'), ...more, join(dir, `${name}.crt`)]);
	assert.equal((await verify('m1', '-purpose', 'sslserver', '-verify_ip', '127.0.0.1')).code, 0);
	assert.equal((await verify('root', '-purpose', 'sslclient')).code, 0);
	assert.notEqual((await verify('root', '-purpose', 'sslserver')).code, 0);
	assert.deepEqual(
		['ca.key', 'm1.key'].map((name) => statSync(join(dir, name)).mode & 0o777),
		[0o600, 0o600],
	);
	assert.equal(statSync(dir).mode & 0o777, 0o700);
	const key = readFileSync(join(dir, 'm1.key'), 'utf8');
	const again = await pki('issue', 'member', 'm2', 'm1');
	assert.deepEqual([again.code, readFileSync(join(dir, 'm1.key'), 'utf8'), existsSync(join(dir, 'm2.key'))], [1, key, false]);
	assert.match(again.stderr, /m1.crt already exists, and pki never overwrites it: to extend a certificate, run quorate pki renew/);
	const before = new X509Certificate(readFileSync(join(dir, 'm1.crt')));
	assert.equal((await pki('renew', 'm1', '--years', '2')).code, 0);
	const after = new X509Certificate(readFileSync(join(dir, 'm1.crt')));
	assert.deepEqual([readFileSync(join(dir, 'm1.key'), 'utf8'), after.subjectAltName, after.subject], [key, before.subjectAltName, before.subject]);
	assert.ok(after.checkPrivateKey(createPrivateKey(key)) && Date.parse(after.validTo) > Date.parse(before.validTo));
	assert.equal((await verify('m1', '-purpose', 'sslserver', '-verify_ip', '127.0.0.1')).code, 0);
	assert.equal((await pki('revoke', 'root')).code, 0);
	const revoked = ['-crl_check', '-CRLfile', join(dir, 'crl.pem')];
	assert.match((await verify('root', ...revoked)).stderr, /certificate revoked/);
	assert.equal((await verify('m1', ...revoked)).code, 0);
	// Both certificates of m1 are revoked, because they share the key.
	assert.match((await pki('revoke', 'm1')).stdout, /crl.pem: 3 revoked/);
	assert.match((await pki('renew', 'm1')).stderr, /m1: the certificate is revoked; issue one with a new key/);
});

test('cli: pki: a missing file is reported with the command that creates it, and a certificate of another CA is not revoked', async () => {
	const [dir, other] = [makeTempDirectory('pki'), makeTempDirectory('pki')];
	const revoke = (): Promise<void> => runPki(['revoke', 'm1', '--dir', dir]);
	await assert.rejects(revoke(), /ca\.crt does not exist: quorate pki init creates a CA$/);
	for (const directory of [dir, other]) {
		await runPki(['init', '--dir', directory]);
	}
	await assert.rejects(revoke(), /m1\.crt does not exist: quorate pki issue creates certificates$/);
	await runPki(['issue', 'client', 'm1', '--dir', other]);
	copyFileSync(join(other, 'm1.crt'), join(dir, 'm1.crt'));
	await assert.rejects(revoke(), /m1\.crt was not issued by the CA in .*: --dir must be the directory of the CA that issued it$/);
});

test('cli: pki: renew --due renews what is due or expired, and nothing else, although one file is unreadable', async () => {
	const pki = await TestPki.make();
	await pki.issue('fresh');
	await pki.issue('due', { fromDays: -200, toDays: 60 });
	await pki.issue('expired', { fromDays: -200, toDays: -1 });
	await pki.revoke(await pki.issue('revoked', { fromDays: -200, toDays: 1 }));
	copyFileSync((await (await TestPki.make()).issue('foreign', { fromDays: -200, toDays: 1 })).cert, join(pki.directory, 'foreign.crt'));
	writeFileSync(join(pki.directory, 'broken.crt'), 'text');
	const statuses = async () => Object.fromEntries((await listIssued(pki.directory)).map(({ name, status }) => [name, status]));
	const unchanged = { ca: 'valid', fresh: 'valid', revoked: 'revoked', foreign: 'other CA', broken: 'unreadable' };
	assert.deepEqual(await statuses(), { ...unchanged, due: 'due', expired: 'expired' });
	const fresh = readFileSync(join(pki.directory, 'fresh.crt'), 'utf8');
	await assert.rejects(runPki(['renew', '--due', '--dir', pki.directory]), /^FatalError: pki renew broken: \S+ contains no PEM certificate$/);
	assert.deepEqual(await statuses(), { ...unchanged, due: 'valid', expired: 'valid' });
	assert.equal(readFileSync(join(pki.directory, 'fresh.crt'), 'utf8'), fresh);
});

test('cli: pki: a renewal marks a client certificate of 0.10.0 that lists addresses, so that the peer port rejects it', async () => {
	const pki = await TestPki.make();
	const due = { fromDays: -200, toDays: 60 };
	const issued = [await pki.issue('member', due), await pki.issue('proxy', { ...due, purposes: ['client'] })];
	await runPki(['renew', '--due', '--dir', pki.directory]);
	const marks = issued.map(({ cert }) => isClientOnly(new X509Certificate(readFileSync(cert))));
	assert.deepEqual(marks, [false, true]);
});

test('cli: pki: a client certificate without addresses is marked too, because a member may skip their verification', async () => {
	const pki = await TestPki.make();
	await runPki(['issue', 'client', 'app', '--dir', pki.directory]);
	assert.equal(isClientOnly(new X509Certificate(readFileSync(join(pki.directory, 'app.crt')))), true);
});
