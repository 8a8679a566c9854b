/** A memory pool that two workers share, in virtual time. By default, it has 100 bytes besides its headroom. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UNAUTHENTICATED_CALLERS } from '../../../../src/protocol/interfaces/memory-pool.ts';
import { newPoolCounters, SharedPool } from '../../../../src/runtime/shared-limits/memory-pool.ts';

function open(mainBytes = 100, name = 'output') {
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
	const pools = [0, 1].map((worker) => new SharedPool({ name, bytesMax: (mainBytes * 8) / 7, worker, workers: 2, counters }, ports));
	const pass = (milliseconds: number, step = 10): void => {
		for (const end = now + milliseconds; now < end;) {
			now += step;
			const due = timers.filter(({ at }) => at <= now);
			timers = timers.filter(({ at }) => at > now);
			for (const { work } of due) {
				work();
			}
		}
	};
	const reserve = (worker: number, name: string, bytes: number, connection = {}) => {
		const account = pools[worker].open({ connection, remoteAddress: name, evict: () => events.push(`${name} evicted`) });
		account.reserve(bytes, () => events.push(`${name} granted`));
		return account;
	};
	/** Opens many streams on one connection. Those that get memory wait for the client. */
	const bulk = (count: number, bytes: number) => {
		const connection = {};
		const accounts = Array.from({ length: count }, () => reserve(0, 'bulk', bytes, connection));
		for (const account of accounts.filter((each) => each.bytes > 0)) {
			account.awaitClient();
		}
		return { connection, accounts, share: pools[0].shareOf(connection) };
	};
	return { pools, events, logged, pass, reserve, bulk };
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

test('memory pool: a stalled stream stays for as long as no other connection waits', () => {
	const { events, pass, reserve } = open();
	const connection = {};
	reserve(0, 'stalled', 100, connection).awaitClient();
	reserve(0, 'next', 10, connection);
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

test('memory pool: a connection holds a quarter of what it leaves free, and its next stream follows a release', () => {
	const { pools, pass, bulk } = open();
	const { accounts } = bulk(30, 5);
	assert.equal(pools[0].usedBytes, 20);
	accounts[0].close();
	pass(10);
	assert.deepEqual([accounts[4].bytes, accounts[5].bytes], [5, 0]);
});

test('memory pool: ten bulk connections leave room for a reservation of their size', () => {
	const { reserve, bulk } = open();
	for (let i = 0; i < 10; i++) {
		bulk(100, 4);
	}
	assert.equal(reserve(1, 'bystander', 4).bytes, 4);
});

test('memory pool: a moderate reservation passes any number of large ones', () => {
	const { reserve } = open();
	for (let i = 0; i < 1_000; i++) {
		reserve(i % 2, 'large', 4);
	}
	assert.equal(reserve(0, 'moderate', 1).bytes, 1);
});

test('memory pool: only a much smaller reservation passes the queue of its own connection', () => {
	const { reserve, bulk } = open(1_000);
	const { connection } = bulk(100, 10);
	assert.deepEqual([reserve(0, 'similar', 9, connection).bytes, reserve(0, 'smaller', 5, connection).bytes], [0, 5]);
});

test('memory pool: progress on one stream counts for its whole connection, unless the link is not the bottleneck', () => {
	for (const [bottleneck, expected] of [
		['connection', []],
		['streams', ['bulk evicted', 'waiter granted']],
	]) {
		const { events, pass, reserve, bulk } = open();
		const { accounts, share } = bulk(2, 10);
		share.bottleneck = () => bottleneck;
		reserve(1, 'waiter', 90);
		for (let i = 0; i < 10; i++) {
			pass(9_000);
			accounts[0].awaitClient();
		}
		assert.deepEqual(events, expected);
	}
});

test('memory pool: the stall clock stops while the member is the slow side', () => {
	const { events, pass, reserve, bulk } = open();
	const { share } = bulk(1, 100);
	reserve(0, 'waiter', 50);
	pass(5_000);
	share.bottleneck = () => 'member';
	pass(60_000);
	share.bottleneck = () => 'connection';
	pass(4_500);
	assert.deepEqual(events, []);
	pass(1_000);
	assert.deepEqual(events, ['bulk evicted', 'waiter granted']);
});

test('memory pool: the waiters of an evicted connection do not inherit its memory', () => {
	const { pools, pass, reserve, bulk } = open();
	bulk(30, 10);
	const waiter = reserve(0, 'waiter', 100);
	pass(10_500);
	assert.deepEqual([waiter.bytes, pools[0].waiters], [100, 0]);
});

test('memory pool: uploads with a raised cap use the overdraft first, and never exceed it', () => {
	const { pools, pass, reserve, bulk } = open(700, 'input');
	const { share } = bulk(1_000, 50);
	const raise = (times: number): void => {
		for (let i = 0; i < times; i++) {
			share.raiseCap();
			pass(10);
		}
	};
	raise(2);
	const bystander = reserve(1, 'bystander', 600);
	assert.deepEqual([share.bytes, bystander.bytes], [550, 600]);
	bystander.close();
	raise(10);
	assert.equal(pools[0].usedBytes, 700 + 800);
});

test('memory pool: a stalled unauthenticated caller is evicted for another, although the pool has free memory', () => {
	const { events, pass, reserve } = open(100, 'input');
	reserve(0, 'stalled', 20, UNAUTHENTICATED_CALLERS).awaitClient();
	reserve(0, 'login', 20, UNAUTHENTICATED_CALLERS);
	pass(11_000);
	assert.deepEqual(events, ['stalled evicted', 'login granted']);
});
