/** A memory pool of 100 bytes that two workers share, in virtual time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newPoolCounters, SharedPool } from '../../../../src/runtime/shared-limits/memory-pool.ts';

function open() {
	let now = 0;
	let timers = [];
	const events: string[] = [];
	const logged: object[] = [];
	const counters = newPoolCounters();
	const ports = {
		clock: () => now / 1_000,
		later: (milliseconds, work) => void timers.push({ at: now + milliseconds, work }),
		logger: { log: (_level, _message, fields) => void logged.push(fields) },
	};
	const pools = [0, 1].map((worker) => new SharedPool({ name: 'output', bytesMax: 100, worker, workers: 2, counters }, ports));
	const pass = (milliseconds: number, step = 10): void => {
		for (const end = now + milliseconds; now < end; ) {
			now += step;
			const due = timers.filter(({ at }) => at <= now);
			timers = timers.filter(({ at }) => at > now);
			for (const { work } of due) {
				work();
			}
		}
	};
	const reserve = (worker: number, name: string, bytes: number) => {
		const account = pools[worker].open({ remoteAddress: name, evict: () => events.push(`${name} evicted`) });
		account.reserve(bytes, () => events.push(`${name} granted`));
		return account;
	};
	return { pools, events, logged, pass, reserve };
}

test('memory pool: one worker can use the whole pool, and another then waits until memory is released', () => {
	const { events, pass, reserve } = open();
	const holder = reserve(0, 'holder', 100);
	const waiter = reserve(1, 'waiter', 30);
	pass(1_000);
	assert.deepEqual([holder.bytes, waiter.bytes], [100, 0]);
	holder.release(30);
	pass(10);
	assert.deepEqual([events, waiter.bytes], [['waiter granted'], 30]);
});

test('memory pool: small reservations of another worker do not starve a large one', () => {
	const { events, pass, reserve } = open();
	const holder = reserve(0, 'holder', 50);
	reserve(1, 'large', 95);
	reserve(0, 'small', 10);
	holder.close();
	pass(100);
	assert.deepEqual(events, ['large granted']);
});

test('memory pool: a reservation that exceeds the pool is granted once the pool is empty', () => {
	const { events, pass, reserve } = open();
	const holder = reserve(0, 'holder', 1);
	reserve(1, 'huge', 500);
	holder.close();
	pass(10);
	assert.deepEqual(events, ['huge granted']);
});

test('memory pool: closed accounts leave no bytes and no waiters', () => {
	const { pools, events, pass, reserve } = open();
	for (const account of [reserve(0, 'holder', 100), reserve(0, 'waiter', 100)]) {
		account.close();
		account.charge(5);
	}
	pass(100);
	assert.deepEqual([pools[1].usedBytes, pools[0].waiters, events], [0, 0, []]);
});

test('memory pool: a stalled stream stays for as long as no other stream waits', () => {
	const { events, pass, reserve } = open();
	const stalled = reserve(0, 'stalled', 100);
	stalled.awaitClient();
	stalled.reserve(10, () => {});
	pass(600_000);
	assert.deepEqual(events, []);
});

test('memory pool: only the longest stall of any worker is evicted, after 10 s, and is logged', () => {
	const { events, logged, pass, reserve } = open();
	reserve(1, 'older', 50).awaitClient();
	pass(1_000);
	reserve(0, 'newer', 50).awaitClient();
	reserve(0, 'waiter', 50);
	pass(8_900);
	assert.deepEqual(events, []);
	pass(60_000);
	assert.deepEqual(events, ['older evicted', 'waiter granted']);
	assert.deepEqual(logged, [{ pool: 'output', remote: 'older', bytes: 50, 'stalled-seconds': 10 }]);
});

test('memory pool: streams that make progress or wait for the server are not evicted', () => {
	const { events, pass, reserve } = open();
	const slow = reserve(0, 'slow', 50);
	reserve(0, 'executing', 50);
	reserve(1, 'waiter', 50);
	for (let i = 0; i < 10; i++) {
		slow.awaitClient();
		pass(9_000);
	}
	assert.deepEqual(events, []);
});

test('memory pool: a pause of the member is not taken for a stall of its client', () => {
	const { events, pass, reserve } = open();
	reserve(0, 'reader', 100).awaitClient();
	reserve(0, 'waiter', 50);
	pass(30_000, 30_000);
	assert.deepEqual(events, []);
});
