/** Tests that light clients are read ahead of heavy ones: runtime/scheduling/read-scheduler.ts in isolation, and in a flooded gRPC engine. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { READ_ADDRESSES_KEPT_MAX } from '../../../../src/base/limits.ts';
import type { RpcMethod } from '../../../../src/protocol/interfaces/rpc-engine.ts';
import { ReadScheduler } from '../../../../src/runtime/scheduling/read-scheduler.ts';
import { eventually } from '../../../support/eventually.ts';
import { block, END_HEADERS, END_STREAM, frame, openRawServer, RawCaller, TYPE } from '../../server/transport/http2/raw-connection.ts';

/** A fake event loop whose connections receive input measured in milliseconds of work. It records the order of the slices per iteration. */
class Loop {
	readonly #soon: (() => void)[] = [];
	readonly #scheduler: ReadScheduler;
	seen: string[] = [];
	now = 0;

	constructor(connectionsMax = Number.POSITIVE_INFINITY) {
		this.#scheduler = new ReadScheduler(
			{
				now: () => this.now,
				soon: (each) => void this.#soon.push(each),
				after: (milliseconds, each) => {
					this.#soon.push(() => {
						this.now += milliseconds;
						each();
					});
				},
			},
			connectionsMax,
		);
	}

	/** Returns a function that adds input. `debt` is the later work that each millisecond of reading causes. */
	open(address: string, name: string, debt = 0): (milliseconds: number, bytes?: number) => void {
		let left = 0;
		const readUntil = (until: number): boolean => {
			const took = Math.max(0, Math.min(left, until - this.now));
			this.now += took;
			left -= took;
			reads.charge(debt * took);
			this.seen.push(`${name}:${Math.round(100 * took)}`);
			return left > 1e-9;
		};
		const reads = this.#scheduler.open(address, { readUntil });
		return (milliseconds, bytes = 10_000) => {
			left += milliseconds;
			reads.receive(bytes);
		};
	}

	/** Runs until idle, or up to the given number of iterations. */
	run(iterations = 1_000): string {
		for (let i = 0; i < iterations && this.#soon.length > 0; i++) {
			this.seen.push('|');
			this.#soon.shift()?.();
		}
		return this.seen.splice(0).join(' ');
	}
}

test('read scheduler: input beyond one slice waits, and addresses alternate, the least read first', () => {
	const loop = new Loop();
	const [a, b] = [loop.open('192.0.2.1', 'a'), loop.open('192.0.2.2', 'b')];
	a(3);
	b(2);
	assert.equal(loop.run(), 'a:100 b:100 | a:100 | b:100 | a:100');
});

test('read scheduler: connections of one address share its slice, the least read first', () => {
	const loop = new Loop();
	const [a, b, c] = [loop.open('192.0.2.1', 'a'), loop.open('192.0.2.1', 'b'), loop.open('192.0.2.1', 'c')];
	a(2.5);
	b(0.5);
	c(0.25);
	assert.equal(loop.run(), 'a:100 | b:50 c:25 a:25 | a:100 | a:25');
});

test('read scheduler: a heavy client gets short slices while light clients are active, and full ones afterwards', () => {
	const loop = new Loop();
	const [flood, light] = [loop.open('192.0.2.1', 'flood'), loop.open('192.0.2.2', 'light')];
	flood(100);
	loop.run(20);
	light(0.05, 100);
	assert.equal(loop.run(3), 'light:5 | flood:25 | flood:25 | flood:25');
	loop.now += 100;
	assert.match(loop.run(), /^\| flood:100 \|/);
});

test('read scheduler: a client is not throttled for its own earlier light traffic', () => {
	const loop = new Loop();
	const flood = loop.open('192.0.2.1', 'flood');
	flood(0.05, 100);
	flood(4);
	assert.equal(loop.run(), 'flood:5 flood:100 | flood:100 | flood:100 | flood:100');
});

test("read scheduler: a heavy client is throttled for another client's earlier light traffic", () => {
	const loop = new Loop();
	const [flood, light] = [loop.open('192.0.2.1', 'flood'), loop.open('192.0.2.2', 'light')];
	light(0.05, 100);
	flood(0.05, 100);
	flood(4);
	assert.match(loop.run(), /flood:25 \| flood:25$/);
});

test('read scheduler: a client that causes later work gets a tenth of the time while a light client is active, and all of it afterwards', () => {
	const loop = new Loop();
	const [maker, light] = [loop.open('192.0.2.1', 'maker', 4), loop.open('192.0.2.2', 'light')];
	maker(1_000);
	loop.run(5);
	let read = 0;
	const began = loop.now;
	while (loop.now < began + 1_000) {
		light(0.01, 100);
		read += [...loop.run(2).matchAll(/maker:(\d+)/g)].reduce((sum, [, each]) => sum + Number(each) / 100, 0);
	}
	// Each millisecond of reading causes four of later work.
	assert.ok(read > 15 && read < 40, `read for ${read} ms of a second`);
	loop.now += 100;
	assert.match(loop.run(4), /maker:100 \| maker:100/);
});

const FLOOD = 100_000;
const WORK_MILLISECONDS = 0.01;

test("read scheduler: a call gets its response while another client's flood is still being read", async (t) => {
	let handled = 0;
	const count = (): void => {
		handled += 1;
		for (const end = performance.now() + WORK_MILLISECONDS; performance.now() < end;);
	};
	const flooded: RpcMethod = { shape: 'stream', open: () => ({ message: count, halfClosed: () => {}, drained: () => {}, canceled: () => {} }) };
	const when: RpcMethod = { shape: 'unary', handle: (_bytes, call) => call.succeed(Buffer.from(String(handled))) };
	const server = await openRawServer({ '/flooded': flooded, '/when': when });
	t.after(() => server.close());
	const [flooder, caller] = [RawCaller.open(server.port), RawCaller.open(server.port)];
	await caller.waitForFrame(({ type }) => type === TYPE.settings);
	const message = frame(TYPE.data, 0, 1, Buffer.alloc(5));
	flooder.send(frame(TYPE.headers, END_HEADERS, 1, block('/flooded')), Buffer.alloc(FLOOD * message.length, message));
	while (handled === 0) {
		await new Promise((resolve) => setImmediate(resolve));
	}
	const before = handled;
	caller.call(1, '/when', Buffer.alloc(0));
	const meanwhile = Number((await caller.response(1))?.subarray(5).toString()) - before;
	assert.ok(meanwhile < FLOOD / 50, `${meanwhile} of ${FLOOD} were handled first`);
});

test("read scheduler: a call gets its response while another client's frame of many messages is being read, and all are read in order", async (t) => {
	const handled: number[] = [];
	const take = (bytes: Uint8Array): void => {
		handled.push(Buffer.from(bytes).readUInt16BE());
		for (const end = performance.now() + 0.1; performance.now() < end;);
	};
	let ends = 0;
	const halfClosed = (): void => {
		ends += 1;
	};
	const flooded: RpcMethod = { shape: 'stream', open: () => ({ message: take, halfClosed, drained: () => {}, canceled: () => {} }) };
	const when: RpcMethod = { shape: 'unary', handle: (_bytes, call) => call.succeed(Buffer.from(String(handled.length))) };
	const server = await openRawServer({ '/flooded': flooded, '/when': when });
	t.after(() => server.close());
	const [flooder, caller] = [RawCaller.open(server.port), RawCaller.open(server.port)];
	await caller.waitForFrame(({ type }) => type === TYPE.settings);
	const messages = Array.from({ length: 2_000 }, (_, i) => Buffer.of(0, 0, 0, 0, 2, i >> 8, i & 255));
	flooder.send(frame(TYPE.headers, END_HEADERS, 1, block('/flooded')), frame(TYPE.data, END_STREAM, 1, Buffer.concat(messages)));
	await eventually(() => handled.length > 0, { what: 'the first message' });
	const before = handled.length;
	caller.call(1, '/when', Buffer.alloc(0));
	const meanwhile = Number((await caller.response(1))?.subarray(5).toString()) - before;
	assert.ok(meanwhile < messages.length / 4, `${meanwhile} of ${messages.length} were handled first`);
	await eventually(() => ends === 1, { what: 'the end of the request' });
	assert.deepEqual(
		handled,
		messages.map((_, i) => i),
	);
});

test('read scheduler: an address is forgotten only after its last connection has closed', () => {
	const scheduler = new ReadScheduler({ now: () => 0, soon: () => {}, after: () => {} });
	const open = (address) => scheduler.open(address, { readUntil: () => false });
	const openOthers = () => Array.from({ length: READ_ADDRESSES_KEPT_MAX }, (_, i) => open(`10.1.${i >> 8}.${i & 255}`));
	const first = open('10.0.0.1');
	const others = openOthers();
	const second = open('10.0.0.1');
	assert.equal(second.address, first.address);
	for (const reads of [first, ...others, second]) {
		reads.close();
	}
	const reconnected = open('10.0.0.1');
	assert.equal(reconnected.address, first.address);
	for (const reads of [reconnected, ...openOthers()]) {
		reads.close();
	}
	assert.notEqual(open('10.0.0.1').address, first.address);
});

test('read scheduler: if too many connections wait, the oldest is read at once, and the newest waits', () => {
	const loop = new Loop(2);
	const [a, b, c] = ['a', 'b', 'c'].map((name) => loop.open('192.0.2.1', name));
	a(3);
	b(0.5);
	c(0.25);
	assert.equal(loop.run(), 'a:100 a:200 | b:50 c:25');
	// The finished connections no longer count.
	a(2);
	b(0.5);
	assert.deepEqual(loop.seen, ['a:100']);
});
