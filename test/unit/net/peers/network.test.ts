import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import type { Slot } from '../../../../src/base/brand.ts';
import { FatalError } from '../../../../src/base/exit-codes.ts';
import { SeededRandom } from '../../../../src/base/random.ts';
import { streamHeadersOf } from '../../../../src/net/peers/handshake.ts';
import { openPeerNetwork } from '../../../../src/net/peers/network.ts';
import { type PeerTiming, peerTiming } from '../../../../src/net/peers/timing.ts';
import { SILENT } from '../../../../src/protocol/interfaces/logger.ts';
import { CHANNEL } from '../../../../src/protocol/messages.ts';
import { eventually } from '../../../support/eventually.ts';
import type { Relay } from '../../../support/network/relay.ts';
import { addressOf, CLUSTER_ID, introduce, Recorder, TestCluster, type TestMember, text } from './peer-harness.ts';

const { control, bulk } = CHANNEL;
const LIMIT = { timeout: 30_000 };
const HOUR = 3_600_000;
let cluster = new TestCluster();

afterEach(async () => {
	await cluster.close();
	cluster = new TestCluster();
});

function send(from: TestMember, to: TestMember, messages: readonly string[], channel: 0 | 1 = control): void {
	for (const message of messages) {
		from.network.links.send(to.slot, channel, false, Buffer.from(message));
	}
	from.network.links.flush();
}

function upgradeResponse(id: string): string {
	const headers = { Connection: 'Upgrade', Upgrade: 'quorate-raft/1', 'X-Etcd-Cluster-ID': CLUSTER_ID, 'X-Server-From': id };
	const lines = Object.entries({ ...headers, ...streamHeadersOf([], 100) }).map(([name, value]) => `${name}: ${value}\r\n`);
	return `HTTP/1.1 101 x\r\n${lines.join('')}\r\n`;
}

function receivedBy(member: TestMember): string[] {
	return member.received.values.map(({ from, bytes }) => `${from}:${text(bytes)}`);
}

test('peer network: frames arrive in order, whole, and with their sender', LIMIT, async () => {
	const [a, b] = [await cluster.open(1), await cluster.open(2)];
	introduce(a, b);
	const messages = Array.from({ length: 500 }, (_, i) => `word ${i}`);
	send(a, b, messages.slice(0, 200));
	send(a, b, messages.slice(200));
	await b.received.untilCount(500);
	assert.deepEqual(
		receivedBy(b),
		messages.map((message) => `1:${message}`),
	);
});

test("peer network: three members all receive each other's frames", LIMIT, async () => {
	const members = [await cluster.open(1), await cluster.open(2), await cluster.open(3)];
	introduce(...members);
	for (const from of members) {
		for (const to of members) {
			if (from !== to) {
				send(from, to, [`to ${to.slot}`]);
			}
		}
	}
	for (const member of members) {
		await member.received.untilCount(2);
		const others = members.filter((other) => other !== member);
		assert.deepEqual(
			receivedBy(member).sort(),
			others.map((other) => `${other.slot}:to ${member.slot}`),
		);
	}
});

test('peer network: megabytes on the bulk channel do not delay the control channel', LIMIT, async () => {
	const [a, b] = [await cluster.open(1), await cluster.open(2)];
	introduce(a, b);
	send(a, b, ['up'], bulk);
	send(a, b, ['up'], control);
	await b.received.untilCount(2);
	const append = Buffer.alloc(2 ** 20, 7);
	for (let i = 0; i < 48; i++) {
		a.network.links.send(b.slot, bulk, false, append);
	}
	a.network.links.send(b.slot, control, true, Buffer.from('beat'));
	a.network.links.flush();
	await b.received.untilCount(2 + 49);
	const beat = receivedBy(b).indexOf('1:beat');
	assert.ok(beat >= 0 && beat < 2 + 48, `the heartbeat arrived at position ${beat} of 50`);
	assert.equal(b.received.values.filter(({ bytes }) => append.equals(bytes)).length, 48);
});

test('peer network: before the membership is known, no peer is dialed and all frames are dropped', LIMIT, async () => {
	const [a, b] = [await cluster.open(1), await cluster.open(2)];
	send(a, b, ['too early']);
	introduce(a, b);
	send(a, b, ['in time']);
	await b.received.untilCount(1);
	assert.deepEqual(receivedBy(b), ['1:in time']);
});

test('peer network: while a member is unreachable, a newer heartbeat replaces the older one', LIMIT, async () => {
	const [a, b] = [await cluster.open(1), await cluster.open(2)];
	const proxy = await cluster.openProxy(b.url);
	proxy.dropsNew = true;
	a.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(b, proxy.url)], []);
	b.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(b)], []);
	for (const message of ['beat 1', 'beat 2', 'beat 3']) {
		a.network.links.send(b.slot, control, true, Buffer.from(message));
	}
	send(a, b, ['vote']);
	proxy.dropsNew = false;
	proxy.disconnect();
	await b.received.untilCount(2);
	assert.deepEqual(receivedBy(b), ['1:beat 3', '1:vote']);
});

test('peer network: a lost member is reported once and dialed again', LIMIT, async () => {
	const [a, b] = [await cluster.open(1), await cluster.open(2)];
	const proxy = await cluster.openProxy(b.url);
	a.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(b, proxy.url)], []);
	b.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(b)], []);
	send(a, b, ['before']);
	await b.received.untilCount(1);
	await b.network.close();
	await a.downs.untilCount(1);
	const again = await cluster.open(2);
	again.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(again)], []);
	proxy.target = again.url;
	send(a, again, ['after']);
	await again.received.untilCount(1);
	assert.deepEqual(receivedBy(again), ['1:after']);
	const [stats] = a.network.links.stats().members;
	// Both connections were lost, and each failed to reconnect until the member was back.
	assert.ok((stats?.fail ?? 0) > 1);
	assert.deepEqual([a.downs.values, stats?.losses], [[2], 1]);
});

/** Returns two members, once the first has learned that the second is starved of CPU. */
async function withStarvedPeer(): Promise<{ readonly starved: TestMember; readonly starvedMs: () => number | undefined }> {
	const [a, starved] = [await cluster.open(1), await cluster.open(2, {}, { sampleCpuWait: () => 90 })];
	a.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(starved)], []);
	starved.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(starved)], []);
	const starvedMs = () => a.network.links.stats().members[0]?.starvedMs;
	await a.measured.until(() => starvedMs() !== undefined);
	return { starved, starvedMs };
}

test('peer network: a starved member tells its peers its wait for a CPU', LIMIT, async () => {
	assert.equal((await withStarvedPeer()).starvedMs(), 90);
});

test('peer network: a member whose port is closed no longer counts as starved', LIMIT, async () => {
	const { starved, starvedMs } = await withStarvedPeer();
	await starved.network.close();
	await eventually(() => starvedMs() === undefined, { what: 'a refused dial' });
});

test('peer network: a member that is dialed dials back immediately, whatever its backoff', LIMIT, async () => {
	const anHour = { backoff: { firstMs: 3_600_000, maxMs: 3_600_000 } };
	const [a, b] = [await cluster.open(1, anHour), await cluster.open(2)];
	a.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(b)], []);
	send(a, b, ['hello']);
	// b does not know its cluster yet, so it rejects both connections.
	await a.lines.untilCount(2);
	b.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(b)], []);
	await b.received.untilCount(1);
	assert.deepEqual(receivedBy(b), ['1:hello']);
});

test('peer network: a connection whose probes get no response is dropped and reestablished', LIMIT, async () => {
	const [a, b] = [await cluster.open(1, { silentChecksMax: 3, checkMilliseconds: 20 }), await cluster.open(2)];
	const proxy = await cluster.openProxy(b.url);
	a.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(b, proxy.url)], []);
	b.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(b)], []);
	send(a, b, ['before']);
	await b.received.untilCount(1);
	proxy.freeze();
	await a.downs.untilCount(1);
	send(a, b, ['after']);
	await b.received.until((values) => values.some(({ bytes }) => text(bytes) === 'after'));
	assert.equal(a.downs.values[0], b.slot);
});

test('peer network: a write to a member that does not read times out', LIMIT, async () => {
	const a = await cluster.open(1, { silentChecksMax: 3, checkMilliseconds: 20 });
	const url = await cluster.openFakePeer(upgradeResponse('abc2'), (socket) => void socket.pause());
	const b = { slot: 2 as Slot, id: 'abc2', urls: [url], name: '' };
	a.network.links.setMembers(CLUSTER_ID, [addressOf(a), b], []);
	for (let i = 0; i < 32; i++) {
		a.network.links.send(b.slot, bulk, false, new Uint8Array(2 ** 20));
	}
	a.network.links.flush();
	await a.downs.untilCount(1);
	assert.equal(a.downs.values[0], b.slot);
});

test('peer network: a removed member is no longer dialed, and its frames are not delivered', LIMIT, async () => {
	const [a, b] = [await cluster.open(1), await cluster.open(2)];
	introduce(a, b);
	send(a, b, ['before']);
	await b.received.untilCount(1);
	b.network.links.setMembers(CLUSTER_ID, [addressOf(b)], [a.id]);
	await a.downs.untilCount(1);
	await a.lines.until((lines) => lines.includes('could not connect to a peer'));
	send(a, b, ['after']);
	assert.deepEqual(receivedBy(b), ['1:before']);
});

test("peer network: frames sent before a member's removal still reach it, including queued ones", LIMIT, async () => {
	const [a, b] = [await cluster.open(1), await cluster.open(2)];
	introduce(a, b);
	send(a, b, ['before']);
	await b.received.untilCount(1);
	send(a, b, ['under way']);
	send(a, b, ['that it has left']);
	a.network.links.setMembers(CLUSTER_ID, [addressOf(a)], [b.id]);
	await b.received.untilCount(3);
	assert.deepEqual(receivedBy(b), ['1:before', '1:under way', '1:that it has left']);
});

test('peer network: a response from a different member than the one dialed is rejected', LIMIT, async () => {
	const a = await cluster.open(1);
	let bytes = 0;
	const url = await cluster.openFakePeer(upgradeResponse('abc9'), (socket) => {
		socket.on('data', (chunk) => {
			bytes += chunk.length;
		});
	});
	a.network.links.setMembers(CLUSTER_ID, [addressOf(a), { slot: 2 as Slot, id: 'abc2', urls: [url], name: '' }], []);
	a.network.links.send(2 as Slot, control, false, Buffer.from('secret'));
	await a.lines.until((lines) => lines.includes('could not connect to a peer'));
	assert.equal(bytes, 0);
	assert.ok(!a.lines.values.includes('established a connection to a peer'));
});

test('peer network: a port in use is a fatal error that names the option, the value and the reason', LIMIT, async () => {
	const a = await cluster.open(1);
	const options = {
		listenUrls: [a.url],
		selfId: 'abc9',
		selfSlot: 9 as Slot,
		advertiseUrls: [a.url],
		clusterId: null,
		incomingDirectory: a.directory,
		versionText: '3.7.1',
		timing: peerTiming(100),
		tls: null,
		random: new SeededRandom(1),
		executor: { run: () => {} },
		logger: SILENT,
	};
	await assert.rejects(openPeerNetwork(options), (error) => {
		assert.ok(error instanceof FatalError);
		assert.equal(error.reason, 'listen_failed');
		assert.match(error.message, /--listen-peer-urls: cannot bind "http:\/\/127\.0\.0\.1:\d+" .*EADDRINUSE/);
		return true;
	});
});

test('peer network: a member with an outdated member list admits an unknown peer as a guest, and can send to it', LIMIT, async () => {
	const [old, newer] = [await cluster.open(1), await cluster.open(7)];
	old.network.links.setMembers(CLUSTER_ID, [addressOf(old)], []);
	newer.network.links.setMembers(CLUSTER_ID, [addressOf(old), addressOf(newer)], []);
	send(newer, old, ['entries']);
	await old.received.untilCount(1);
	send(old, newer, ['accepted']);
	await newer.received.untilCount(1);
	assert.deepEqual([receivedBy(old), receivedBy(newer)], [['7:entries'], ['1:accepted']]);
});

test('peer network: a guest stays connected when the member list catches up, and is dropped when it is removed', LIMIT, async () => {
	const [a, guest] = [await cluster.open(1), await cluster.open(7)];
	a.network.links.setMembers(CLUSTER_ID, [addressOf(a)], []);
	guest.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(guest)], []);
	send(guest, a, ['one']);
	await a.received.untilCount(1);
	a.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(guest)], []);
	send(guest, a, ['two']);
	await a.received.untilCount(2);
	assert.deepEqual(a.downs.values, []);
	a.network.links.setMembers(CLUSTER_ID, [addressOf(a)], [guest.id]);
	await guest.removals.untilCount(1);
	assert.deepEqual(receivedBy(a), ['7:one', '7:two']);
});

test('peer network: a member that has applied its own removal exits once another member confirms it', LIMIT, async () => {
	const [a, b] = [await cluster.open(1), await cluster.open(2)];
	introduce(a, b);
	a.network.links.setMembers(CLUSTER_ID, [addressOf(b)], [a.id]);
	b.network.links.setMembers(CLUSTER_ID, [addressOf(b)], [a.id]);
	await a.removals.untilCount(1);
	assert.deepEqual(b.removals.values, []);
});

test('peer network: a member whose removal no other member knows of keeps running and sending', LIMIT, async () => {
	const [a, b] = [await cluster.open(1), await cluster.open(2)];
	introduce(a, b);
	a.network.links.setMembers(CLUSTER_ID, [addressOf(b)], [a.id]);
	await a.lines.untilCount(1);
	for (let count = 1; count <= 20; count++) {
		send(a, b, [`word ${count}`]);
		await b.received.untilCount(count);
	}
	assert.deepEqual(a.removals.values, []);
});

test('peer network: a member that was removed while it was down learns of it from status 410', LIMIT, async () => {
	const [a, b] = [await cluster.open(1), await cluster.open(2)];
	b.network.links.setMembers(CLUSTER_ID, [addressOf(b)], [a.id]);
	a.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(b)], []);
	await a.removals.untilCount(1);
	assert.ok(a.lines.values.includes('this member has been removed from the cluster; it will exit'));
});

test(
	'peer network: a member that peers report as removed waits for its own store to apply that, so that its clients get responses',
	LIMIT,
	async () => {
		const [a, b] = [await cluster.open(1, { lastCommitMilliseconds: HOUR }), await cluster.open(2)];
		introduce(a, b);
		send(b, a, ['the last entry']);
		await a.received.untilCount(1);
		b.network.links.setMembers(CLUSTER_ID, [addressOf(b)], [a.id]);
		await a.lines.until((lines) => lines.includes('this member has been removed from the cluster; it will exit'));
		assert.deepEqual(a.removals.values, []);
		a.network.links.setMembers(CLUSTER_ID, [addressOf(b)], [a.id]);
		await a.removals.untilCount(1);
	},
);

test('peer network: a removed member does not wait forever for its store to apply the removal', LIMIT, async () => {
	const [a, b] = [await cluster.open(1, { lastCommitMilliseconds: 10 }), await cluster.open(2)];
	introduce(a, b);
	send(b, a, ['the last entry']);
	await a.received.untilCount(1);
	b.network.links.setMembers(CLUSTER_ID, [addressOf(b)], [a.id]);
	await a.removals.untilCount(1);
});

/** Member `a` reaches member `b` through a proxy, and has measured the RTT over it. */
async function connectThroughProxy(
	timing: Partial<PeerTiming> = {},
): Promise<{ readonly a: TestMember; readonly b: TestMember; readonly proxy: Relay }> {
	const [a, b] = [await cluster.open(1, timing), await cluster.open(2)];
	const proxy = await cluster.openProxy(b.url);
	b.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(b)], []);
	a.network.links.setMembers(CLUSTER_ID, [addressOf(a), addressOf(b, proxy.url)], []);
	await a.measured.untilCount(1);
	return { a, b, proxy };
}

test('peer network: a member whose redial gets no response is reported unreachable once, after the lost connection', LIMIT, async () => {
	const { a, b, proxy } = await connectThroughProxy();
	proxy.target = await cluster.openFakePeer('', (socket) => socket.destroy());
	proxy.disconnect();
	await a.unreachables.untilCount(1);
	assert.deepEqual(a.downs.values, [b.slot]);
	proxy.target = b.url;
	await a.measured.untilCount(a.measured.values.length + 1);
	assert.deepEqual(a.unreachables.values, [b.slot]);
});

test('peer network: a connection reset does not make a member unreachable', LIMIT, async () => {
	const { a, proxy } = await connectThroughProxy();
	proxy.disconnect();
	await a.downs.untilCount(1);
	await a.measured.untilCount(a.measured.values.length + 1);
	assert.deepEqual(a.unreachables.values, []);
});

test('peer network: redials that fail within the grace period do not make a member unreachable', LIMIT, async () => {
	const { a, b, proxy } = await connectThroughProxy({ graceMilliseconds: HOUR });
	const dials = new Recorder<unknown>();
	proxy.target = await cluster.openFakePeer('', (socket) => dials.add(socket.destroy()));
	proxy.disconnect();
	await dials.untilCount(8);
	proxy.target = b.url;
	await a.measured.untilCount(a.measured.values.length + 1);
	assert.deepEqual(a.unreachables.values, []);
});

test('peer network: a member that rejects the redial is not unreachable', LIMIT, async () => {
	const { a, b, proxy } = await connectThroughProxy();
	const dials = new Recorder<unknown>();
	proxy.target = await cluster.openFakePeer('HTTP/1.1 503 x\r\nContent-Length: 0\r\n\r\n', () => dials.add(null));
	proxy.disconnect();
	await dials.untilCount(4);
	proxy.target = b.url;
	await a.measured.untilCount(a.measured.values.length + 1);
	assert.deepEqual(a.unreachables.values, []);
});

test('peer network: a member that was never connected is not reported unreachable', LIMIT, async () => {
	const a = await cluster.open(1);
	const dials = new Recorder<unknown>();
	const url = await cluster.openFakePeer('', (socket) => dials.add(socket.destroy()));
	a.network.links.setMembers(CLUSTER_ID, [addressOf(a), { slot: 2 as Slot, id: 'abc2', urls: [url], name: '' }], []);
	await dials.untilCount(6);
	assert.deepEqual(a.unreachables.values, []);
});

test('peer network: a placement report stays in order with the control messages', LIMIT, async () => {
	const { a, b } = await connectThroughProxy();
	a.network.links.sendReport(b.slot, Buffer.from('report'));
	send(a, b, ['timeout now']);
	await b.received.untilCount(2);
	assert.deepEqual(receivedBy(b), ['1:report', '1:timeout now']);
});
