/** WebSocket upgrades on the gateway's paths, as browsers send them. The origin rules apply before the handshake. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, test } from 'node:test';
import { WebSocket } from 'ws';
import { FrontEndHarness } from '../grpc/front-end-harness.ts';

const OPEN = 101;
const FOREIGN = 'http://evil.example';
const LISTED = 'https://app.example.com';

let usual: FrontEndHarness;
let listed: FrontEndHarness;
let any: FrontEndHarness;

before(async () => {
	usual = await FrontEndHarness.open();
	listed = await FrontEndHarness.open([], { access: { hosts: ['db.example.com'], ownHosts: [], origins: [LISTED] } });
	any = await FrontEndHarness.open([], { access: { hosts: [], ownHosts: [], origins: ['*'] } });
});

after(async () => {
	await usual.close();
	await listed.close();
	await any.close();
});

/** Returns the HTTP status of the handshake. */
function handshake({ port }: FrontEndHarness, path: string, headers: Record<string, string>): Promise<number | undefined> {
	const socket = new WebSocket(`ws://127.0.0.1:${port}${path}`, { headers: { ...headers } });
	return new Promise((resolve) => {
		const finish = (status: number | undefined): void => {
			resolve(status);
			socket.terminate();
		};
		socket.on('error', () => finish(0));
		socket.on('unexpected-response', (_request, { statusCode }) => finish(statusCode));
		socket.on('open', () => finish(OPEN));
	});
}

for (const [client, headers] of [
	['a non-browser client', {}],
	['a same-origin page', { Origin: 'http://HOST', 'Sec-Fetch-Site': 'same-origin' }],
	['a same-origin page in a browser without Sec-Fetch-Site', { Origin: 'http://HOST' }],
] as const) {
	test(`client upgrades: ${client} gets its WebSocket`, async () => {
		const own = Object.entries(headers).map(([name, value]) => [name, value.replace('HOST', `127.0.0.1:${usual.port}`)]);
		assert.equal(await handshake(usual, '/v3/kv/range', Object.fromEntries(own)), OPEN);
	});
}

for (const [client, headers] of [
	['a cross-site page', { Origin: FOREIGN, 'Sec-Fetch-Site': 'cross-site', 'Sec-Fetch-Mode': 'websocket', 'Sec-Fetch-Dest': 'empty' }],
	['a cross-site page in a browser without Sec-Fetch-Site', { Origin: FOREIGN }],
	['a cross-site page that hides its origin', { 'Sec-Fetch-Site': 'cross-site' }],
	['a sandboxed page', { Origin: 'null' }],
	['a page from another port of this host', { Origin: 'http://127.0.0.1:1', 'Sec-Fetch-Site': 'same-site' }],
	['a page on a DNS-rebound host', { Host: 'evil.example', Origin: FOREIGN, 'Sec-Fetch-Site': 'same-origin' }],
] as const) {
	test(`client upgrades: ${client} is rejected before the handshake`, async () => {
		assert.equal(await handshake(usual, '/v3/kv/range', headers), 403);
	});
}

for (const path of ['/v3/kv/put', '/v3beta/kv/put', '/v3alpha/kv/put', '/v3/watch', '/v3/none', '/v2/keys/a']) {
	test(`client upgrades: a cross-site page is also rejected on ${path}`, async () => {
		assert.equal(await handshake(usual, path, { Origin: FOREIGN }), 403);
	});
}

for (const [title, headers, status] of [
	['with --cors, a page from a listed origin gets its WebSocket', { Host: 'db.example.com', Origin: LISTED, 'Sec-Fetch-Site': 'cross-site' }, OPEN],
	['with --cors, a page from another origin is rejected', { Host: 'db.example.com', Origin: FOREIGN, 'Sec-Fetch-Site': 'cross-site' }, 403],
	['with --host-whitelist, another host gets 421', { Host: 'other.example.com' }, 421],
] as const) {
	test(`client upgrades: ${title}`, async () => {
		assert.equal(await handshake(listed, '/v3/kv/range', headers), status);
	});
}

test('client upgrades: with --cors=*, a page from any site gets its WebSocket', async () => {
	assert.equal(await handshake(any, '/v3/kv/range', { Origin: FOREIGN, 'Sec-Fetch-Site': 'cross-site' }), OPEN);
});

test('client upgrades: a message with too many fragments closes its WebSocket', async () => {
	const socket = new WebSocket(`ws://127.0.0.1:${usual.port}/v3/watch`);
	await new Promise((resolve) => socket.once('open', resolve));
	const closed = new Promise((resolve) => socket.once('close', resolve));
	for (let i = 0; i <= 64; i++) {
		socket.send(' ', { fin: false });
	}
	assert.equal(await closed, 1_008);
});

test('client upgrades: a client that sends no pong for five minutes is still pinged and served', async (t) => {
	t.mock.timers.enable({ apis: ['setInterval'] });
	const socket = new WebSocket(`ws://127.0.0.1:${usual.port}/v3/kv/range`, { autoPong: false });
	t.after(() => socket.terminate());
	await once(socket, 'open');
	const closed = once(socket, 'close').then(() => 'close');
	const next = (event: string): Promise<string> => Promise.race([once(socket, event).then(() => event), closed]);
	for (let pings = 0; pings < 10; pings++) {
		t.mock.timers.tick(30_000);
		assert.equal(await next('ping'), 'ping');
	}
	socket.send('{"key": "YQ=="}');
	assert.equal(await next('message'), 'message');
});
