import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { LinkDelay, seededRandom } from '../../support/network/link-delay.ts';

test('bench: link: each direction takes half the RTT', () => {
	const delay = new LinkDelay(() => ({ roundTrip: 50, jitter: 0, loss: 0 }), seededRandom(1));
	deepEqual([delay.deliveryTime(1_000, 10), delay.deliveryTime(1_001, 10)], [1_025, 1_026]);
});

test('bench: link: jitter stays within its limit and never reorders packets', () => {
	const delay = new LinkDelay(() => ({ roundTrip: 10, jitter: 4, loss: 0 }), seededRandom(7));
	let last = 0;
	for (let now = 0; now < 1_000; now++) {
		const leaves = delay.deliveryTime(now, 100);
		ok(leaves >= last && leaves >= now + 5 && leaves <= now + 9, `${now}: ${leaves}`);
		last = leaves;
	}
});

test('bench: link: a lost packet costs a retransmission, and delays the packets after it', () => {
	let randomValue = 0;
	const delay = new LinkDelay(
		() => ({ roundTrip: 10, jitter: 0, loss: 0.5 }),
		() => randomValue,
	);
	equal(delay.deliveryTime(0, 100), 205);
	randomValue = 0.99;
	equal(delay.deliveryTime(1, 100), 205);
	equal(delay.deliveryTime(300, 100), 305);
});

test('bench: link: a write of many packets is more likely to suffer a loss than a single packet', () => {
	const delay = new LinkDelay(
		() => ({ roundTrip: 0, jitter: 0, loss: 0.1 }),
		() => 0.3,
	);
	equal(delay.deliveryTime(0, 1_448), 0);
	equal(delay.deliveryTime(1_000, 10 * 1_448), 1_200);
});

test('bench: link: its settings can change while bytes are in flight', () => {
	let roundTrip = 80;
	const delay = new LinkDelay(() => ({ roundTrip, jitter: 0, loss: 0 }), seededRandom(1));
	equal(delay.deliveryTime(0, 1), 40);
	roundTrip = 0;
	deepEqual([delay.deliveryTime(1, 1), delay.deliveryTime(100, 1)], [40, 100]);
});

test('bench: link: the random numbers are deterministic, uniform and below 1', () => {
	const [one, other] = [seededRandom(3), seededRandom(3)];
	const drawn = Array.from({ length: 2_000 }, () => one());
	deepEqual(
		drawn,
		Array.from({ length: 2_000 }, () => other()),
	);
	const mean = drawn.reduce((sum, each) => sum + each, 0) / drawn.length;
	ok(Math.min(...drawn) >= 0 && Math.max(...drawn) < 1 && Math.abs(mean - 0.5) < 0.03, `mean ${mean}`);
});
