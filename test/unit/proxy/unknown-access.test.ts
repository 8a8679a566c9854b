/** The proxy gives none of the data that it holds to a caller whom the cluster cannot authorize. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { GRPC, RpcError } from '../../../src/clients/library/rpc-error.ts';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { ReadCache } from '../../../src/proxy/read-cache.ts';
import { makeKeyspace } from '../../../src/proxy/translations.ts';
import { WatchChecks } from '../../../src/proxy/watch/checks.ts';
import { WatchCall } from '../../../src/proxy/watch/service.ts';
import { ProxyWatches } from '../../../src/proxy/watch/watches.ts';
import { eventually } from '../../support/eventually.ts';
import { FakeCluster } from './fake-cluster.ts';

const keyspace = makeKeyspace(new Uint8Array(0));
const key = Buffer.from('secret');

function openWatches(t: TestContext, cluster: FakeCluster): ProxyWatches {
	const watches = new ProxyWatches({ channel: cluster.channel, keyspace, broken: () => {} });
	t.after(() => watches.close());
	return watches;
}

/** Watches the key from its first revision. Returns 'events', or the status that ended the call. `channel` carries the permission check. */
function firstResult(watches: ProxyWatches, channel: never, token: string | null): Promise<'events' | number> {
	return new Promise((resolve) => {
		const send = (bytes: Uint8Array): boolean => {
			if (pb.WatchResponse.decode(bytes).events.length > 0) {
				resolve('events');
			}
			return true;
		};
		const checks = new WatchChecks(channel, () => watches.expectRevision());
		const call = new WatchCall({ metadata: () => token, send, end: resolve } as never, { watches, checks, keyspace });
		call.message(pb.WatchRequest.encode({ create_request: { key, start_revision: 2 } } as never).finish());
	});
}

for (const token of [null, 'token']) {
	test(`proxy: watches: a caller ${token === null ? 'without' : 'with'} a token joins no shared watch if its check fails`, async (t) => {
		const cluster = new FakeCluster();
		cluster.write('secret', false);
		const watches = openWatches(t, cluster);
		assert.equal(await firstResult(watches, cluster.channel, token), 'events');
		const unavailable = { endpoints: ['a'], unary: () => Promise.reject(new RpcError(GRPC.unavailable, 'not ready')) };
		assert.equal(await firstResult(watches, unavailable as never, token), GRPC.unavailable);
	});
}

test('proxy: watches: a check that times out on every member ends the stream with a status after which clients resume', async (t) => {
	const silent = { endpoints: ['a', 'b'], unary: () => Promise.reject(new RpcError(GRPC.deadlineExceeded, 'no response')) };
	assert.equal(await firstResult(openWatches(t, new FakeCluster()), silent as never, null), GRPC.unavailable);
});

test('proxy: watches: a client must reconnect if the cluster refuses a creation with its expired token', async (t) => {
	const cluster = new FakeCluster();
	cluster.refusal = 'rpc error: code = Unauthenticated desc = etcdserver: invalid auth token';
	assert.equal(await firstResult(openWatches(t, cluster), cluster.channel, 'token'), GRPC.unavailable);
});

test('proxy: watches: a client must reconnect if the cluster refuses a stream with its expired token', { timeout: 20_000 }, async (t) => {
	const channel = { stream: () => Promise.reject(new RpcError(GRPC.unauthenticated, 'etcdserver: invalid auth token')) };
	assert.equal(await firstResult(openWatches(t, { channel } as never), new FakeCluster().channel, 'token'), GRPC.unavailable);
});

test('proxy: read cache: an entry is dropped if the cluster refuses its watcher', async (t) => {
	const cluster = new FakeCluster();
	cluster.refusal = 'etcdserver: user name is empty';
	const reads = new ReadCache(openWatches(t, cluster));
	const request = pb.RangeRequest.encode({ key, serializable: true } as never).finish();
	const response = pb.RangeResponse.encode({ header: cluster.header } as never).finish();
	reads.offer('request', request, response);
	reads.offer('request', request, response);
	assert.equal(reads.size, 1);
	await eventually(() => reads.size === 0, { what: 'the entry to be dropped' });
});
