/** Tests the certificate checks with generated certificates and a fake DNS. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { before, test } from 'node:test';
import { type Lookups, refusalOfAddress } from '../../../../src/net/tls/certificate-rules.ts';
import { alternativeNames } from '../../../../src/net/trust/host-names.ts';
import { normalizeSerial } from '../../../../src/net/trust/revocation-list.ts';
import { TestPki } from '../../../support/network/test-pki.ts';

const NO_DNS: Lookups = { addressesOf: async () => [], namesOf: async () => [] };
const DNS: Lookups = {
	addressesOf: async (name) => (name === 'm1.test' ? ['10.0.0.1', 'fd00::1'] : []),
	namesOf: async (address) => (address === '10.0.0.2' ? ['m2.wild.test.'] : []),
};

let pki: TestPki;
before(async () => {
	pki = await TestPki.make();
});

async function refusal(hosts: readonly string[], address: string, lookups: Lookups): Promise<string | null> {
	const { cert } = await pki.issue('rules', { hosts });
	return refusalOfAddress(new X509Certificate(readFileSync(cert)), address, lookups);
}

test('tls: address: a matching IP address in the certificate is enough, also if it is IPv4-mapped', async () => {
	assert.equal(await refusal(['10.0.0.1', 'nobody.test'], '10.0.0.1', NO_DNS), null);
	assert.equal(await refusal(['10.0.0.1'], '::ffff:10.0.0.1', NO_DNS), null);
	assert.equal(await refusal(['fd00::1'], 'fd00::1', NO_DNS), null);
});

test('tls: address: another address is rejected, and the message names both', async () => {
	assert.match((await refusal(['10.0.0.9'], '10.0.0.1', DNS)) ?? '', /valid for 10.0.0.9, not 10.0.0.1/);
});

test('tls: address: a DNS name matches by forward or reverse lookup', async () => {
	assert.equal(await refusal(['m1.test'], '10.0.0.1', DNS), null);
	assert.equal(await refusal(['m2.wild.test'], '10.0.0.2', DNS), null);
	assert.equal(await refusal(['*.wild.test'], '10.0.0.2', DNS), null);
	assert.match((await refusal(['m1.test'], '10.0.0.3', DNS)) ?? '', /valid for m1.test, not 10.0.0.3/);
	assert.match((await refusal(['*.test'], '10.0.0.1', DNS)) ?? '', /, not 10.0.0.1/);
});

test('tls: address: a certificate without alternative names is rejected', async () => {
	assert.equal(await refusal([], '10.0.0.1', DNS), 'the certificate has no subject alternative name');
});

test('tls: names: a quoted entry cannot inject another name', () => {
	const text = 'DNS:a.test, URI:"x, DNS:evil.test", IP Address:10.0.0.1, DNS:"b, IP Address:10.0.0.2"';
	assert.deepEqual(alternativeNames(text), { addresses: ['10.0.0.1'], names: ['a.test'] });
});

test('tls: serial numbers: they are normalized', () => {
	assert.deepEqual(['00ab', 'AB', '0', '000'].map(normalizeSerial), ['AB', 'AB', '0', '0']);
});
