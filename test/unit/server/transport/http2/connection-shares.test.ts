/** How the data of refused uploads affects the decision to raise the cap of a connection whose admitted uploads have stopped. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConnectionShares } from '../../../../../src/server/transport/http2/connection-shares.ts';

const CHECK_MS = 100;
const CHECKS = 10;

/** One frame is discarded in each check interval, either before or after the ACK of a PING. */
function countRaises(discarded: 'before the ACK' | 'after the ACK'): number {
	let raises = 0;
	let frames = 0;
	const pings: Uint8Array[] = [];
	const input = { progress: 0, hasWaiters: true, isHeldByClient: true, raiseCap: () => raises++ };
	const shares = new ConnectionShares({
		pools: { input: { shareOf: () => input }, output: { shareOf: () => ({ hasWaiters: false }) } },
		socket: {},
		outbox: { ping: (payload) => pings.push(payload) },
		hasUnreadInput: () => false,
		discardedFrames: () => frames,
	});
	for (let now = 0; now < CHECKS * CHECK_MS; now += CHECK_MS) {
		shares.check(now);
		frames += discarded === 'before the ACK' ? 1 : 0;
		for (const [firstByte] of pings.splice(0)) {
			shares.pingAcked(firstByte, now + 1);
		}
		frames += discarded === 'after the ACK' ? 1 : 0;
	}
	return raises;
}

test('connection shares: the cap stays while refused uploads are queued on the link', () => {
	assert.equal(countRaises('before the ACK'), 0);
});

test('connection shares: a refused client of a proxy does not prevent a raise', () => {
	assert.equal(countRaises('after the ACK'), CHECKS / 2);
});
