/** The forms of CRL that are read, and the CRLs that `quorate pki` writes. */
// Needs: openssl
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { validFor } from '../../../../src/net/tls/authority.ts';
import { makeAuthority, makeRevocationList } from '../../../../src/net/tls/x509-library.ts';
import { normalizeSerial, readRevokedSerials } from '../../../../src/net/trust/revocation-list.ts';
import { der, forge, forgeCrl } from '../../../support/certificates/forge.ts';
import { write } from '../../../support/certificates/shapes.ts';
import { run } from '../../../support/processes/run.ts';

const ISSUER = forge(null, {});
const CRL = forgeCrl(ISSUER, [], 9);

test('trust: CRL: BER, a final newline, and base64 or hex without a PEM label are tolerated', () => {
	const forms = [
		[CRL, '\n'],
		[CRL.toString('base64')],
		[CRL.toString('hex')],
		[[0x30, 0x84, 0, 0], CRL.subarray(2)],
		[[0x30, 0x80], CRL.subarray(4), [0, 0]],
	];
	for (const parts of forms) {
		assert.equal(readRevokedSerials(Buffer.concat(parts.map((part) => Buffer.from(part)))).size, 9);
	}
});

test('trust: CRL: a truncated list or a certificate is not taken for a shorter list', () => {
	for (const input of [Buffer.from(ISSUER.pem), ...Array.from(CRL.keys(), (length) => CRL.subarray(0, length))]) {
		assert.throws(() => readRevokedSerials(input), /not a complete revocation list/);
	}
});

test('trust: CRL: zero and negative serial numbers can be revoked', () => {
	for (const serial of [[0], [0xff], [0x80], [0, 0x80], [0xff, 0x7f], [0x80, 1]]) {
		const certificate = forge(ISSUER, { serial: der(0x02, serial) });
		assert.deepEqual([...readRevokedSerials(forgeCrl(ISSUER, [certificate]))], [normalizeSerial(new X509Certificate(certificate.pem).serialNumber)]);
	}
});

test('trust: CRL: OpenSSL verifies a written list of 0 or 20,000 entries, and finds the same serial numbers', async () => {
	const authority = await makeAuthority('CA', validFor(1));
	for (const length of [0, 20_000]) {
		const serials = Array.from({ length }, (_, i) => (7 * i + 1).toString(16).toUpperCase());
		const file = write(await makeRevocationList(authority, serials, validFor(1)));
		const { stdout, stderr } = await run('openssl', ['crl', '-in', file, '-CAfile', write(authority.certificate), '-noout', '-text']);
		assert.match(stderr, /verify OK/);
		assert.deepEqual(
			[...stdout.matchAll(/Serial Number: 0?(\S+)/g)].map(([, serial]) => serial),
			serials,
		);
	}
});
