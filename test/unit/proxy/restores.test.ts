/** The proxy's watchers when the cluster is restored or compacted while the upstream stream is broken. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { makeKeyspace } from '../../../src/proxy/translations.ts';
import { WatchChecks } from '../../../src/proxy/watch/checks.ts';
import { RESTORED_REASON } from '../../../src/proxy/watch/continuity.ts';
import { WatchCall } from '../../../src/proxy/watch/service.ts';
import { ProxyWatches } from '../../../src/proxy/watch/watches.ts';
import { eventually } from '../../support/eventually.ts';
import { FakeCluster } from './fake-cluster.ts';

const until = (what: string, isTrue: () => boolean): Promise<unknown> => eventually(isTrue, { what, everyMs: 2, withinMs: 20_000 });

function setUp(t: TestContext) {
	const cluster = new FakeCluster();
	const keyspace = makeKeyspace(new Uint8Array(0));
	const watches = new ProxyWatches({ channel: cluster.channel, keyspace, broken: () => {}, tickMilliseconds: 1 });
	const checks = new WatchChecks(cluster.channel, () => watches.expectRevision());
	t.after(() => watches.close());
	const watch = async (key: string, start = 0) => {
		const seen = { revisions: [] as number[], progress: 0, isCreated: false, canceled: null as pb.WatchResponse | null };
		const send = (bytes: Uint8Array): boolean => {
			const response = pb.WatchResponse.decode(bytes);
			seen.revisions.push(...response.events.map(({ kv }) => Number(kv?.mod_revision)));
			seen.progress = response.created ? seen.progress : Number(response.header?.revision);
			seen.isCreated ||= response.created;
			seen.canceled = response.canceled ? response : seen.canceled;
			return true;
		};
		const call = new WatchCall({ metadata: () => null, send, end: () => {} } as never, { watches, checks, keyspace });
		call.message(pb.WatchRequest.encode({ create_request: { key: Buffer.from(key), start_revision: start } } as never).finish());
		await until('the watcher', () => seen.isCreated);
		const catchUp = (): Promise<unknown> =>
			until('progress', () => {
				call.message(pb.WatchRequest.encode({ progress_request: {} }).finish());
				return seen.progress === cluster.revision;
			});
		return { seen, catchUp, close: () => call.canceled() };
	};
	const write = (keys: string): void => {
		for (const key of keys) {
			cluster.write(key.toLowerCase(), key !== key.toLowerCase());
		}
	};
	return { cluster, watches, watch, write };
}

/** The keys written from revision 2 on, before and after a restore to revision 1. A capital letter is a deletion. The watcher watches "a". */
const FORKS = {
	'is at a lower revision': ['abb', 'a'],
	'is at a higher revision and lacks the last put': ['ab', 'bbb'],
	'is at a higher revision and lacks the last deletion': ['aA', 'abb'],
	'is at a higher revision and has an event where there was none': ['abb', 'aabb'],
} as const;

for (const [name, [before, after]] of Object.entries(FORKS)) {
	test(`proxy: restore: watchers are canceled as compacted if the cluster ${name}`, async (t) => {
		const { cluster, watch, write } = setUp(t);
		const { seen, catchUp } = await watch('a');
		write(before);
		await catchUp();
		cluster.restore(1);
		write(after);
		await until('the cancellation', () => seen.canceled !== null);
		assert.deepEqual([Number(seen.canceled?.compact_revision), seen.canceled?.cancel_reason], [cluster.revision, RESTORED_REASON]);
	});
}

test('proxy: restore: a watcher that is created before the stream reopens gets no buffered event', async (t) => {
	const { cluster, watches, watch, write } = setUp(t);
	const first = await watch('a');
	write('aa');
	await first.catchUp();
	cluster.restore(1);
	write('bbb');
	await until('the end of the stream', () => !watches.isConnected || first.seen.canceled !== null);
	const { seen } = await watch('a', 2);
	await until('the cancellation', () => first.seen.canceled !== null);
	assert.deepEqual(seen.revisions, []);
});

test('proxy: restore: a watch from now starts at the restored revision, even if no stream was open during the restore', async (t) => {
	const { cluster, watches, watch, write } = setUp(t);
	const first = await watch('a');
	write('aaaa');
	await first.catchUp();
	first.close();
	await until('the stream to be closed', () => watches.links.size === 0);
	cluster.restore(2);
	const { seen } = await watch('a');
	write('a');
	await until('the event', () => seen.revisions.length > 0);
	assert.deepEqual(seen.revisions, [3]);
});

test('proxy: watches: a compaction at the revision after the last one received cancels a resumed watcher, because older etcd drops a deletion there', async (t) => {
	const { cluster, watch, write } = setUp(t);
	const { seen, catchUp } = await watch('a');
	write('a');
	await catchUp();
	cluster.breakAll();
	write('A');
	cluster.compacted = 3;
	await until('the cancellation', () => seen.canceled !== null);
	assert.equal(Number(seen.canceled?.compact_revision), 3);
});
