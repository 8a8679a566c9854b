/** A large burst of HTTP/1.1 input: once its connection is destroyed, the remainder is not parsed. */

import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { afterEach, test } from 'node:test';
import { HTTP1_PIPELINED_MAX } from '../../../../../src/base/limits.ts';
import type { UpgradeHandler } from '../../../../../src/server/gateway/websocket-bridge.ts';
import { ClientHttp1 } from '../../../../../src/server/transport/http1/http1-server.ts';
import { unlimitedPools } from '../../../../support/fakes/idle-ports.ts';
import { HTTP1_DEFAULTS } from '../../../../support/fakes/server-ports.ts';
import { closed, openSocket } from '../client-raw.ts';

const HOUR = 3_600_000;
const GET = 'GET /version HTTP/1.1\r\nHost: a\r\n\r\n';
const closers: (() => Promise<void> | void)[] = [];

afterEach(async () => {
	for (const close of closers.splice(0)) {
		await close();
	}
});

async function serve(options: Partial<ConstructorParameters<typeof ClientHttp1>[0]>, handle: ConstructorParameters<typeof ClientHttp1>[1]) {
	const http1 = new ClientHttp1(
		{ ...HTTP1_DEFAULTS, headersMilliseconds: HOUR, requestMilliseconds: HOUR, pools: unlimitedPools(), ...options },
		handle,
	);
	const server = createServer({ allowHalfOpen: true }, (socket) => http1.accept(socket));
	server.listen(0, '127.0.0.1');
	await once(server, 'listening');
	closers.push(
		() => void server.close(),
		() => http1.close(),
	);
	return (server.address() as AddressInfo).port;
}

test('http1: parser: of a thousand pipelined requests, few are parsed before the connection is closed, also on a reused connection', async () => {
	let parsed = 0;
	const count = (): void => void parsed++;
	subscribe('http.server.request.start', count);
	closers.push(() => void unsubscribe('http.server.request.start', count));
	let handled = 0;
	const port = await serve({}, (_request, response) => {
		handled++;
		if (handled === 1) {
			response.end('first');
		}
	});
	const socket = openSocket(port);
	socket.write(GET);
	await once(socket, 'data');
	socket.write(GET.repeat(1_000));
	await closed(socket);
	assert.equal(handled, 2);
	assert.ok(parsed > HTTP1_PIPELINED_MAX && parsed < 4 * HTTP1_PIPELINED_MAX, `${parsed} requests were parsed`);
});

test('http1: parser: a 1 MiB body arrives intact', async () => {
	const port = await serve({}, async (request, response) => {
		const parts: Buffer[] = [];
		for await (const part of request) {
			parts.push(part as Buffer);
		}
		response.end(Buffer.concat(parts));
	});
	const body = Buffer.from(Array.from({ length: 2 ** 20 }, (_, i) => i % 251));
	const echoed = await fetch(`http://127.0.0.1:${port}/`, { method: 'POST', body });
	assert.deepEqual(Buffer.from(await echoed.arrayBuffer()), body);
});

test('http1: parser: the bytes after an upgrade request are passed intact to the upgrade handler', async () => {
	const sent = 'x'.repeat(10_000);
	const taken = new Promise<Buffer>((resolve) => {
		const takeUpgrade: UpgradeHandler = (_request, response, head) => {
			resolve(head);
			response.socket?.destroy();
		};
		void serve({ handleUpgrade: takeUpgrade }, () => {}).then((port) => {
			const upgrade = 'GET / HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n';
			openSocket(port).write(upgrade + sent);
		});
	});
	assert.equal((await taken).toString('latin1'), sent);
});
