/** On a slow link, the response to a ping waits behind the data. This server acknowledges no ping, and the test controls the clock. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { test } from 'node:test';
import { Connection } from '../../../../src/clients/library/connection.ts';

const SETTINGS = Buffer.from('000000040000000000', 'hex');
/** Status 200 for stream 1. */
const HEADERS = Buffer.from('00000101040000000188', 'hex');
/** A DATA frame for stream 1, with a gRPC message of one byte. */
const MESSAGE = Buffer.from('000006000000000001000000000107', 'hex');
const PING_HEAD = /000008060000000000/g;

test('client: a pending ping is not repeated, and times out only once a slow response stops arriving', async (t) => {
	t.mock.timers.enable({ apis: ['setTimeout', 'setInterval'] });
	const server = createServer().listen(0, '127.0.0.1');
	await once(server, 'listening');
	const connection = new Connection(`http://127.0.0.1:${server.address().port}`, {}, 5_000);
	const [socket] = await once(server, 'connection');
	t.after(() => {
		socket.destroy();
		server.close();
	});
	socket.on('error', () => {}).write(SETTINGS);
	await connection.ready({});
	const call = connection.stream('/a/b', {});
	call.write(Buffer.from('request'));
	await new Promise((resolve) => socket.on('data', (chunk) => chunk.includes('request') && resolve()));
	let sent = '';
	socket.on('data', (chunk) => {
		sent += chunk.toString('hex');
	});
	socket.write(HEADERS);
	const messages = call.messages[Symbol.asyncIterator]();
	// This ends when a ping is due.
	for (let second = 0; second < 90; second++) {
		socket.write(MESSAGE);
		await messages.next();
		t.mock.timers.tick(1_000);
	}
	assert.equal(connection.ended, false);
	t.mock.timers.tick(2_000);
	assert.equal(connection.ended, true);
	await new Promise((resolve) => socket.once('close', resolve));
	assert.equal(sent.match(PING_HEAD)?.length, 1);
});
