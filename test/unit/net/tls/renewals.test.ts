/** Which certificates a CA renews, and which it rejects. */
import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { MemberRenewals, noteIssued, renew, renewSelfSigned, serialsOf } from '../../../../src/net/tls/authority.ts';
import { issueCertificate, makeSelfSigned } from '../../../../src/net/tls/x509-library.ts';
import { TestPki } from '../../../support/network/test-pki.ts';

const DAY_MS = 24 * 3_600_000;

function validity(days: number) {
	return { notBefore: new Date(Date.now() - 10 * DAY_MS), notAfter: new Date(Date.now() + days * DAY_MS) };
}

test('tls: renewals: only valid member certificates from this CA are renewed', async () => {
	const [pki, other] = [await TestPki.make(), await TestPki.make('other CA')];
	const read = (path: string) => readFileSync(path, 'utf8');
	const renewals = new MemberRenewals(pki.directory);
	const member = await pki.issue('m', { fromDays: -10, toDays: 1 });
	const renewed = new X509Certificate(await renewals.renew(read(member.cert)));
	assert.ok(renewed.checkPrivateKey(createPrivateKey(read(member.key))) && Date.parse(renewed.validTo) > Date.now() + 9 * DAY_MS);
	const authority = { certificate: read(pki.ca), key: read(join(pki.directory, 'ca.key')) };
	const client = await issueCertificate(authority, { commonName: 'app', hosts: [], purposes: ['client'], ...validity(1) });
	await assert.rejects(renewals.renew(client.certificate), /not a member certificate/);
	await assert.rejects(renewals.renew(read((await other.issue('m', { fromDays: -10, toDays: 1 })).cert)), /not issued by the CA/);
	await assert.rejects(renewals.renew(read((await pki.issue('late', { fromDays: -10, toDays: -1 })).cert)), /has expired/);
	assert.equal(await renewals.renew(read(member.cert)), await renewals.renew(read(member.cert)), 'a repeated request gets the same certificate');
	await assert.rejects(renewals.renew(read((await pki.issue('young')).cert)), /more than half/);
	await pki.revoke(member);
	await assert.rejects(new MemberRenewals(pki.directory).renew(read(member.cert)), /is revoked/);
});

test('tls: renewals: only the verified certificate of a request is renewed, whatever else its text contains', async () => {
	const pki = await TestPki.make();
	const member = readFileSync((await pki.issue('m', { fromDays: -10, toDays: 1 })).cert, 'utf8');
	const foreign = await makeSelfSigned({ commonName: 'root', hosts: [], purposes: ['client'], ...validity(1) });
	const renewed = await new MemberRenewals(pki.directory).renew(foreign.certificate.replaceAll('CERTIFICATE', 'OTHER') + member);
	assert.equal(new X509Certificate(renewed).subject, new X509Certificate(member).subject);
});

test('tls: renewals: a self-signed certificate is renewed with its own key', async () => {
	const pki = await TestPki.make();
	const made = await makeSelfSigned({ commonName: 'quorate', hosts: ['127.0.0.1'], purposes: ['server', 'client'], ...validity(1) });
	const keyFile = join(pki.directory, 'own.key');
	writeFileSync(keyFile, made.key);
	const renewed = new X509Certificate(await renewSelfSigned(made.certificate, keyFile));
	assert.ok(renewed.verify(renewed.publicKey) && renewed.checkPrivateKey(createPrivateKey(made.key)));
	assert.ok(Date.parse(renewed.validTo) > Date.now() + 9 * DAY_MS);
});

test('tls: renewals: all certificates of a proxy are recorded under its file name, although they have no common name', async () => {
	const { directory, ca } = await TestPki.make();
	const authority = { certificate: readFileSync(ca, 'utf8'), key: readFileSync(join(directory, 'ca.key'), 'utf8') };
	const { certificate } = await issueCertificate(authority, { commonName: '', hosts: [], purposes: ['client'], ...validity(1) });
	noteIssued(directory, 'proxy', certificate);
	await renew(directory, await renew(directory, certificate, { years: 0.1 }), { years: 0.2 });
	assert.equal(serialsOf(directory, 'proxy').length, 3);
});
