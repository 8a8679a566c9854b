/** Tests what can happen between the parts of one WebSocket frame or HTTP chunk. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { WebSocketServer } from 'ws';
import { LinesSink } from '../../../../src/server/gateway/sinks.ts';
import { WebSocketFrames } from '../../../../src/server/gateway/websocket-frames.ts';
import { RawStream, WEBSOCKET } from '../../../support/clients/raw-stream.ts';
import { eventually } from '../../../support/eventually.ts';

async function openWebSocket(t: TestContext) {
	const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
	t.after(() => server.close());
	await once(server, 'listening');
	const accepted = once(server, 'connection');
	const client = await RawStream.webSocket(`http://127.0.0.1:${server.address().port}/`, { body: '' });
	const [webSocket, { socket }] = await accepted;
	t.after(() => webSocket.terminate());
	return { client, socket, frames: new WebSocketFrames(webSocket, socket) };
}

test('gateway: partial frames: the responses to pings and to a close frame wait for the end of the frame', async (t) => {
	const { client, socket, frames } = await openWebSocket(t);
	frames.begin(4);
	frames.write('ab', false);
	client.send(WEBSOCKET.ping, 'first');
	client.send(WEBSOCKET.ping, 'latest');
	client.send(WEBSOCKET.close);
	await eventually(() => socket.bytesRead === client.socket.bytesWritten, { what: 'the server to read the control frames' });
	frames.write('cd', true);
	const units = await client.readUntil(({ type }) => type === WEBSOCKET.close);
	assert.deepEqual(
		units.map(({ type, text }) => [type, text]),
		[
			[WEBSOCKET.text, 'abcd'],
			[WEBSOCKET.pong, 'latest'],
			[WEBSOCKET.close, ''],
		],
	);
});

test('gateway: partial frames: the length is encoded correctly at the limits of its three forms', async (t) => {
	const { client, frames } = await openWebSocket(t);
	const sizes = [125, 126, 65_535, 65_536];
	for (const size of sizes) {
		frames.begin(size);
		frames.write('x'.repeat(size), true);
	}
	const units = await client.readUntil(({ text }) => text.length === sizes.at(-1));
	assert.deepEqual(
		units.map(({ text }) => text.length),
		sizes,
	);
});

test('gateway: partial frames: a response to HTTP/1.0 has no chunk headers', async (t) => {
	const server = createServer((_request, response) => {
		const sink = new LinesSink(response);
		sink.announce(4);
		sink.part('ab', false);
		sink.part('cd', true);
		sink.end({ status: 0, message: '' });
	});
	t.after(() => server.close());
	await once(server.listen(0, '127.0.0.1'), 'listening');
	const socket = connect(server.address().port, '127.0.0.1');
	socket.write('GET / HTTP/1.0\r\n\r\n');
	assert.match(await readText(socket), /\r\n\r\nabcd\n$/);
});
