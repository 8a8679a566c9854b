/** Tests which connections each TLS listener accepts and rejects. Every rejection must be logged with the client's address and the reason. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { after, before, test } from 'node:test';
import type { ConnectionOptions } from 'node:tls';
import { type CallResult, callPlaintext, callTls } from '../../support/clients/tls-caller.ts';
import { eventually } from '../../support/eventually.ts';
import { endMembers, type SecureMember, startSecureMembers } from '../../support/members/secure-members.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { type CertificateFiles, LOCAL_HOSTS, TestPki } from '../../support/network/test-pki.ts';

const CLIENT_NAME = 'client.test';
const GOOD_HOSTS = [...LOCAL_HOSTS, CLIENT_NAME];
const LISTENERS = ['client', 'client-http', 'metrics', 'peer'] as const;
type Listener = (typeof LISTENERS)[number];

let pki: TestPki;
let otherPki: TestPki;
let good: CertificateFiles;
let secure: SecureMember;
let ports: Readonly<Record<Listener, number>>;

before(async () => {
	pki = await TestPki.make();
	otherPki = await TestPki.make('another CA');
	good = await pki.issue('good', { commonName: 'm1', hosts: GOOD_HOSTS });
	await pki.revoke();
	const [http = 0, metrics = 0] = await freePorts(2);
	const [member] = await startSecureMembers(pki, ['m1'], ({ clientUrl }) => ({
		'advertise-client-urls': clientUrl,
		'listen-client-http-urls': `https://127.0.0.1:${http}`,
		'listen-metrics-urls': `https://127.0.0.1:${metrics}`,
		'client-crl-file': pki.crl,
		'client-cert-allowed-hostname': CLIENT_NAME,
		'peer-crl-file': pki.crl,
		'peer-cert-allowed-cn': 'm1,m2',
	}));
	secure = member as SecureMember;
	const { clientUrl, peerUrl } = secure.addresses;
	ports = { client: Number(new URL(clientUrl).port), 'client-http': http, metrics, peer: Number(new URL(peerUrl).port) };
});

after(() => endMembers(secure === undefined ? [] : [secure]));

function withCertificate(files: CertificateFiles, more: ConnectionOptions = {}): ConnectionOptions {
	return { ...pki.clientTls(files), ...more };
}

/** Asserts that every listener rejects the call without a response, and logs the reason. */
async function assertRejectedEverywhere(call: (port: number) => Promise<CallResult>, reason: (listener: Listener) => RegExp): Promise<void> {
	for (const listener of LISTENERS) {
		// Ignore earlier lines, because the client's port may have been used by a previous connection.
		const earlier = new Set(secure.member.lines);
		const { response, local } = await call(ports[listener]);
		assert.equal(response, '', `${listener} sent a response`);
		const isRejectionLine = (line: string): boolean => line.includes(`"remote-addr":"${local}"`) && !earlier.has(line);
		await eventually(() => secure.member.lines.some(isRejectionLine), { what: `${listener} to log why it rejected ${local}`, everyMs: 5 });
		const line = secure.member.lines.find(isRejectionLine) ?? '';
		assert.match(line, reason(listener), `${listener}: ${line}`);
		assert.match(line, new RegExp(`"msg":"rejected connection on ${listener === 'peer' ? 'peer' : 'client'} endpoint"`));
	}
}

test('cluster: tls: every listener accepts a valid certificate', async () => {
	for (const listener of ['client-http', 'metrics', 'peer'] as const) {
		const { response } = await callTls(ports[listener], withCertificate(good));
		assert.match(response, listener === 'metrics' ? /^HTTP\/1.1 404/ : /^HTTP\/1.1 200/, listener);
	}
	// The client port serves only gRPC here, because HTTP has its own listener. Check only the handshake.
	const { alpn } = await handshake(ports.client, withCertificate(good, { ALPNProtocols: ['h2'] }));
	assert.equal(alpn, 'h2');
});

test('cluster: tls: a client without a certificate is rejected', () =>
	assertRejectedEverywhere(
		(port) => callTls(port, pki.clientTls()),
		() => /the client certificate is missing/,
	));

test('cluster: tls: a certificate from another CA is rejected', async () => {
	const files = await otherPki.issue('m1', { hosts: GOOD_HOSTS });
	await assertRejectedEverywhere(
		(port) => callTls(port, { ...otherPki.clientTls(files), ca: pki.clientTls().ca }),
		() => /the client certificate was rejected: UNABLE_TO/,
	);
});

test('cluster: tls: an expired certificate is rejected', async () => {
	const files = await pki.issue('expired', { commonName: 'm1', hosts: GOOD_HOSTS, fromDays: -10, toDays: -1 });
	await assertRejectedEverywhere(
		(port) => callTls(port, withCertificate(files)),
		() => /CERT_HAS_EXPIRED/,
	);
});

test('cluster: tls: a certificate without subject alternative names is rejected where one is required', async () => {
	const files = await pki.issue('nameless', { commonName: 'm1', hosts: [] });
	await assertRejectedEverywhere(
		(port) => callTls(port, withCertificate(files)),
		(listener) => (listener === 'peer' ? /has no subject alternative name/ : /matches none of the allowed host names/),
	);
});

test('cluster: tls: a certificate with the wrong name is rejected: the common name for peers, the host name for clients', async () => {
	const files = await pki.issue('other', { hosts: LOCAL_HOSTS });
	await assertRejectedEverywhere(
		(port) => callTls(port, withCertificate(files)),
		(listener) => (listener === 'peer' ? /common name .*other.* is not allowed/ : /matches none of the allowed host names/),
	);
});

test('cluster: tls: the peer port rejects a member certificate for another address', async () => {
	const files = await pki.issue('elsewhere', { commonName: 'm2', hosts: ['10.9.8.7'] });
	const { response, local } = await callTls(ports.peer, withCertificate(files));
	assert.equal(response, '');
	await secure.member.waitForLog(`"remote-addr":"${local}","server-name":"localhost","error":"the certificate is valid for 10.9.8.7, not 127.0.0.1"`);
});

test('cluster: tls: TLS 1.1 is rejected', () =>
	assertRejectedEverywhere(
		(port) => callTls(port, withCertificate(good, { minVersion: 'TLSv1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT@SECLEVEL=0' })),
		() => /the TLS version is too old/,
	));

test('cluster: tls: plaintext is rejected, both HTTP and other protocols', async () => {
	await assertRejectedEverywhere(
		(port) => callPlaintext(port),
		() => /the client sent plaintext HTTP to a TLS port/,
	);
	await assertRejectedEverywhere(
		(port) => callPlaintext(port, 'SSH-2.0-OpenSSH_9.2\r\n'),
		() => /the client did not send a TLS handshake/,
	);
});

test('cluster: tls: a revoked certificate is rejected on its next connection, also with session resumption', async () => {
	const files = await pki.issue('leaver', { commonName: 'm2', hosts: GOOD_HOSTS });
	for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
		await pki.revoke();
		const sessions = new Map<number, Buffer>();
		for (const port of [ports['client-http'], ports.peer]) {
			const { response, session } = await callTls(port, withCertificate(files, { maxVersion }));
			assert.match(response, /^HTTP\/1.1 200/);
			if (session !== null) {
				sessions.set(port, session);
			}
		}
		await pki.revoke(files);
		await assertRejectedEverywhere(
			async (port) => {
				const session = sessions.get(port);
				const called = await callTls(port, withCertificate(files, { maxVersion, ...(session === undefined ? {} : { session }) }));
				assert.equal(called.isResumed, false);
				return called;
			},
			() => /serial number [0-9A-F]+ is revoked/,
		);
	}
});

test('cluster: tls: a connection that never finishes its handshake is closed and logged', async () => {
	const locals = await Promise.all(
		LISTENERS.map(async (listener) => {
			const socket = connect({ host: '127.0.0.1', port: ports[listener] });
			await once(socket, 'connect');
			const local = `127.0.0.1:${socket.localPort}`;
			socket.on('error', () => {});
			socket.resume();
			await once(socket, 'close');
			return local;
		}),
	);
	for (const local of locals) {
		await secure.member.waitForLog(`"remote-addr":"${local}","server-name":"","error":"the TLS handshake timed out after 10 s"`);
	}
});

async function handshake(port: number, options: ConnectionOptions): Promise<{ readonly alpn: string | false | null }> {
	const { connect: connectTls } = await import('node:tls');
	const socket = connectTls({ host: '127.0.0.1', port, servername: 'localhost', ...options });
	await once(socket, 'secureConnect');
	const alpn = socket.alpnProtocol;
	socket.destroy();
	return { alpn };
}
