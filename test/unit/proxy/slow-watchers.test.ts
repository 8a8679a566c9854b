/** Proxy clients that do not read their events: they delay no other client, and miss nothing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { makeHeaderIds } from '../../../src/protocol/etcdpb/response-header.ts';
import type { WatchStream } from '../../../src/protocol/interfaces/watches.ts';
import { makeKeyspace } from '../../../src/proxy/translations.ts';
import { ProxyWatches } from '../../../src/proxy/watch/watches.ts';
import { eventually } from '../../support/eventually.ts';
import { FakeCluster } from './fake-cluster.ts';

const VALUE_BYTES = 100_000;
/** One count that fits the proxy's event buffer, and one that exceeds it. */
const EVENTS = [60, 260];

class Client {
	readonly revisions: number[] = [];
	isReading: boolean;
	readonly stream: WatchStream;

	constructor(watches: ProxyWatches, isReading: boolean, startRevision = 2) {
		this.isReading = isReading;
		const listener = {
			response: (bytes: Uint8Array) => {
				this.revisions.push(...pb.WatchResponse.decode(bytes).events.map(({ kv }) => Number(kv?.mod_revision)));
				return this.isReading;
			},
			ended: () => {},
		};
		const stream = watches.open(listener);
		assert.ok(typeof stream !== 'number');
		this.stream = stream;
		const flags = { noPut: false, noDelete: false, prevKv: false, fragment: false, progressNotify: false };
		const request = { watchId: 0n, key: Buffer.from('k'), rangeEnd: new Uint8Array(0), startRevision, ...flags };
		watches.create(stream, request, { ids: makeHeaderIds(1n, 2n), revision: 1, term: 1 }, { token: '', listener });
	}

	/** Signals capacity, as an HTTP/2 connection does when it drains. */
	resume(): void {
		this.isReading = true;
		this.stream.drained();
	}
}

for (const count of EVENTS) {
	test(`proxy: watches: ${count} large events: a stalled client is sent few of them, and all of them once it reads again`, async () => {
		const cluster = new FakeCluster();
		cluster.valueBytes = VALUE_BYTES;
		const watches = new ProxyWatches({ channel: cluster.channel, keyspace: makeKeyspace(new Uint8Array(0)), broken: () => {} });
		const [slow, quick] = [new Client(watches, false), new Client(watches, true)];
		const due = Array.from({ length: count }, (_, i) => i + 2);
		for (const _ of due) {
			cluster.write('k', false);
			await new Promise((resolve) => setImmediate(resolve));
		}
		await eventually(() => quick.revisions.length === count, { what: 'all events at the fast client', everyMs: 5 });
		assert.ok(slow.revisions.length < count / 2, `${slow.revisions.length} events were sent to the stalled client`);
		slow.resume();
		await eventually(() => slow.revisions.length >= count, { what: 'all events at the slow client', everyMs: 5 });
		assert.deepEqual([slow.revisions, quick.revisions], [due, due]);
		watches.close();
	});
}

test('proxy: watches: a watcher of old revisions skips none when it is created while a progress request is in flight', async () => {
	const cluster = new FakeCluster();
	for (let i = 0; i < 3; i++) {
		cluster.write('k', false);
	}
	const watches = new ProxyWatches({ channel: cluster.channel, keyspace: makeKeyspace(new Uint8Array(0)), broken: () => {} });
	try {
		const live = new Client(watches, true, 4);
		await eventually(() => live.revisions.length === 1, { what: 'the last event at the live watcher', everyMs: 5 });
		live.stream.progress();
		const historical = new Client(watches, true, 2);
		cluster.write('k', false);
		await new Promise((resolve) => setImmediate(resolve));
		cluster.write('k', false);
		await eventually(() => historical.revisions.includes(6), { what: 'the last event at the new watcher', everyMs: 5 });
		assert.deepEqual(historical.revisions, [2, 3, 4, 5, 6]);
	} finally {
		watches.close();
	}
});
