/** Certificates, keys and CRLs as people save and paste them, and the error messages for unusable ones. */
// Needs: openssl
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createConnection } from 'node:net';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { connect } from 'node:tls';
import type { TlsSettings } from '../../../../src/config/settings/tls.ts';
import { makeSecureServer } from '../../../../src/net/tls/secure-server.ts';
import { TlsMaterial } from '../../../../src/net/tls/tls-material.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import { openJwtSigner } from '../../../../src/server/transport/access/jwt-library.ts';
import { type CertificateFiles, TestPki } from '../../../support/network/test-pki.ts';
import { run } from '../../../support/processes/run.ts';

let pki: TestPki;
let own: CertificateFiles;

before(async () => {
	pki = await TestPki.make();
	own = await pki.issue('own');
	await pki.revoke(await pki.issue('gone'));
});

function settingsOf(more: Partial<TlsSettings> = {}): TlsSettings {
	const rules = { isSelfSigned: false, requiresCertificate: true, allowedNames: [], allowedHosts: [], checksAddress: false, ciphers: [] };
	const files = { certFile: own.cert, keyFile: own.key, dialCertFile: '', dialKeyFile: '', trustedCaFile: pki.ca, crlFile: pki.crl };
	return { prefix: '', ...files, ...rules, minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3', ...more };
}

async function openssl(...args: readonly string[]): Promise<void> {
	const { code, stderr } = await run('openssl', args);
	assert.equal(code, 0, stderr);
}

const AS_SAVED: Readonly<Record<string, (pem: string) => Uint8Array>> = {
	'with a byte order mark': (pem) => Buffer.from(`\uFEFF${pem}`),
	'with CRLF': (pem) => Buffer.from(pem.replaceAll('\n', '\r\n')),
	'in UTF-16': (pem) => Buffer.from(`\uFEFF${pem}`, 'utf16le'),
	'with indentation': (pem) => Buffer.from(pem.replaceAll(/^/gm, '    ')),
	'with empty lines': (pem) => Buffer.from(pem.replaceAll('\n', '\n\n')),
	'on one line, with \\n for line ends': (pem) => Buffer.from(pem.replaceAll('\n', '\\n')),
	'without a final newline, after text in a legacy encoding': (pem) => Buffer.from(`Inhaber: Müller\n${pem.trimEnd()}`, 'latin1'),
};

for (const [how, save] of Object.entries(AS_SAVED)) {
	test(`tls: lenient PEM: certificate, key, CA and revocation list are read ${how}`, async () => {
		const saved = [own.cert, own.key, pki.ca, pki.crl].map((path, i) => {
			const file = join(pki.directory, `saved-${i}`);
			writeFileSync(file, save(readFileSync(path, 'utf8')));
			return file;
		});
		const [certFile = '', keyFile = '', trustedCaFile = '', crlFile = ''] = saved;
		const loaded = (await TlsMaterial.open(settingsOf({ certFile, keyFile, trustedCaFile, crlFile }), SILENT)).current();
		assert.equal(loaded.revoked.size, 1);
		const token = { kind: 'jwt', signMethod: 'ES256', publicKey: certFile, privateKey: keyFile, ttlMs: 1_000 } as const;
		assert.equal(openJwtSigner(token).canSign, true);
	});
}

test('tls: lenient PEM: the error identifies an encrypted key, a DER key and a swapped file', async () => {
	const file = (name: string): string => join(pki.directory, name);
	await openssl('ec', '-in', own.key, '-aes256', '-passout', 'pass:secret', '-out', file('older.key'));
	await openssl('pkcs8', '-topk8', '-in', own.key, '-passout', 'pass:secret', '-out', file('newer.key'));
	await openssl('pkey', '-in', own.key, '-outform', 'DER', '-out', file('der.key'));
	const refusals: Readonly<Record<string, RegExp>> = {
		'older.key': /--key-file: .*older\.key must not be protected by a passphrase/,
		'newer.key': /--key-file: .*newer\.key must not be protected by a passphrase/,
		'der.key': /--key-file: .*der\.key contains no PEM private key; it appears to be DER/,
		'own.crt': /--key-file: .*own\.crt contains no PEM private key, only CERTIFICATE/,
	};
	for (const [name, message] of Object.entries(refusals)) {
		await assert.rejects(TlsMaterial.open(settingsOf({ keyFile: file(name) }), SILENT), { reason: 'bad_config', message });
	}
});

test('tls: lenient PEM: an RSA key that is too short for tokens is rejected at startup', async () => {
	const key = join(pki.directory, 'short.key');
	await openssl('genrsa', '-out', key, '1024');
	const token = { kind: 'jwt', signMethod: 'RS256', publicKey: '', privateKey: key, ttlMs: 1_000 } as const;
	assert.throws(() => openJwtSigner(token), { reason: 'bad_config', message: /short\.key has 1024 bits, but RS256 requires at least 2048/ });
});

test('tls: weak certificates: the log names what is too weak in a client certificate', async () => {
	const file = (name: string): string => join(pki.directory, name);
	await openssl('req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-keyout', file('root.key'), '-out', file('root.crt'), '-subj', '/CN=root');
	const reasons: string[] = [];
	const logger = {
		isEnabled: () => true,
		log: (_level: string, _message: string, fields?: Readonly<Record<string, unknown>>) => void reasons.push(String(fields?.['error'])),
	};
	const material = await TlsMaterial.open(settingsOf({ trustedCaFile: file('root.crt'), crlFile: '' }), SILENT);
	const server = makeSecureServer(material, { endpoint: 'client', protocols: [] }, { logger, accept: (socket) => void socket.end() });
	server.listen(0, '127.0.0.1');
	await once(server, 'listening');
	for (const [name, bits, hash] of [
		['short', '1024', '-sha256'],
		['old', '2048', '-sha1'],
	] as const) {
		await openssl('req', '-newkey', `rsa:${bits}`, '-nodes', '-keyout', file(`${name}.key`), '-out', file(`${name}.csr`), '-subj', `/CN=${name}`);
		const signing = ['-CA', file('root.crt'), '-CAkey', file('root.key'), '-CAcreateserial', hash, '-days', '9'];
		await openssl('x509', '-req', '-in', file(`${name}.csr`), '-out', file(`${name}.crt`), ...signing);
		const shown = { cert: readFileSync(file(`${name}.crt`)), key: readFileSync(file(`${name}.key`)), ciphers: 'DEFAULT@SECLEVEL=0' };
		const socket = connect({ host: '127.0.0.1', port: (server.address() as AddressInfo).port, rejectUnauthorized: false, ...shown });
		socket.on('error', () => {}).resume();
		await once(socket, 'close');
	}
	server.close();
	assert.match(reasons[0] ?? '', /rejected: a key of 1024 bits is too short/);
	assert.match(reasons[1] ?? '', /rejected: the signature algorithm .*sha1.* is too weak/i);
});

test('tls: a client that hangs up during the handshake is dropped without a warning', async () => {
	const refusals: unknown[] = [];
	const material = await TlsMaterial.open(settingsOf({}), SILENT);
	const ports = { logger: SILENT, accept: () => assert.fail('accepted'), refused: (refused: unknown) => void refusals.push(refused) };
	const server = makeSecureServer(material, { endpoint: 'client', protocols: [] }, ports);
	await once(server.listen(0, '127.0.0.1'), 'listening');
	// The first bytes of a ClientHello.
	const socket = createConnection((server.address() as AddressInfo).port, '127.0.0.1').end(Uint8Array.of(0x16, 3, 1));
	await once(socket.resume(), 'close');
	server.close();
	assert.deepEqual(refusals, []);
});
