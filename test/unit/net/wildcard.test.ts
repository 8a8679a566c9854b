/** 0.0.0.0 as a listen address. `npm run prove -- listeners` covers every listener, and machines without IPv6. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { type TestContext, test } from 'node:test';
import { bindUrls, claimPorts } from '../../../src/net/bind-url.ts';
import { freePort } from '../../support/network/free-ports.ts';

const OPTION = '--listen-client-urls';

async function listen(t: TestContext, hosts: readonly string[]): Promise<number> {
	const port = await freePort();
	const urls = hosts.map((host) => `http://${host}:${port}`);
	const servers = await bindUrls({ option: OPTION, urls, reusePort: false }, () => createServer((socket) => socket.end(socket.remoteAddress ?? '')));
	t.after(() => servers.map((server) => server.close()));
	return port;
}

for (const hosts of [['0.0.0.0'], ['0.0.0.0', '[::]'], ['[0::0]', '0.0.0.0'], ['0.0.0.0', '[::1]']]) {
	test(`bind: ${hosts.join(' and ')} on one port: both families are served, and IPv4 clients keep their plain addresses`, async (t) => {
		const port = await listen(t, hosts);
		for (const host of ['127.0.0.1', '::1']) {
			assert.equal(String(await once(connect({ host, port }), 'data')), host);
		}
	});
}

test('bind: a port of 0.0.0.0 that is in use only for IPv6 is reported', async (t) => {
	const port = await listen(t, ['[::1]']);
	await assert.rejects(claimPorts(false, [{ option: OPTION, urls: [`http://0.0.0.0:${port}`] }]), { message: /EADDRINUSE at :: port/ });
});
