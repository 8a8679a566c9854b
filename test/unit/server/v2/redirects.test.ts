/** When a follower's local v2 reads wait after a redirect. The test controls when the worker has caught up. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, test } from 'node:test';
import { toSlot, toTerm } from '../../../../src/base/brand.ts';
import { Redirects } from '../../../../src/server/v2/redirects.ts';
import { type FakeWorker, fakeWorker, type Served, serve } from './fake-worker.ts';

const SELF = toSlot(1);
const OTHER = toSlot(2);

let worker: FakeWorker;
let served: Served;
/** The callbacks of the waiting reads. */
let waiting: ((code: number) => void)[];

beforeEach(async () => {
	waiting = [];
	worker = Object.assign(fakeWorker(), { awaitLinearizable: (done: (code: number) => void) => void waiting.push(done) });
	setLeader(OTHER);
	const redirects = new Redirects(worker, 60_000);
	served = await serve((request, response) =>
		redirects.handle(request, response, () => {
			response.statusCode = request.method === 'GET' ? 200 : Number(request.headers['x-status']);
			response.end();
		}),
	);
});
afterEach(() => served.close());

function setLeader(leader: typeof SELF): void {
	worker.leaderView = { role: leader === SELF ? 'leader' : 'follower', term: toTerm(2), leader };
}

async function call(method: string, status = 0): Promise<number> {
	return (await fetch(served.url, { method, redirect: 'manual', headers: { 'x-status': String(status) } })).status;
}

test('v2: redirects: a read after a redirect waits until this member has caught up', async () => {
	await call('PUT', 307);
	const read = call('GET');
	while (waiting.length === 0) {
		await new Promise(setImmediate);
	}
	waiting[0]?.(0);
	assert.equal(await read, 200);
});

test('v2: redirects: a read is served even if the member never catches up', async () => {
	await call('PUT', 307);
	assert.equal(await call('GET'), 200);
	assert.equal(waiting.length, 1);
});

test('v2: redirects: a read after a redirect waits even if the wall clock has stepped', async (t) => {
	await call('PUT', 307);
	const later = Date.now() + 3_600_000;
	t.mock.method(Date, 'now', () => later);
	await call('GET');
	assert.equal(waiting.length, 1);
});

for (const [title, status, leader] of [
	['a write that was not redirected', 200, OTHER],
	['a redirect and a change of leader to this member', 307, SELF],
] as const) {
	test(`v2: redirects: a read after ${title} does not wait`, async () => {
		await call('PUT', status);
		setLeader(leader);
		assert.equal(await call('GET'), 200);
		assert.equal(waiting.length, 0);
	});
}
