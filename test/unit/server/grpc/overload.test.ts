/** Load shedding as clients see it. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { etcdserverpb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { eventually } from '../../../support/eventually.ts';
import { FrontEndHarness } from './front-end-harness.ts';

const { DeleteRangeRequest, PutRequest, RangeRequest } = etcdserverpb;
const key = new TextEncoder().encode('a');

let harness: FrontEndHarness;

before(async () => {
	harness = await FrontEndHarness.open([], { overloadGuard: 'all' });
});

after(() => harness.close());

test('grpc: overload: while too many requests are queued, reads and puts are rejected and deletes pass', async () => {
	harness.worker.fullness = 1;
	await eventually(async () => (await harness.kv('Range', RangeRequest, { key })).status === 8, { what: 'a refused read' });
	const put = await harness.kv('Put', PutRequest, { key });
	assert.deepEqual([put.status, put.message], [8, 'etcdserver: this member has too many requests waiting; try again in 1 s, or use another member']);
	assert.equal((await harness.kv('DeleteRange', DeleteRangeRequest, { key })).status, 0);
	harness.worker.fullness = 0;
	await eventually(async () => (await harness.kv('Put', PutRequest, { key })).status === 0, { what: 'a put' });
});
