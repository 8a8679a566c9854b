import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { CODES } from '../../../../src/base/error-codes.ts';
import { etcdserverpb, mvccpb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { longFromNumber } from '../../../../src/protocol/etcdpb/long-id.ts';
import type { ApiWorker } from '../../../../src/protocol/interfaces/api-worker.ts';
import type { TailBatch } from '../../../../src/protocol/interfaces/key-tail.ts';
import type { WatchListener, WatchRequest } from '../../../../src/protocol/interfaces/watches.ts';
import { KeyTail, startAfter, type TailStart } from '../../../../src/server/dashboard/key-tail.ts';

const RANGE = { key: Buffer.from('a/'), rangeEnd: Buffer.from('a0') };
const FROM_NOW: TailStart = { revision: 0, hasGap: false };
/** Longer than the batching delay, and half as long as a suspension. */
const LATER_MS = 500;

/** A KeyTail with a fake watch, for use with mock timers. */
class Fixture {
	readonly created: WatchRequest[] = [];
	readonly sent: TailBatch[] = [];
	closes = 0;
	reconnects = 0;
	code: number = CODES.ok.code;
	hasCapacity = true;
	#listener: WatchListener | null = null;
	readonly tail: KeyTail;

	constructor(code: number = CODES.ok.code, start = FROM_NOW) {
		this.code = code;
		const open = (listener: WatchListener) => {
			this.#listener = listener;
			const nothing = (): void => {};
			const close = (): void => {
				this.closes += 1;
			};
			return { create: (request: WatchRequest) => void this.created.push(request), cancel: nothing, progress: nothing, drained: nothing, close };
		};
		const send = (batch: TailBatch): boolean => {
			if (this.hasCapacity) {
				this.sent.push(batch);
			}
			return this.hasCapacity;
		};
		const reconnect = (): void => {
			this.reconnects += 1;
		};
		this.tail = new KeyTail(RANGE, start, { worker: { watches: { open } } as unknown as ApiWorker, authorize: () => this.code, send, reconnect });
	}

	put(revision: number, value: Uint8Array = Buffer.from('v')): boolean | undefined {
		const kv = { key: Buffer.from('a/b'), value, mod_revision: longFromNumber(revision), version: longFromNumber(1) };
		return this.receive({ events: [{ type: mvccpb.Event.EventType.PUT, kv }] });
	}

	receive(response: etcdserverpb.WatchResponse.$Properties): boolean | undefined {
		return this.#listener?.response(etcdserverpb.WatchResponse.encode(response).finish());
	}
}

function tailTest(title: string, body: (later: () => void) => void): void {
	test(`api: key tail: ${title}`, () => {
		mock.timers.enable({ apis: ['setTimeout'] });
		try {
			body(() => mock.timers.tick(LATER_MS));
		} finally {
			mock.timers.reset();
		}
	});
}

tailTest('watches the prefix from now on, and reports changes in order', (later) => {
	const fixture = new Fixture();
	assert.deepEqual(
		fixture.created.map(({ key, rangeEnd, startRevision }) => ({ key, rangeEnd, startRevision })),
		[{ ...RANGE, startRevision: 0 }],
	);
	fixture.put(2);
	fixture.put(3);
	fixture.receive({ events: [{ type: mvccpb.Event.EventType.DELETE, kv: { key: Buffer.from('a/b'), mod_revision: longFromNumber(4) } }] });
	later();
	assert.deepEqual(
		fixture.sent.map(({ rows }) => rows.map(({ type, revision }) => [type, revision])),
		[
			[
				['put', 2],
				['put', 3],
				['delete', 4],
			],
		],
	);
});

tailTest('too many changes suspend the watch, and a gap is reported before and after the suspension', (later) => {
	const fixture = new Fixture();
	for (let revision = 2; fixture.closes === 0; revision++) {
		assert.equal(fixture.put(revision), true, 'the tail applied backpressure to the watch');
	}
	later();
	assert.equal(fixture.created.length, 1);
	later();
	later();
	fixture.receive({ created: true, header: { revision: longFromNumber(900) } });
	later();
	assert.deepEqual(
		fixture.sent.map(({ rows, revision, hasGap }) => [rows.length, revision, hasGap]),
		[
			[200, 202, true],
			[0, 900, true],
		],
	);
	assert.deepEqual(
		fixture.created.map(({ startRevision }) => startRevision),
		[0, 0],
	);
});

tailTest('large values suspend the watch, which stays suspended while the dashboard reads nothing', (later) => {
	const fixture = new Fixture();
	fixture.hasCapacity = false;
	fixture.put(2, Buffer.alloc(2_000_000));
	for (let i = 0; i < 10; i++) {
		later();
	}
	assert.deepEqual([fixture.closes, fixture.created.length], [1, 1]);
});

tailTest('a compaction that overtakes the watch is a gap, not an error', (later) => {
	const fixture = new Fixture();
	fixture.receive({ canceled: true, compact_revision: longFromNumber(9) });
	later();
	assert.deepEqual(
		fixture.sent.map(({ hasGap, problem }) => [hasGap, problem]),
		[[true, '']],
	);
});

tailTest('a reconnecting dashboard resumes from its last revision, even if nothing had changed', (later) => {
	const first = new Fixture();
	first.receive({ created: true, header: { revision: longFromNumber(7) } });
	later();
	assert.deepEqual([first.sent[0]?.rows, first.sent[0]?.revision], [[], 7]);
	const state = { revision: 9, compactRevision: 3 };
	const second = new Fixture(CODES.ok.code, startAfter(7, state));
	second.receive({ created: true, header: { revision: longFromNumber(9) } });
	later();
	second.put(8);
	later();
	assert.deepEqual([second.created[0]?.startRevision, second.sent.map(({ revision }) => revision)], [8, [7, 8]]);
	assert.deepEqual(startAfter(0, state), FROM_NOW);
});

tailTest('revisions that are compacted or too many to replay are reported as a gap, once', (later) => {
	const start = { revision: 0, hasGap: true };
	assert.deepEqual(startAfter(7, { revision: 200, compactRevision: 8 }), start);
	assert.deepEqual(startAfter(7, { revision: 1_000_000, compactRevision: 0 }), start);
	assert.deepEqual(startAfter(7, { revision: 3, compactRevision: 0 }), start, 'a restored store');
	const fixture = new Fixture(CODES.ok.code, start);
	for (const revision of [1_000_001, 1_000_002]) {
		fixture.put(revision);
		later();
	}
	assert.deepEqual(
		fixture.sent.map(({ hasGap }) => hasGap),
		[true, false],
	);
});

tailTest('a large value is truncated', (later) => {
	const fixture = new Fixture();
	fixture.put(2, Buffer.alloc(1_000_000, 'x'));
	later();
	const [row] = fixture.sent[0]?.rows ?? [];
	assert.deepEqual([row?.valueBytes, Buffer.from(row?.value ?? '', 'base64').toString()], [1_000_000, 'x'.repeat(512)]);
});

tailTest('a user without read permission gets an error and no watch', (later) => {
	const fixture = new Fixture(CODES.permission_denied.code);
	later();
	assert.deepEqual([fixture.created, fixture.sent], [[], [{ rows: [], revision: 0, hasGap: false, problem: CODES.permission_denied.text }]]);
});

tailTest('after a permission change nothing more is sent, and the dashboard must reconnect', (later) => {
	const fixture = new Fixture();
	fixture.put(2);
	fixture.code = CODES.auth_old_revision.code;
	later();
	assert.deepEqual([fixture.sent, fixture.reconnects, fixture.closes], [[], 1, 1]);
});

tailTest('a canceled watch reports its reason and is closed', (later) => {
	const fixture = new Fixture();
	fixture.receive({ canceled: true, cancel_reason: 'because' });
	later();
	assert.deepEqual([fixture.sent.map(({ problem }) => problem), fixture.closes], [['because'], 1]);
});

tailTest('closing the tail closes its watch', (later) => {
	const fixture = new Fixture();
	fixture.put(2);
	fixture.tail.close();
	later();
	assert.deepEqual([fixture.sent, fixture.closes], [[], 1]);
});
