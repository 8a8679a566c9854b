/** Reloading of TLS files, unusable files, expiry warnings, and the verification of the server when a member dials. */
// Needs: openssl
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { after, before, test } from 'node:test';
import { FatalError } from '../../../../src/base/exit-codes.ts';
import type { TlsSettings } from '../../../../src/config/settings/tls.ts';
import { fetchText } from '../../../../src/net/peers/http-client.ts';
import { RefusalLog } from '../../../../src/net/tls/refusal-log.ts';
import { dialOptions, TlsMaterial, warnOfExpiry } from '../../../../src/net/tls/tls-material.ts';
import type { Logger } from '../../../../src/protocol/interfaces/logger.ts';
import { type CertificateFiles, type TestCertificate, TestPki } from '../../../support/network/test-pki.ts';
import { run } from '../../../support/processes/run.ts';

const DAY_MS = 24 * 3_600_000;

let pki: TestPki;
let own: CertificateFiles;
const servers: Server[] = [];

before(async () => {
	pki = await TestPki.make();
	own = await pki.issue('own');
	await pki.revoke();
});

after(() => {
	for (const server of servers) {
		server.close();
		server.closeAllConnections();
	}
});

function settingsOf(files: CertificateFiles, more: Partial<TlsSettings> = {}): TlsSettings {
	return {
		prefix: 'peer-',
		certFile: files.cert,
		keyFile: files.key,
		dialCertFile: '',
		dialKeyFile: '',
		trustedCaFile: pki.ca,
		crlFile: pki.crl,
		isSelfSigned: false,
		requiresCertificate: true,
		allowedNames: [],
		allowedHosts: [],
		checksAddress: true,
		minVersion: 'TLSv1.2',
		maxVersion: 'TLSv1.3',
		ciphers: [],
		...more,
	};
}

function memoryLogger(): { readonly logger: Logger; readonly lines: string[] } {
	const lines: string[] = [];
	const log: Logger['log'] = (level, message, fields) => void lines.push(`${level} ${message} ${JSON.stringify(fields)}`);
	return { logger: { log, isEnabled: () => true }, lines };
}

test('tls: material: unchanged files yield the same object, and changed files are reloaded', async () => {
	const { logger, lines } = memoryLogger();
	const files = await pki.issue('changing');
	const material = await TlsMaterial.open(settingsOf(files), logger);
	const first = material.current();
	assert.equal(material.current(), first);
	await pki.issue('changing', { toDays: 5 });
	const second = material.current();
	assert.ok(second.notAfter < first.notAfter);
	assert.equal(material.current(), second);
	assert.deepEqual(lines, [`info reloaded changed TLS files ${JSON.stringify({ certFile: files.cert })}`]);
});

test('tls: material: mismatched files are logged once, and the previous ones stay in use', async () => {
	const { logger, lines } = memoryLogger();
	const files = await pki.issue('halfway');
	const material = await TlsMaterial.open(settingsOf(files), logger);
	const first = material.current();
	writeFileSync(files.cert, readFileSync(own.cert));
	assert.equal(material.current(), first);
	assert.equal(material.current(), first);
	assert.equal(lines.length, 1);
	assert.match(lines[0] ?? '', /^error .*keeping the previous ones.*--peer-cert-file and --peer-key-file: cannot use .*halfway.crt/);
	writeFileSync(files.key, readFileSync(own.key));
	assert.notEqual(material.current(), first);
});

test('tls: material: revocation lists are read as PEM, as DER, and several per file', async () => {
	const gone = await pki.issue('gone');
	await pki.revoke(gone);
	const { logger } = memoryLogger();
	const serials = (await TlsMaterial.open(settingsOf(own), logger)).current().revoked;
	assert.equal(serials.size, 1);
	const der = `${pki.crl}.der`;
	const { code } = await run('openssl', ['crl', '-in', pki.crl, '-outform', 'DER', '-out', der]);
	assert.equal(code, 0);
	assert.deepEqual((await TlsMaterial.open(settingsOf(own, { crlFile: der }), logger)).current().revoked, serials);
	const other = await TestPki.make('other');
	await other.revoke(await other.issue('a'), await other.issue('b'));
	writeFileSync(`${der}.two`, Buffer.concat([readFileSync(pki.crl), readFileSync(other.crl)]));
	assert.equal((await TlsMaterial.open(settingsOf(own, { crlFile: `${der}.two` }), logger)).current().revoked.size, 3);
	await pki.revoke();
});

test('tls: material: at startup, an unusable file is a fatal error that names the option and the file', async () => {
	const { logger } = memoryLogger();
	const other = await pki.issue('other');
	const cases: readonly (readonly [Partial<TlsSettings>, RegExp])[] = [
		[{ certFile: '/nowhere.crt' }, /--peer-cert-file: cannot use \/nowhere.crt: ENOENT/],
		[{ certFile: own.key }, /--peer-cert-file: .*own.key contains no PEM certificate/],
		[{ keyFile: own.cert }, /--peer-key-file: .*own.crt contains no PEM private key, only CERTIFICATE/],
		[{ trustedCaFile: own.key }, /--peer-trusted-ca-file: .*own.key contains no PEM certificate/],
		[{ crlFile: own.cert }, /--peer-crl-file: cannot use .*own.crt/],
		[{ prefix: '', crlFile: '/nowhere' }, /--client-crl-file: cannot use \/nowhere/],
		[{ dialCertFile: own.cert, dialKeyFile: other.key }, /--peer-client-cert-file and --peer-client-key-file/],
	];
	for (const [more, line] of cases) {
		await assert.rejects(TlsMaterial.open(settingsOf(own, more), logger), (error) => {
			assert.ok(error instanceof FatalError && error.reason === 'bad_config');
			assert.match(error.message, line);
			return true;
		});
	}
});

test('tls: expiry: a warning is logged in the last 30 days of a certificate, and after it has expired', async () => {
	const { logger, lines } = memoryLogger();
	const material = await TlsMaterial.open(settingsOf(await pki.issue('aging', { toDays: 100 })), logger);
	for (const days of [0, 69, 71, 101]) {
		warnOfExpiry(material, Date.now() + days * DAY_MS, logger);
	}
	assert.deepEqual(
		lines.map((line) => line.replace(/ \{.*"days":(-?\d+)\}$/, ' $1')),
		['warn a certificate will expire soon 28', 'warn a certificate has expired -2'],
	);
});

test('tls: refusals: above 20 per second, they are counted but not logged', () => {
	const { logger, lines } = memoryLogger();
	let now = 0;
	const log = new RefusalLog(logger, 'peer', () => now);
	for (let i = 0; i < 30; i++) {
		log.log({ remote: `10.0.0.1:${i}`, serverName: '', reason: 'why' });
	}
	now = 1_000;
	log.log({ remote: '10.0.0.2:1', serverName: 'n', reason: 'why' });
	assert.equal(lines.length, 21);
	const fields = { 'remote-addr': '10.0.0.2:1', 'server-name': 'n', error: 'why', 'not-logged-before': 10 };
	assert.equal(lines.at(-1), `warn rejected connection on peer endpoint ${JSON.stringify(fields)}`);
});

/** Dials a server that presents this certificate. Returns the response body or the error. */
async function dial(files: CertificateFiles, more: Partial<TlsSettings> = {}): Promise<string> {
	const server = createServer({ cert: readFileSync(files.cert), key: readFileSync(files.key) }, (_request, response) => response.end('hello'));
	servers.push(server);
	server.listen(0, '127.0.0.1');
	await once(server, 'listening');
	const tls = await TlsMaterial.open(settingsOf(own, more), memoryLogger().logger);
	const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
	const result = await fetchText({ url, path: '/', headers: {}, expected: {}, tls, timeoutMilliseconds: 5_000 });
	return result.ok ? result.body : result.reason;
}

test('tls: dialing: a member trusts only a server whose certificate passes its rules', async () => {
	const issue = (name: string, wanted: TestCertificate = {}): Promise<CertificateFiles> => pki.issue(name, wanted);
	const good = await issue('callee');
	assert.equal(await dial(good), 'hello');
	assert.equal(await dial(good, { allowedNames: ['callee'] }), 'hello');
	assert.match(await dial(good, { allowedNames: ['somebody'] }), /common name .*callee.* is not allowed/);
	assert.match(await dial(good, { allowedHosts: ['m1.test'] }), /none of the allowed host names/);
	assert.match(await dial(await issue('elsewhere', { hosts: ['10.9.8.7'] })), /does not match certificate's altnames|10\.9\.8\.7/);
	assert.match(await dial(await issue('nameless', { hosts: [], commonName: '127.0.0.1' })), /no subject alternative name/);
	assert.match(await dial(await issue('old', { fromDays: -9, toDays: -1 })), /expired/);
	assert.match(await dial(await (await TestPki.make('strangers')).issue('stranger')), /unable to verify|unable to get|self.signed/);
	await pki.revoke(good);
	assert.match(await dial(good), /is revoked/);
	await pki.revoke();
});

test('tls: dialing: self-signed certificates are accepted without verification', async () => {
	const foreign = await (await TestPki.make('strangers')).issue('stranger');
	assert.equal(await dial(foreign, { isSelfSigned: true, trustedCaFile: '', crlFile: '' }), 'hello');
});

test("tls: dialing: a wildcard above a single label matches a StatefulSet's short names", async () => {
	const { checkServerIdentity } = dialOptions(await TlsMaterial.open(settingsOf(own), memoryLogger().logger));
	const certificate = new X509Certificate(readFileSync((await pki.issue('short', { hosts: ['*.etcd'] })).cert)).toLegacyObject();
	assert.equal(checkServerIdentity?.('m1.etcd', certificate), undefined);
	assert.ok(checkServerIdentity?.('m1.other', certificate) instanceof Error);
});

test('tls: material: a truncated CRL after a complete one is logged', async () => {
	const { logger, lines } = memoryLogger();
	const [crlFile, list] = [`${pki.crl}.truncated`, readFileSync(pki.crl, 'utf8')];
	writeFileSync(crlFile, list + list.slice(0, 100));
	// At startup, a silent check opens the file first.
	await TlsMaterial.open(settingsOf(own, { crlFile }), memoryLogger().logger);
	await TlsMaterial.open(settingsOf(own, { crlFile }), logger);
	assert.match(lines.join(), /^error ignoring a truncated revocation list.*--peer-crl-file/);
});

test('tls: material: a CRL file that several ports use is parsed once, also after a change', async () => {
	const { logger } = memoryLogger();
	const [client, peer] = [await TlsMaterial.open(settingsOf(own, { prefix: '' }), logger), await TlsMaterial.open(settingsOf(own), logger)];
	const previous = client.current().revoked;
	assert.equal(peer.current().revoked, previous);
	await pki.revoke(await pki.issue('later'));
	assert.notDeepEqual(client.current().revoked, previous);
	assert.equal(peer.current().revoked, client.current().revoked);
});
