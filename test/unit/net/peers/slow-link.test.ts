/** A bulk link must tell a slow connection from a dead one. The tests decide when bytes arrive, and call the checks themselves. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Duplex } from 'node:stream';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { SeededRandom } from '../../../../src/base/random.ts';
import { PROGRESS_HEADER } from '../../../../src/net/peers/handshake.ts';
import { PeerInbound } from '../../../../src/net/peers/inbound.ts';
import { PEER_PROTOCOL, PeerLink } from '../../../../src/net/peers/link.ts';
import { peerTiming } from '../../../../src/net/peers/timing.ts';
import { Recorder, TestCluster } from './peer-harness.ts';

const LIMIT = { timeout: 30_000 };
const TIMING = peerTiming(100);
const CHECKS = 4 * TIMING.silentChecksMax;
/** More than the kernel's buffers hold, so that the write stays in flight. */
const HUGE = Buffer.alloc(12 * 2 ** 20);

/** Nothing reads from the accepted sockets until the test does. */
async function openLink(t, { checksPerPeerCheck = 1 } = {}) {
	const cluster = new TestCluster();
	const [sockets, ups, responses] = [new Recorder(), new Recorder(), new Recorder()];
	const drops = [];
	const header = `${PROGRESS_HEADER}: ${checksPerPeerCheck * TIMING.checkMilliseconds}\r\n`;
	const upgrade = `HTTP/1.1 101 x\r\nConnection: Upgrade\r\nUpgrade: ${PEER_PROTOCOL}\r\n${header}\r\n`;
	const url = await cluster.openFakePeer(upgrade, (socket) => sockets.add(socket));
	const request = () => ({ url, path: '/', headers: {}, expected: {}, tls: null, timeoutMilliseconds: LIMIT.timeout });
	const link = new PeerLink(
		{ timing: TIMING, random: new SeededRandom(1), request, isBulk: true, conflictOf: () => null },
		{
			up: () => ups.add('up'),
			down: (_, reason) => drops.push(reason),
			probeAnswered: () => {},
		},
	);
	t.after(() => {
		link.close();
		return cluster.close();
	});
	await ups.untilCount(1);
	link.socket.on('data', (chunk) => responses.add(chunk));
	return { link, sockets, responses, drops, checksPerPeerCheck };
}

/** Sends one frame, of which one byte arrives before each of the first checks. Returns the number of the check that dropped the link, or null. */
async function trickle({ link, sockets, responses, drops, checksPerPeerCheck }, body, checksWithData) {
	const [socket] = sockets.values;
	let responded = 0;
	const write = (chunk, _, done) => {
		responded += 1;
		socket.write(chunk, done);
	};
	const wire = new Duplex({ read() {}, write });
	const inbound = new PeerInbound(wire, new Uint8Array(), { frames() {}, cpuWaitMs: () => 0, closed() {} });
	link.send(body, false);
	link.flush();
	await once(socket, 'readable');
	for (let check = 1; check <= CHECKS; check++) {
		if (check <= checksWithData) {
			wire.push(socket.read(1));
		}
		await nextTurn();
		if (check % checksPerPeerCheck === 0) {
			inbound.maybeReportProgress();
			inbound.check(CHECKS);
		}
		await responses.untilCount(responded);
		link.check();
		if (drops.length > 0) {
			return check;
		}
	}
	return null;
}

for (const [what, body] of [
	['a blocked write', HUGE],
	["a frame in the kernel's buffer", Buffer.alloc(1_000)],
]) {
	test(`slow link: it stays up while ${what} makes progress`, LIMIT, async (t) => {
		assert.equal(await trickle(await openLink(t), body, CHECKS), null);
	});

	test(`slow link: it is dropped five checks after ${what} stops making progress`, LIMIT, async (t) => {
		assert.equal(await trickle(await openLink(t), body, 10), 10 + TIMING.silentChecksMax);
	});
}

test('slow link: it stays up if the receiver has a longer heartbeat interval', LIMIT, async (t) => {
	assert.equal(await trickle(await openLink(t, { checksPerPeerCheck: 3 }), HUGE, CHECKS), null);
});

test('slow link: the appends that were queued for a lost connection are not sent on the next', LIMIT, async (t) => {
	const { link, sockets } = await openLink(t);
	link.send(Buffer.from('stale'), false);
	link.drop('reset');
	link.send(Buffer.from('fresh'), false);
	await sockets.untilCount(2);
	const [first] = await new Promise((frames) => new PeerInbound(sockets.values[1], new Uint8Array(), { frames, cpuWaitMs: () => 0, closed() {} }));
	assert.equal(Buffer.from(first).toString(), 'fresh');
});
