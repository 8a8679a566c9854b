/** The probes of one link. The tests call `check` themselves, so that each check finds a write in flight. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { SeededRandom } from '../../../../src/base/random.ts';
import { PeerInbound } from '../../../../src/net/peers/inbound.ts';
import { PEER_PROTOCOL, PeerLink } from '../../../../src/net/peers/link.ts';
import { peerTiming } from '../../../../src/net/peers/timing.ts';
import { Recorder, TestCluster } from './peer-harness.ts';

const LIMIT = { timeout: 30_000 };
const TIMING = peerTiming(100);
const UPGRADE = `HTTP/1.1 101 x\r\nConnection: Upgrade\r\nUpgrade: ${PEER_PROTOCOL}\r\n\r\n`;

/** Returns the reasons for which the link was dropped. */
async function checkWhileWriting(t: TestContext, { answersProbes }: { readonly answersProbes: boolean }): Promise<readonly string[]> {
	const cluster = new TestCluster();
	const events = new Recorder<string>();
	const drops: string[] = [];
	const url = await cluster.openFakePeer(UPGRADE, (socket) => {
		if (!answersProbes) {
			socket.write = () => true;
		}
		new PeerInbound(socket, new Uint8Array(), { frames: () => events.add('frame'), cpuWaitMs: () => 0, closed: () => {} });
	});
	const request = () => ({ url, path: '/', headers: {}, expected: {}, tls: null, timeoutMilliseconds: LIMIT.timeout });
	const ignore = (): void => {};
	const link = new PeerLink(
		{ timing: TIMING, random: new SeededRandom(1), request, isBulk: false, conflictOf: () => null },
		{
			up: () => events.add('up'),
			down: (_, reason) => drops.push(reason),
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
	for (let check = 0; check < 4 * TIMING.silentChecksMax && drops.length === 0; check++) {
		link.send(Buffer.from('heartbeat'), false);
		link.flush();
		link.check();
		await events.until((all) => drops.length > 0 || all.length >= check + 2);
	}
	return drops;
}

test('peer link: a link that is writing at every check stays up', LIMIT, async (t) => {
	assert.deepEqual(await checkWhileWriting(t, { answersProbes: true }), []);
});

test('peer link: a link that is writing at every check is dropped if its probes get no response', LIMIT, async (t) => {
	assert.deepEqual(await checkWhileWriting(t, { answersProbes: false }), ['probe timed out']);
});
