/** Node leaks memory whenever it returns a chain, so these tests count the calls. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { createServer } from 'node:tls';
import { dialTls } from '../../../../src/net/trust/dial.ts';
import { TestPki } from '../../../support/network/test-pki.ts';

async function startServer(t) {
	const [own, other] = [await TestPki.make(), await TestPki.make('other CA')];
	const issue = async (name) => {
		const { cert, key } = await own.issue(name);
		return { cert: `${readFileSync(cert)}\n${readFileSync(own.ca)}`, key: readFileSync(key), leaf: readFileSync(cert) };
	};
	const first = await issue('first');
	const server = createServer(first, (socket) => socket.on('error', () => {}).resume());
	await once(server.listen(0, '127.0.0.1'), 'listening');
	t.after(() => server.close());
	const dial = async (ca = readFileSync(other.ca)) => {
		const socket = dialTls({ host: '127.0.0.1', port: server.address().port, ca });
		const { mock } = t.mock.method(socket, 'getPeerX509Certificate');
		const outcome = await once(socket, 'secureConnect').then(
			() => 'accepted',
			({ message }) => message,
		);
		socket.destroy();
		return { outcome, reads: mock.callCount() };
	};
	return { server, first, issue, dial };
}

test('trust: recent refusals: a redial gets the same refusal without reading the chain', async (t) => {
	const { dial } = await startServer(t);
	const { outcome } = await dial();
	assert.match(outcome, /no chain of valid signatures/);
	assert.deepEqual(await dial(), { outcome, reads: 0 });
});

test("trust: recent refusals: the server's new certificate is verified at once", async (t) => {
	const { server, issue, dial } = await startServer(t);
	await dial();
	server.setSecureContext(await issue('second'));
	assert.equal((await dial()).reads, 1);
});

test('trust: recent refusals: a new trust anchor applies at once', async (t) => {
	const { first, dial } = await startServer(t);
	await dial();
	assert.equal((await dial(first.leaf)).outcome, 'accepted');
});
