/** The peer port from the outside: rejections, garbage, silent connections, and the public routes for tools. */
import assert from 'node:assert/strict';
import { request } from 'node:http';
import { connect, type Socket } from 'node:net';
import { afterEach, test } from 'node:test';
import { crc32 } from 'node:zlib';
import { streamHeadersOf } from '../../../../src/net/peers/handshake.ts';
import { CHANNEL } from '../../../../src/protocol/messages.ts';
import { encodePeerFrame, PEER_FRAME_BODY_BYTES_MAX } from '../../../../src/protocol/peer-frame.ts';
import { addressOf, CLUSTER_ID, introduce, TestCluster, type TestMember, text, UNREACHABLE_URL } from './peer-harness.ts';

const LIMIT = { timeout: 30_000 };
const VALID = { 'X-Etcd-Cluster-ID': CLUSTER_ID, 'X-Server-From': 'abc2', 'X-Raft-To': 'abc1' };
const GUEST = { ...VALID, 'X-Server-From': 'abc7', 'X-Quorate-Slot': '7', 'X-PeerURLs': UNREACHABLE_URL };
let cluster = new TestCluster();

afterEach(async () => {
	await cluster.close();
	cluster = new TestCluster();
});

interface PageResponse {
	readonly status: number | undefined;
	readonly body: string;
	readonly clusterId: string | string[] | undefined;
}

function send(url: string, method: string, headers: Record<string, string> = {}): Promise<PageResponse> {
	return new Promise((resolve, reject) => {
		const outgoing = request(url, { method, headers, agent: false }, (response) => {
			let body = '';
			response.on('data', (chunk) => {
				body += chunk;
			});
			response.on('end', () => resolve({ status: response.statusCode, body, clusterId: response.headers['x-etcd-cluster-id'] }));
		});
		outgoing.on('upgrade', (response, socket) => {
			socket.destroy();
			resolve({ status: response.statusCode, body: '', clusterId: response.headers['x-etcd-cluster-id'] });
		});
		outgoing.on('error', reject);
		outgoing.end();
	});
}

/** The handshake of the running member abc2, or else that of a new process. */
function handshake(): Readonly<Record<string, string>> {
	return cluster.members.find(({ id }) => id === 'abc2')?.handshake ?? streamHeadersOf([], 100);
}

function requestStream(member: TestMember, headers: Record<string, string>): Promise<PageResponse> {
	return send(`${member.url}/raft/stream/control`, 'GET', { Connection: 'Upgrade', Upgrade: 'quorate-raft/1', ...handshake(), ...headers });
}

/** Opens a raw TCP connection. `closed` resolves with everything that was received. */
function dial(url: string): { readonly socket: Socket; readonly closed: Promise<string> } {
	const socket = connect(Number(new URL(url).port), '127.0.0.1');
	let received = '';
	socket.on('error', () => {});
	socket.on('data', (chunk) => {
		received += chunk.toString('latin1');
	});
	return { socket, closed: new Promise((resolve) => socket.on('close', () => resolve(received))) };
}

function upgradeRequest(headers: Record<string, string>): string {
	const lines = Object.entries({ Host: 'a', Connection: 'Upgrade', Upgrade: 'quorate-raft/1', ...handshake(), ...headers });
	return `GET /raft/stream/control HTTP/1.1\r\n${lines.map(([name, value]) => `${name}: ${value}\r\n`).join('')}\r\n`;
}

async function openPair(timing = {}): Promise<readonly [TestMember, TestMember]> {
	const pair = [await cluster.open(1, timing), await cluster.open(2, timing)] as const;
	introduce(...pair);
	return pair;
}

/** Hangs until the test's time limit if the pair can no longer communicate. */
async function assertStillTalking([a, b]: readonly [TestMember, TestMember]): Promise<void> {
	b.network.links.send(a.slot, CHANNEL.bulk, false, Buffer.from('still here'));
	b.network.links.flush();
	await a.received.until((values) => values.some(({ bytes }) => text(bytes) === 'still here'));
}

const REFUSALS = [
	{ why: 'another cluster', headers: { ...VALID, 'X-Etcd-Cluster-ID': 'bad' }, status: 412 },
	{ why: 'a peer without a cluster ID', headers: { 'X-Server-From': 'abc2', 'X-Raft-To': 'abc1' }, status: 412 },
	{ why: 'a peer that expects another member', headers: { ...VALID, 'X-Raft-To': 'abc7' }, status: 412 },
	{ why: 'an unknown peer', headers: { ...VALID, 'X-Server-From': 'abc7' }, status: 403 },
	{ why: 'the member itself', headers: { ...VALID, 'X-Server-From': 'abc1' }, status: 403 },
	{ why: 'an unknown peer with the slot of a member', headers: { ...GUEST, 'X-Quorate-Slot': '2' }, status: 403 },
	{ why: 'an unknown peer with our own slot', headers: { ...GUEST, 'X-Quorate-Slot': '1' }, status: 403 },
	{ why: 'an unknown peer without a slot', headers: { ...GUEST, 'X-Quorate-Slot': '0' }, status: 403 },
	{ why: 'an unknown peer with an invalid URL', headers: { ...GUEST, 'X-PeerURLs': 'nowhere' }, status: 403 },
	{ why: 'a peer with another protocol', headers: { ...VALID, Upgrade: 'websocket' }, status: 400 },
];
for (const { why, headers, status } of REFUSALS) {
	test(`peer server: a stream from ${why} is rejected with ${status}`, LIMIT, async () => {
		const [a] = await openPair();
		const result = await requestStream(a, headers);
		assert.equal(result.status, status);
		assert.match(result.body, /^[^\n]+\n$/);
	});
}

test('peer server: a member is admitted, and the response identifies the cluster', LIMIT, async () => {
	const [a] = await openPair();
	assert.deepEqual(await requestStream(a, VALID), { status: 101, body: '', clusterId: CLUSTER_ID });
});

test('peer server: peers are rejected with 503 before the membership is known', LIMIT, async () => {
	const a = await cluster.open(1);
	assert.equal((await requestStream(a, VALID)).status, 503);
});

test('peer server: a removed member gets 410', LIMIT, async () => {
	const [a] = await openPair();
	a.network.links.setMembers(CLUSTER_ID, [addressOf(a)], ['abc2']);
	assert.equal((await requestStream(a, VALID)).status, 410);
});

test('peer server: tools can fetch the version and the member list', LIMIT, async () => {
	const a = await cluster.open(1);
	const members = [
		addressOf(a, 'http://a:1'),
		{
			slot: 9 as TestMember['slot'],
			id: 'ffffffffffffffff',
			urls: ['http://b:1', 'http://b:2'],
			name: 'b',
			clientUrls: ['http://b:3'],
			isLearner: true,
		},
	];
	a.network.links.setMembers(CLUSTER_ID, members, []);
	assert.deepEqual(await send(`${a.url}/version`, 'GET'), {
		status: 200,
		body: '{"etcdserver":"3.7.1","etcdcluster":"3.7.0"}\n',
		clusterId: CLUSTER_ID,
	});
	const rows = [
		'{"id":43969,"peerURLs":["http://a:1"],"slot":1}',
		'{"id":18446744073709551615,"peerURLs":["http://b:1","http://b:2"],"isLearner":true,"name":"b","clientURLs":["http://b:3"],"slot":9}',
	];
	const list = `[${rows.join(',')}]\n`;
	assert.equal((await send(`${a.url}/members`, 'GET')).body, list.replace('43969', String(0xabc1)));
	assert.equal((await send(`${a.url}/downgrade/enabled`, 'GET')).body, 'false');
	assert.equal(JSON.parse((await send(`${a.url}/raft/probing`, 'GET')).body).OK, true);
});

test('peer server: a member may fetch the replication progress, but an unknown peer may not', LIMIT, async () => {
	const [a] = await openPair();
	const progress = await send(`${a.url}/raft/progress`, 'GET', VALID);
	assert.deepEqual([progress.status, JSON.parse(progress.body)], [200, [{ slot: 1, match: 5, isActive: true }]]);
	assert.equal((await send(`${a.url}/raft/progress`, 'GET', { ...VALID, 'X-Server-From': 'abc7' })).status, 403);
});

test('peer server: a member may request a leadership transfer, but an unknown peer may not', LIMIT, async () => {
	const [a] = await openPair();
	assert.equal((await send(`${a.url}/raft/transfer`, 'POST', VALID)).status, 200);
	await a.transfers.untilCount(1);
	assert.deepEqual(a.transfers.values, [2]);
	assert.equal((await send(`${a.url}/raft/transfer`, 'POST', { ...VALID, 'X-Server-From': 'abc7' })).status, 403);
	assert.equal((await send(`${a.url}/raft/transfer`, 'GET', VALID)).status, 404);
});

test('peer server: any other path is not found', LIMIT, async () => {
	const [a] = await openPair();
	for (const [method, path] of [
		['GET', '/'],
		['GET', '/v2/keys/a'],
		['POST', '/version'],
		['GET', '/raft/snapshot'],
	] as const) {
		assert.equal((await send(a.url + path, method)).status, 404, path);
	}
});

test('peer server: garbage closes its connection and no other', LIMIT, async () => {
	const pair = await openPair();
	const { socket, closed } = dial(pair[0].url);
	socket.write(Buffer.alloc(20_000, 0xff));
	await closed;
	await assertStillTalking(pair);
});

test('peer server: oversized headers close the connection', LIMIT, async () => {
	const pair = await openPair();
	const { socket, closed } = dial(pair[0].url);
	socket.write(`GET / HTTP/1.1\r\nX: ${'x'.repeat(64 * 1024)}`);
	await closed;
	await assertStillTalking(pair);
});

test('peer server: a silent connection is closed', LIMIT, async () => {
	const pair = await openPair({ headersMilliseconds: 100 });
	await dial(pair[0].url).closed;
	await assertStillTalking(pair);
});

test('peer server: a request that never ends its headers is closed', LIMIT, async () => {
	const pair = await openPair({ headersMilliseconds: 100 });
	const { socket, closed } = dial(pair[0].url);
	socket.write('GET /version HTTP/1.1\r\nHost: a\r\n');
	await closed;
	await assertStillTalking(pair);
});

test('peer server: a stream that goes silent after the upgrade is closed', LIMIT, async () => {
	const a = await cluster.open(1, { silentChecksMax: 3, checkMilliseconds: 20 });
	a.network.links.setMembers(CLUSTER_ID, [addressOf(a), { slot: 2 as TestMember['slot'], id: 'abc2', urls: [UNREACHABLE_URL], name: '' }], []);
	const { socket, closed } = dial(a.url);
	socket.write(upgradeRequest(VALID));
	assert.match(await closed, /^HTTP\/1\.1 101 /);
});

test('peer server: an oversized frame closes its connection and is not delivered', LIMIT, async () => {
	const pair = await openPair();
	const { socket, closed } = dial(pair[0].url);
	const frame = encodePeerFrame(Buffer.from('too long'), crc32);
	new DataView(frame.buffer, frame.byteOffset).setUint32(0, PEER_FRAME_BODY_BYTES_MAX + 1);
	socket.write(upgradeRequest(VALID));
	socket.write(frame);
	await closed;
	await assertStillTalking(pair);
	assert.deepEqual(
		pair[0].received.values.map(({ bytes }) => text(bytes)),
		['still here'],
	);
	assert.ok(pair[0].lines.values.includes('closed a faulty connection from a peer'));
});

test('peer server: a frame with a bad checksum closes its connection, and earlier frames are delivered', LIMIT, async () => {
	const pair = await openPair();
	const { socket, closed } = dial(pair[0].url);
	const bad = encodePeerFrame(Buffer.from('bad'), crc32);
	bad[bad.length - 1] = 0;
	socket.write(Buffer.concat([Buffer.from(upgradeRequest(VALID)), encodePeerFrame(Buffer.from('good'), crc32)]));
	await pair[0].received.untilCount(1);
	socket.write(bad);
	await closed;
	await assertStillTalking(pair);
	assert.deepEqual(
		pair[0].received.values.map(({ bytes }) => text(bytes)),
		['good', 'still here'],
	);
});

test('peer server: a newer stream from a member replaces the older one', LIMIT, async () => {
	const [a] = await openPair();
	const older = dial(a.url);
	older.socket.write(upgradeRequest(VALID));
	const newer = dial(a.url);
	await new Promise<void>((resolve) => older.socket.once('data', () => resolve()));
	newer.socket.write(upgradeRequest(VALID));
	newer.socket.write(encodePeerFrame(Buffer.from('newer'), crc32));
	await older.closed;
	await a.received.untilCount(1);
	newer.socket.destroy();
	assert.equal(text(a.received.values[0]?.bytes ?? new Uint8Array()), 'newer');
});
