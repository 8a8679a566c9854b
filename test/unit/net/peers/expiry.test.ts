/** Requests that wait in the queue of a link must not be delivered after their sender has given up. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { SeededRandom } from '../../../../src/base/random.ts';
import { PeerInbound } from '../../../../src/net/peers/inbound.ts';
import { PEER_PROTOCOL, PeerLink } from '../../../../src/net/peers/link.ts';
import { peerTiming } from '../../../../src/net/peers/timing.ts';
import { decodeEnvelope, encodeEnvelope } from '../../../../src/protocol/peer-codec.ts';
import { Recorder, TestCluster } from './peer-harness.ts';

const TIMING = peerTiming(100);
const UPGRADE = `HTTP/1.1 101 x\r\nConnection: Upgrade\r\nUpgrade: ${PEER_PROTOCOL}\r\n\r\n`;
const MESSAGES = [
	{ kind: 'forward_propose', boot: 1, sequence: 1, kinds: [1], proposals: [Buffer.from('x')] },
	{ kind: 'timeout_now' },
	{ kind: 'vote_reply', granted: true },
];

function enqueue(link: PeerLink): void {
	for (const message of MESSAGES) {
		link.send(encodeEnvelope({ from: 1, to: 2, term: 1, message }), false);
	}
}

/** Runs `act` on a connected link, and returns the kinds of the messages that arrive. */
async function delivered(t: TestContext, act: (link: PeerLink) => void): Promise<readonly string[]> {
	const cluster = new TestCluster();
	const events = new Recorder<string>();
	const kinds: string[] = [];
	const frames = (bodies: readonly Uint8Array[]): void => {
		kinds.push(...bodies.map((body) => decodeEnvelope(body).message.kind));
		events.add('frames');
	};
	const ignore = (): void => {};
	const url = await cluster.openFakePeer(
		UPGRADE,
		(socket) => new PeerInbound(socket, new Uint8Array(), { frames, cpuWaitMs: () => 0, closed: ignore }),
	);
	const request = () => ({ url, path: '/', headers: {}, expected: {}, tls: null, timeoutMilliseconds: 30_000 });
	const link = new PeerLink(
		{ timing: TIMING, random: new SeededRandom(1), request, isBulk: false, conflictOf: () => null },
		{
			up: () => events.add('up'),
			down: ignore,
			probeSent: ignore,
			responsesReceived: ignore,
			probeAnswered: ignore,
			refused: ignore,
			unreachable: ignore,
			dropped: ignore,
		},
	);
	t.after(() => {
		link.close();
		return cluster.close();
	});
	await events.untilCount(1);
	act(link);
	link.flush();
	await events.until(() => kinds.includes('vote_reply'));
	return kinds;
}

function deliveredAfter(t: TestContext, milliseconds: number): Promise<readonly string[]> {
	return delivered(t, (link) => {
		let now = 0;
		t.mock.method(performance, 'now', () => now);
		enqueue(link);
		now = milliseconds;
	});
}

test('peer link: expiry: requests that are sent while the link is down are dropped', async (t) => {
	const kinds = await delivered(t, (link) => {
		link.drop('reset');
		enqueue(link);
	});
	assert.deepEqual(kinds, ['vote_reply']);
});

test('peer link: expiry: requests that are still queued when the connection is lost are dropped', async (t) => {
	const kinds = await delivered(t, (link) => {
		enqueue(link);
		link.drop('reset');
	});
	assert.deepEqual(kinds, ['vote_reply']);
});

test('peer link: expiry: requests that have been queued for the request timeout are dropped', async (t) => {
	assert.deepEqual(await deliveredAfter(t, TIMING.requestMilliseconds), ['vote_reply']);
});

test('peer link: expiry: requests that have been queued for a shorter time are delivered', async (t) => {
	assert.deepEqual(await deliveredAfter(t, TIMING.requestMilliseconds - 1), ['forward_propose', 'timeout_now', 'vote_reply']);
});

test('peer link: expiry: messages between witnesses are not queued while the link is down', async (t) => {
	const kinds = await delivered(t, (link) => {
		link.drop('reset');
		for (const kind of ['witness_request', 'witness_reply']) {
			link.send(encodeEnvelope({ from: 1, to: 2, term: 1, message: { kind, context: 1 } }), false);
		}
		enqueue(link);
	});
	assert.deepEqual(kinds, ['vote_reply']);
});
