/** The proxy's Watch calls while the cluster does not respond. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CODES } from '../../../src/base/error-codes.ts';
import { WORKER_WATCH_CREATES_MAX } from '../../../src/base/limits.ts';
import { makeKeyspace } from '../../../src/proxy/translations.ts';
import { WatchCall } from '../../../src/proxy/watch/service.ts';

test('proxy: watches: the messages that a client can queue while waiting for the cluster are bounded', () => {
	const ends: number[] = [];
	let isClosed = false;
	const stream = { metadata: () => null, send: () => true, end: (status: number) => ends.push(status) };
	const watch = {
		close: () => {
			isClosed = true;
		},
	};
	const ports = { watches: { open: () => watch }, checks: { request: () => ({ outcome: null }) }, keyspace: makeKeyspace(new Uint8Array(0)) };
	const call = new WatchCall(stream as never, ports as never);
	const creation = Uint8Array.of(0x0a, 0);
	for (let sent = 0; sent < WORKER_WATCH_CREATES_MAX; sent++) {
		call.message(creation);
	}
	assert.deepEqual(ends, []);
	call.message(creation);
	assert.deepEqual([ends, isClosed], [[CODES.too_many_requests.grpc], true]);
});
