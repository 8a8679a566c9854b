import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { etcdserverpb as pb } from '../../../src/protocol/etcdpb/generated/messages.js';
import { makeHeaderIds } from '../../../src/protocol/etcdpb/response-header.ts';
import { makeKeyspace } from '../../../src/proxy/translations.ts';
import { ProxyWatches } from '../../../src/proxy/watch/watches.ts';
import { eventually } from '../../support/eventually.ts';

const REVISION = 7;

test('proxy: watches: progress is forwarded from an idle etcd that ignores progress requests, but not to a watcher of a future revision', async (t) => {
	const notifications = new PassThrough({ objectMode: true });
	const stream = async () => {
		let isPacer = false;
		const write = (message: Uint8Array): boolean => {
			isPacer ||= pb.WatchRequest.decode(message).create_request?.progress_notify === true;
			return true;
		};
		const read = async function* () {
			yield* isPacer ? notifications : new PassThrough();
		};
		return { write, cancel: () => {}, messages: read() };
	};
	const watches = new ProxyWatches({ channel: { stream } as never, keyspace: makeKeyspace(new Uint8Array(0)), broken: () => {} });
	t.after(() => watches.close());
	const progressOf = (key: string, startRevision: number): number[] => {
		const revisions: number[] = [];
		const response = (bytes: Uint8Array): boolean => {
			const { created, header } = pb.WatchResponse.decode(bytes);
			revisions.push(...(created ? [] : [Number(header?.revision)]));
			return true;
		};
		const listener = { response, ended: () => {} };
		const opened = watches.open(listener);
		assert.ok(typeof opened !== 'number');
		const flags = { noPut: false, noDelete: false, prevKv: false, fragment: false, progressNotify: true };
		const request = { watchId: 0n, key: Buffer.from(key), rangeEnd: new Uint8Array(0), startRevision, ...flags };
		watches.create(opened, request, { ids: makeHeaderIds(1n, 2n), revision: REVISION, term: 1 }, { token: '', listener });
		return revisions;
	};
	const [now, future] = [progressOf('a', 0), progressOf('b', 100)];
	for (let i = 0; i < 3; i++) {
		notifications.write(pb.WatchResponse.encode({ header: { revision: REVISION } } as never).finish());
	}
	await eventually(() => now.length === 2, { what: 'two notifications', everyMs: 5 });
	assert.deepEqual([now, future], [[REVISION, REVISION], []]);
});
