/** The real HTTP/2 engine on real sockets: whatever the message sizes, window updates and pauses, everything arrives once the client reads again. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { RpcStream, RpcStreamEvents } from '../../../../../src/protocol/interfaces/rpc-engine.ts';
import { WindowedConnection } from '../../../../support/clients/windowed-stream.ts';
import { eventually } from '../../../../support/eventually.ts';
import fc from '../../../../support/fast-check.ts';
import { testSeed } from '../../../../support/seed.ts';
import { openRawServer } from './raw-connection.ts';

const SEED = testSeed();
const RUNS = Number(process.env['RUNS'] ?? 60);
const STREAMS = 3;
const WIDE_OPEN = 2 ** 28;

/** Sends until `send` returns false, then waits for `drained`. Like a watch, it also sends messages that were already in flight. */
class Producer implements RpcStreamEvents {
	readonly sizes: number[] = [];
	readonly #stream: RpcStream;
	#sent = 0;
	#isWaiting = false;

	constructor(stream: RpcStream) {
		this.#stream = stream;
	}

	produce(bytes: number, isInFlight: boolean): void {
		this.sizes.push(bytes);
		if (isInFlight) {
			this.#sendOne();
		}
		this.#sendAll();
	}

	drained(): void {
		this.#isWaiting = false;
		this.#sendAll();
	}

	message(): void {}
	halfClosed(): void {}
	canceled(): void {}

	#sendAll(): void {
		while (!this.#isWaiting && this.#sent < this.sizes.length) {
			this.#sendOne();
		}
	}

	#sendOne(): void {
		const message = Buffer.alloc(this.sizes[this.#sent] as number, this.#sent);
		this.#sent += 1;
		this.#isWaiting = !this.#stream.send(message) || this.#isWaiting;
	}
}

const producers: Producer[] = [];
const open = (stream: RpcStream): Producer => producers[producers.push(new Producer(stream)) - 1] as Producer;
const server = await openRawServer({ '/test/Stream': { shape: 'stream', open } });
after(() => server.close());

/** Most sizes are near the thresholds at which a stream is blocked and released. */
const between = (min: number, max: number) => fc.noBias(fc.integer({ min, max }));
const bytes = fc.oneof(between(1, 100), between(1_000, 40_000), between(30_000, 110_000), between(60_000, 140_000));
const stream = between(0, STREAMS - 1);
const step = fc.oneof(
	{ weight: 8, arbitrary: fc.record({ kind: fc.constant('produce' as const), stream, bytes, isInFlight: fc.boolean() }) },
	{ weight: 1, arbitrary: fc.record({ kind: fc.constant('produce' as const), stream, bytes: between(1e6, 6e6), isInFlight: fc.boolean() }) },
	{ weight: 6, arbitrary: fc.record({ kind: fc.constant('stream window' as const), stream, bytes }) },
	{ weight: 4, arbitrary: fc.record({ kind: fc.constant('connection window' as const), bytes: fc.oneof(bytes, between(1e6, 9e6)) }) },
	{ weight: 1, arbitrary: fc.record({ kind: fc.constant('settings' as const), bytes: fc.constantFrom(0, 1_000, 65_535, 8e6) }) },
	{ weight: 2, arbitrary: fc.record({ kind: fc.constantFrom('pause' as const, 'resume' as const) }) },
);
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

async function play(initialWindow: number, steps: readonly Step[]): Promise<void> {
	producers.length = 0;
	const connection = new WindowedConnection(server.port, initialWindow);
	const { socket } = connection.caller;
	const received = Array.from({ length: STREAMS }, (): string[] => []);
	const streams = received.map((list) => connection.open('/test/Stream', (message) => list.push(`${message.length} of ${message.at(-1)}`)));
	try {
		await eventually(() => producers.length === STREAMS, { what: 'the streams to open', everyMs: 1 });
		for (const each of steps) {
			if (each.kind === 'produce') {
				producers[each.stream]?.produce(each.bytes, each.isInFlight);
			} else if (each.kind === 'stream window') {
				streams[each.stream]?.grant(each.bytes);
			} else if (each.kind === 'connection window') {
				connection.grant(each.bytes);
			} else if (each.kind === 'settings') {
				connection.setInitialWindow(each.bytes);
			} else {
				socket[each.kind]();
			}
			await setImmediate();
			await setImmediate();
		}
		socket.resume();
		connection.grant(WIDE_OPEN);
		for (const each of streams) {
			each.grant(WIDE_OPEN);
		}
		const expected = producers.map(({ sizes }) => sizes.map((size, i) => `${size} of ${i}`));
		await eventually(() => received.flat().length >= expected.flat().length, { what: 'all messages', everyMs: 1, withinMs: 30_000 });
		assert.deepEqual(received, expected);
	} finally {
		socket.destroy();
	}
}

test('front: http2: backpressure: every message arrives in order once the client reads again', async () => {
	const property = fc.property(fc.constantFrom(0, 1_000, 65_535), fc.array(step, { minLength: 20, maxLength: 60 }), play);
	// Shrinking would wait for the deadline again at every step.
	await fc.assert(property, { seed: SEED, numRuns: RUNS, endOnFailure: true });
});
