/** Tests quorate/client against a member that requires authentication and client certificates. */
// Tier: extended
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { Client, RpcError } from '../../../src/clients/library/node.ts';
import { Client as WebClient } from '../../../src/clients/library/web.ts';
import { AuthClient } from '../../support/clients/auth-client.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { TestPki } from '../../support/network/test-pki.ts';

const user = { name: 'root', password: 'root' };

let member: Member;
let pki: TestPki;
/** The member's plaintext and TLS addresses. */
let plaintext: string;
let secured: string;

before(async () => {
	pki = await TestPki.make();
	const files = await pki.issue('m1');
	[plaintext = '', secured = ''] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`);
	const urls = `http://${plaintext},https://${secured}`;
	const listening = { 'listen-client-urls': urls, 'advertise-client-urls': urls };
	const certificates = { 'cert-file': files.cert, 'key-file': files.key, 'client-cert-auth': 'true', 'trusted-ca-file': pki.ca };
	member = await startMember({ flags: { 'bcrypt-cost': '4', ...listening, ...certificates } });
});

after(async () => {
	member.client.close();
	await member.kill();
});

test('client: users: tokens are obtained and renewed transparently, also when auth is enabled later or the member restarts', async () => {
	const clients = [Client, WebClient].map((Kind) => new Kind({ endpoints: [plaintext], user }));
	const watches = await Promise.all(clients.map((client) => client.watch('key')));
	const iterators = watches.map((watch) => watch[Symbol.asyncIterator]());
	const putByEach = async () => {
		for (const client of clients) {
			await client.put('key', 'x');
		}
		for (const changes of iterators) {
			assert.deepEqual([(await changes.next()).done, (await changes.next()).done], [false, false]);
		}
	};
	await putByEach();
	const admin = new AuthClient(`http://${plaintext}`);
	await admin.enable('root');
	admin.close();
	await putByEach();
	// A restart invalidates all earlier tokens.
	await member.restart();
	await putByEach();
	for (const client of clients) {
		client.close();
	}
});

test('client: users: a wrong password fails immediately, with the outcome refused', async () => {
	for (const Kind of [Client, WebClient]) {
		const client = new Kind({ endpoints: [plaintext], user: { name: 'root', password: 'wrong' } });
		const refused = (error: unknown) => error instanceof RpcError && error.outcome === 'refused' && /invalid user ID or password/.test(error.message);
		await assert.rejects(client.put('key', 'y'), refused);
		await assert.rejects(client.watch('key'), refused);
		client.close();
	}
});

test('client: TLS: a client with a certificate is served, and one without gets an explanatory error', async () => {
	const files = await pki.issue('app');
	const ca = readFileSync(pki.ca);
	const tls = { ca, cert: readFileSync(files.cert), key: readFileSync(files.key, 'utf8') };
	const client = new Client({ endpoints: [secured], tls, user });
	const withoutCert = new Client({ endpoints: [secured], tls: { ca }, timeoutMs: 5_000 });
	try {
		await client.put('key', 'x');
		assert.equal((await client.get('key'))?.text, 'x');
		await assert.rejects(withoutCert.get('key'), /it may require a client certificate/);
	} finally {
		client.close();
		withoutCert.close();
	}
});
