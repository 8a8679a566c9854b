import assert from 'node:assert/strict';
import { test } from 'node:test';
import { etcdserverpb as pb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { countingWith, listKeys } from '../../../../src/server/dashboard/key-queries.ts';
import { parseListRequest } from '../../../../src/server/dashboard/key-requests.ts';
import { FrontEndHarness } from '../grpc/front-end-harness.ts';

test('dashboard: key queries: a cursor never selects keys outside the prefix', async (t) => {
	const harness = await FrontEndHarness.open();
	t.after(() => harness.close());
	for (const key of ['a/1', 'b/1', 'b/2', 'c/1']) {
		await harness.kv('Put', pb.PutRequest, { key: Buffer.from(key) });
	}
	for (const [cursor, expected] of Object.entries({ a: ['b/1', 'b/2'], '': ['b/1', 'b/2'], 'b/2': ['b/2'], c: [] })) {
		for (const find of ['', '/']) {
			const request = parseListRequest(new URLSearchParams({ prefix: btoa('b/'), lo: btoa(cursor), hi: btoa('z'), find: btoa(find) }));
			const { rows } = harness.worker.reader.read((view) => listKeys(view, request, countingWith([], 10)));
			assert.deepEqual(
				rows.map(({ key }) => atob(key)),
				expected,
			);
		}
	}
});

test('dashboard: key queries: a total that the scan cannot finish is marked as a lower bound', async (t) => {
	const harness = await FrontEndHarness.open();
	t.after(() => harness.close());
	for (const key of ['a/', 'a/1', 'b/1', 'b/2', 'b/3']) {
		await harness.kv('Put', pb.PutRequest, { key: Buffer.from(key) });
	}
	const { rows } = harness.worker.reader.read((view) => listKeys(view, parseListRequest(new URLSearchParams()), countingWith([], 2)));
	assert.deepEqual(rows, [
		{ kind: 'folder', key: btoa('a/'), isExpiring: false, total: { keys: 2, bytes: 5, isWhole: true } },
		{ kind: 'folder', key: btoa('b/'), isExpiring: false, total: { keys: 2, bytes: 6, isWhole: false } },
	]);
});
