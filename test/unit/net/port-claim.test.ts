// Needs: linux
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import dns from 'node:dns';
import { once } from 'node:events';
import { connect, type NetConnectOpts, type Socket } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { claimPorts } from '../../../src/net/bind-url.ts';
import { makeTempDirectory } from '../../support/cleanup.ts';
import { freePort } from '../../support/network/free-ports.ts';

const SOCKETS = 30;

/** Returns the number of connections that a client got while the URL was claimed. */
async function connectDuringClaim(t: TestContext, url: string, target: NetConnectOpts): Promise<number> {
	// Stale sockets slow down the claim, because each is probed for a listener first.
	const directory = makeTempDirectory('claim');
	const paths = Array.from({ length: SOCKETS }, (_, i) => join(directory, `${i}.sock`));
	createStaleSockets(paths);
	const client = keepConnecting(target);
	t.after(() => client.end());
	await claimPorts(false, [
		{ option: '--listen-client-urls', urls: [url] },
		{ option: '--listen-peer-urls', urls: paths.map((path) => `unix://${path}`) },
	]);
	return client.connected;
}

test('port claim: a client that connects to a held Unix socket and stays connected does not block startup', async (t) => {
	const path = join(makeTempDirectory('claim'), 'client.sock');
	assert.equal(await connectDuringClaim(t, `unix://${path}`, { path }), 1);
});

test('port claim: a held TCP port accepts no connection', async (t) => {
	const port = await freePort();
	assert.equal(await connectDuringClaim(t, `http://127.0.0.1:${port}`, { host: '127.0.0.1', port }), 0);
});

test('port claim: two options must not name the same port', async () => {
	const port = await freePort();
	for (const host of ['127.0.0.1', 'localhost', '0.0.0.0']) {
		const claims = [
			{ option: '--first', urls: [`http://127.0.0.1:${port}`] },
			{ option: '--second', urls: [`http://${host}:${port}`] },
		];
		await assert.rejects(claimPorts(false, claims), { message: /^--second: .*EADDRINUSE/ });
	}
});

test('port claim: two addresses may use the same port, also if dns.lookup is wrapped', async (t) => {
	const { lookup } = dns;
	dns.lookup = (...args) => lookup(...args);
	t.after(() => {
		dns.lookup = lookup;
	});
	const port = await freePort();
	await assert.doesNotReject(claimPorts(false, [{ option: '--first', urls: [`http://127.0.0.1:${port}`, `http://127.0.0.2:${port}`] }]));
});

/** Creates socket files without a listener. */
function createStaleSockets(paths: readonly string[]): void {
	const script = `
		let waiting = ${paths.length};
		for (const path of ${JSON.stringify(paths)}) {
			require('node:net').createServer().listen(path, () => --waiting === 0 && process.kill(process.pid, 'SIGKILL'));
		}`;
	assert.equal(spawnSync(process.execPath, ['-e', script]).signal, 'SIGKILL');
}

/** Retries until a connection succeeds, and then keeps it open. */
function keepConnecting(target: NetConnectOpts): { readonly connected: number; end(): void } {
	let connected = 0;
	let isOver = false;
	let socket: Socket | null = null;
	const retry = async (): Promise<void> => {
		while (!isOver && connected === 0) {
			socket = connect(target);
			socket.on('error', () => undefined);
			await Promise.race([once(socket, 'connect'), once(socket, 'close')]).catch(() => undefined);
			connected += socket.connecting || socket.destroyed ? 0 : 1;
		}
	};
	void retry();
	return {
		get connected() {
			return connected;
		},
		end() {
			isOver = true;
			socket?.destroy();
		},
	};
}
