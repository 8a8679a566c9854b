/** Repeated dials of a server whose chain OpenSSL rejects. Node leaks memory whenever it returns a chain, so these tests count those calls. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo, LookupFunction } from 'node:net';
import { type TestContext, test } from 'node:test';
import { type ConnectionOptions, createServer, type DetailedPeerCertificate, type SecureVersion } from 'node:tls';
import { dialTls } from '../../../../src/net/trust/dial.ts';
import { authority, leaf, pemOf, type Shape } from '../../../support/certificates/shapes.ts';

interface Dialed {
	/** What the server has sent after the handshake, or the error's message. */
	readonly outcome: string;
	readonly reads: number;
}

const GREETING = 'accepted';
const UNTRUSTED = /no chain of valid signatures/;
/** Only the second verifier accepts an intermediate CA as a trust anchor. */
const anchor = authority(authority(null));
const issuer = authority(anchor);
const own = leaf(issuer);
const sameIssuer = { subject: issuer.subject, keys: issuer.keys };

/** The server has already been dialed once. */
async function startServer(t: TestContext, chain: Shape['chain'], maxVersion: SecureVersion = 'TLSv1.3') {
	const identityOf = (sent: Shape['chain']) => ({ ...pemOf({ chain: sent, anchors: [] }), ca: [], maxVersion });
	const server = createServer(identityOf(chain), (socket) => socket.on('error', () => {}).end(GREETING));
	await once(server.listen(0, '127.0.0.1'), 'listening');
	t.after(() => server.close());
	const dial = async (options: ConnectionOptions = {}): Promise<Dialed> => {
		const socket = dialTls({ host: '127.0.0.1', port: (server.address() as AddressInfo).port, ca: anchor.pem, ...options });
		const { mock } = t.mock.method(socket, 'getPeerX509Certificate');
		const outcome = await once(socket, 'data').then(String, ({ message }) => message);
		socket.destroy();
		return { outcome, reads: mock.callCount() };
	};
	await dial();
	return { dial, present: (sent: Shape['chain']) => server.setSecureContext(identityOf(sent)) };
}

for (const version of ['TLSv1.2', 'TLSv1.3'] as const) {
	test(`trust: redials: with ${version}, a valid chain is accepted without requesting it from Node`, async (t) => {
		const { dial } = await startServer(t, [own, issuer], version);
		assert.deepEqual(await dial(), { outcome: GREETING, reads: 0 });
	});
}

test('trust: redials: an untrusted chain is refused without requesting it from Node', async (t) => {
	const { dial } = await startServer(t, [own, authority(null)]);
	const { outcome, reads } = await dial();
	assert.match(outcome, UNTRUSTED);
	assert.equal(reads, 0);
});

test("trust: redials: the chain is not requested from Node if the host's first address refuses the connection", async (t) => {
	const { dial } = await startServer(t, [own, issuer]);
	const addresses = [
		{ address: '::1', family: 6 },
		{ address: '127.0.0.1', family: 4 },
	];
	const lookup: LookupFunction = (_host, _options, done) => done(null, addresses);
	assert.deepEqual(await dial({ host: 'localhost', lookup }), { outcome: GREETING, reads: 0 });
});

test('trust: redials: a server that keeps its certificate and repairs its chain is accepted at once', async (t) => {
	const { dial, present } = await startServer(t, [own, authority(null)]);
	present([own, issuer]);
	assert.equal((await dial()).outcome, GREETING);
});

test('trust: redials: a server that keeps its certificate and drops its chain is refused at once', async (t) => {
	const { dial, present } = await startServer(t, [own, issuer]);
	present([own]);
	assert.match((await dial()).outcome, UNTRUSTED);
});

test('trust: redials: the check for revoked CAs gets the chain of this handshake', async (t) => {
	const { dial, present } = await startServer(t, [own, issuer]);
	const reissued = authority(anchor, sameIssuer);
	present([own, reissued]);
	const checkServerIdentity = (_host: string, certificate: object): Error =>
		new Error((certificate as DetailedPeerCertificate).issuerCertificate.serialNumber);
	assert.equal((await dial({ checkServerIdentity })).outcome, reissued.serial.subarray(2).toString('hex').toUpperCase());
});

test('trust: redials: the same certificates are not parsed again, because their memory would be freed late', async (t) => {
	const { dial } = await startServer(t, [own, issuer]);
	await dial();
	const { mock } = t.mock.method(X509Certificate.prototype, 'verify');
	await dial();
	const verified = new Set(mock.calls.map((call) => call.this));
	await dial();
	assert.deepEqual([verified.size, new Set(mock.calls.map((call) => call.this)).size], [2, 2]);
});

test('trust: redials: a new trust anchor applies at once', async (t) => {
	const stranger = authority(authority(null));
	const { dial } = await startServer(t, [leaf(stranger), stranger]);
	assert.equal((await dial({ ca: stranger.pem })).outcome, GREETING);
});

test("trust: redials: without the recorder's interfaces, the chain comes from Node", async (t) => {
	const { dial } = await startServer(t, [own, issuer]);
	t.mock.method(process, 'getBuiltinModule', () => undefined);
	assert.deepEqual(await dial(), { outcome: GREETING, reads: 1 });
});

test('trust: redials: a server name that is an IP address is what the certificate must name', async (t) => {
	const { dial } = await startServer(t, [own, issuer]);
	assert.equal((await dial({ host: 'localhost', servername: '127.0.0.1' })).outcome, GREETING);
	assert.match((await dial({ servername: '127.0.0.2' })).outcome, /127\.0\.0\.2 is not in the cert's list/);
});
