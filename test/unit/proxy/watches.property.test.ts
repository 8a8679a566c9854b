/** Random watchers on a proxy whose upstream streams break and whose cluster is compacted. Each must receive its events exactly once, in order. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../src/base/random.ts';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { makeHeaderIds } from '../../../src/protocol/etcdpb/response-header.ts';
import type { WatchStream } from '../../../src/protocol/interfaces/watches.ts';
import { makeKeyspace } from '../../../src/proxy/translations.ts';
import { ProxyWatches } from '../../../src/proxy/watch/watches.ts';
import { eventually } from '../../support/eventually.ts';
import { testSeeds } from '../../support/seed.ts';
import { FakeCluster, type HistoryEvent, isIn } from './fake-cluster.ts';

const RUNS = Number(process.env['RUNS'] ?? 6);
const STEPS = 120;
const KEYS = ['a', 'b', 'b/1', 'b/2', 'c'];
const RANGES = [
	['a', null],
	['b/1', null],
	['b', 'c'],
	['b/', 'b0'],
	['a', ''],
] as const;

class Client {
	readonly received: { readonly revision: number; readonly key: string; readonly isDelete: boolean }[] = [];
	readonly range: (typeof RANGES)[number];
	readonly noPut: boolean;
	readonly start: number;
	readonly stream: WatchStream;
	readonly problems: string[] = [];
	isCanceled = false;
	isEnded = false;
	awaitsProgress = false;
	/** The revision after which the client would resume. */
	#reached: number;

	constructor(watches: ProxyWatches, cluster: FakeCluster, random: SeededRandom) {
		this.range = RANGES[random.below(RANGES.length)] ?? RANGES[0];
		this.noPut = random.below(4) === 0;
		const isHistorical = random.below(2) === 0;
		const startRevision = isHistorical ? Math.max(1, cluster.compacted, cluster.revision - random.below(20)) : 0;
		this.start = isHistorical ? startRevision : cluster.revision + 1;
		this.#reached = this.start - 1;
		const listener = { response: (bytes: Uint8Array) => this.onResponse(bytes), ended: () => Object.assign(this, { isEnded: true }) };
		const stream = watches.open(listener);
		assert.ok(typeof stream !== 'number');
		this.stream = stream;
		const [lo, hi] = this.range;
		const rangeEnd = hi === null ? Buffer.alloc(0) : hi === '' ? Buffer.alloc(1) : Buffer.from(hi);
		const flags = { noPut: this.noPut, noDelete: false, prevKv: false, fragment: false, progressNotify: false };
		const request = { watchId: 0n, key: Buffer.from(lo), rangeEnd, startRevision, ...flags };
		const checked = { ids: makeHeaderIds(1n, 2n), revision: cluster.revision, term: 3 };
		watches.create(stream, request, checked, { token: '', listener });
	}

	onResponse(bytes: Uint8Array): boolean {
		const { header, events, created, canceled } = pb.WatchResponse.decode(bytes);
		this.isCanceled ||= canceled;
		if (created || canceled) {
			return true;
		}
		const revisions = events.map(({ kv }) => Number(kv?.mod_revision));
		const revision = Number(header?.revision);
		if (revision < this.#reached || revisions.some((each) => each <= this.#reached || each > revision)) {
			this.problems.push(`a response at revision ${revision} with the events [${revisions}] followed revision ${this.#reached}`);
		}
		this.#reached = revisions.at(-1) ?? revision;
		this.awaitsProgress &&= events.length > 0;
		for (const { type, kv } of events) {
			this.received.push({ revision: Number(kv?.mod_revision), key: String(Buffer.from(kv?.key ?? [])), isDelete: type === 1 });
		}
		return true;
	}

	requestProgress(): void {
		this.awaitsProgress = true;
		this.stream.progress();
	}

	expected(cluster: FakeCluster): readonly HistoryEvent[] {
		const [lo, hi] = this.range;
		return cluster.history.filter(({ revision, key, isDelete }) => revision >= this.start && isIn({ lo, hi }, key) && !(this.noPut && !isDelete));
	}
}

for (const seed of testSeeds(RUNS)) {
	test(`proxy: watches: seed ${seed}: each watcher receives its events once and in order, despite broken streams`, async (t) => {
		const random = new SeededRandom(seed);
		const cluster = new FakeCluster();
		const watches = new ProxyWatches({
			channel: cluster.channel,
			keyspace: makeKeyspace(new Uint8Array(0)),
			broken: () => {},
			tickMilliseconds: 1,
		});
		t.after(() => watches.close());
		const clients: Client[] = [];
		for (let step = 0; step < STEPS; step++) {
			const choice = random.below(20);
			if (random.below(5) === 0 && clients.length > 0) {
				clients[random.below(clients.length)]?.requestProgress();
			}
			if (choice < 13) {
				cluster.write(KEYS[random.below(KEYS.length)] ?? 'a', random.below(4) === 0);
			} else if (choice < 18) {
				clients.push(new Client(watches, cluster, random));
			} else if (choice === 18 && random.below(2) === 0) {
				cluster.breakAll();
			} else if (choice === 18 && random.below(3) === 0) {
				cluster.compacted = Math.max(cluster.compacted, cluster.revision - random.below(10));
			} else if (choice === 18) {
				clients.splice(random.below(clients.length), 1)[0]?.stream.close();
			} else {
				await new Promise((resolve) => setTimeout(resolve, random.below(40)));
			}
		}
		await eventually(() => clients.every((client) => client.isCanceled || client.received.length >= client.expected(cluster).length), {
			what: 'all events',
			withinMs: 10_000,
			everyMs: 10,
		}).catch(() => {});
		await eventually(() => clients.every((client) => client.isCanceled || !client.awaitsProgress), { what: 'all progress responses', everyMs: 10 });
		for (const client of clients) {
			assert.deepEqual(client.problems, []);
			const expected = client.expected(cluster);
			assert.deepEqual(
				client.received,
				client.isCanceled ? expected.slice(0, client.received.length) : expected,
				`a watcher of ${client.range} from ${client.start}`,
			);
		}
		assert.ok(cluster.watchers < clients.length, `${cluster.watchers} watchers at the cluster for ${clients.length} clients`);
	});
}

test('proxy: watches: a client that has lost its permission must reconnect when the upstream stream reopens', async () => {
	const cluster = new FakeCluster();
	const watches = new ProxyWatches({ channel: cluster.channel, keyspace: makeKeyspace(new Uint8Array(0)), broken: () => {} });
	const client = new Client(watches, cluster, new SeededRandom(1));
	await eventually(() => cluster.watchers === 1, { what: 'the watcher at the cluster', everyMs: 2 });
	cluster.refusal = 'etcdserver: user name is empty';
	cluster.breakAll();
	await eventually(() => client.isEnded, { what: 'the refusal', everyMs: 2 });
	cluster.refusal = '';
	cluster.write('a', false);
	await new Promise((resolve) => setTimeout(resolve, 20));
	assert.deepEqual([client.received, cluster.watchers], [[], 0]);
	watches.close();
});
