/** Tests HTTPS_PROXY with mocks of a proxy, S3 and STS. Loopback is never proxied, so the mocks get a name that resolves only in this process. */
import assert from 'node:assert/strict';
import dns from 'node:dns';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { mock, type TestContext, test } from 'node:test';
import { createTarget } from '../../../../src/services/backups/targets/open.ts';
import { startBucketMock } from '../../../support/backups/bucket-mock.ts';
import { SECRET_MARK, startCredentialsMock } from '../../../support/backups/credentials-mock.ts';
import { TestPki } from '../../../support/network/test-pki.ts';

const HOST = 'mock.test';
const pki = await TestPki.make();
const certificate = await pki.issue('mock', { hosts: [HOST] });
process.env['SSL_CERT_FILE'] = pki.ca;
const { lookup } = dns;
mock.method(dns, 'lookup', (_, ...rest) => lookup('127.0.0.1', ...rest));

const named = (url = ''): string => url.replace('127.0.0.1', HOST);

/** `tunnels` has the destinations of the CONNECT requests. The proxy requires a password. */
async function startProxyMock(t: TestContext) {
	const tunnels = new Set<string>();
	const server = createServer().on('connect', ({ url, headers }, client) => {
		assert.equal(headers['proxy-authorization'], `Basic ${btoa('user:p@ss')}`);
		tunnels.add(`https://${url}`);
		const upstream = connect(Number(url?.split(':')[1]), '127.0.0.1');
		client.write('HTTP/1.1 200 OK\r\n\r\n');
		client.pipe(upstream).pipe(client);
		for (const socket of [client, upstream]) {
			socket.on('error', () => {});
			t.after(() => socket.destroy());
		}
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	t.after(() => server.close());
	return { tunnels, url: `http://user:p%40ss@127.0.0.1:${(server.address() as AddressInfo).port}` };
}

/** Writes an object and reads it back. Returns the destinations that were reached through the proxy. */
async function roundTrip(t: TestContext, s3Auth: string, variables: Readonly<Record<string, string>> = {}) {
	const proxy = await startProxyMock(t);
	const service = await startCredentialsMock(undefined, certificate);
	const s3Endpoint = named((await startBucketMock(service.authenticate, certificate)).endpoint);
	const ofService = Object.fromEntries(Object.entries(service.environment).map(([name, value]) => [name, named(value)]));
	const settings = { target: 's3://bucket', keyFile: '', s3Endpoint, s3Region: 'us-east-1', s3UrlStyle: 'path', s3Auth, s3CredentialsFile: '' };
	const { target } = createTarget(settings, { ...ofService, HTTPS_PROXY: proxy.url, ...variables });
	const content = Buffer.alloc(2 ** 20, 'backup');
	await target.put('object', [content]);
	assert.ok(content.equals(await buffer(await target.get('object'))));
	return [...proxy.tunnels].map((url) => (url === s3Endpoint ? 'bucket' : 'credentials'));
}

test('backups: proxy: requests to STS and to the bucket use HTTPS_PROXY', async (t) => {
	assert.deepEqual(await roundTrip(t, 'web-identity'), ['credentials', 'bucket']);
});

test('backups: proxy: the Pod Identity agent is reached directly', async (t) => {
	assert.deepEqual(await roundTrip(t, 'pod-identity'), ['bucket']);
});

test('backups: proxy: a host in NO_PROXY is reached directly', async (t) => {
	assert.deepEqual(await roundTrip(t, 'web-identity', { NO_PROXY: HOST }), []);
});

test('backups: proxy: an invalid HTTPS_PROXY is reported without its value', async (t) => {
	const message = `HTTPS_PROXY must be an http:// or https:// URL, unless NO_PROXY lists ${HOST}`;
	await assert.rejects(roundTrip(t, 'pod-identity', { HTTPS_PROXY: `ftp://user:${SECRET_MARK}@127.0.0.1` }), { kind: 'settings', message });
});
