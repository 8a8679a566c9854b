import assert from 'node:assert/strict';
import { test } from 'node:test';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { listKeys, searchKeys, totalKeys } from '../../../../src/server/dashboard/key-queries.ts';
import { FrontEndHarness } from '../grpc/front-end-harness.ts';

test('dashboard: key queries: a cursor never selects keys outside the prefix', async (t) => {
	const harness = await FrontEndHarness.open();
	t.after(() => harness.close());
	for (const key of ['a/1', 'b/1', 'b/2', 'c/1']) {
		await harness.kv('Put', pb.PutRequest, { key: Buffer.from(key) });
	}
	const prefix = Buffer.from('b/');
	const names = ({ keys }) => keys.map(({ key }) => Buffer.from(key, 'base64').toString());
	for (const [cursor, expected] of Object.entries({ a: ['b/1', 'b/2'], '': ['b/1', 'b/2'], 'b/2': ['b/2'], c: [] })) {
		const after = Buffer.from(cursor);
		harness.worker.reader.read((view) => {
			assert.deepEqual(names(listKeys(view, prefix, after)), expected);
			assert.deepEqual(names(searchKeys(view, { prefix, after, text: Buffer.alloc(0) })), expected);
			assert.equal(totalKeys(view, prefix, after).keys, expected.length);
		});
	}
});
