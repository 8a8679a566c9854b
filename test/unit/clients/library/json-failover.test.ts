/** The JSON transport's choice of an endpoint, with a mock of fetch. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JsonTransport } from '../../../../src/clients/library/json-transport.ts';

test('client: JSON: a probe that fails after a hedged renewal has won does not prevent a later failover', async (t) => {
	const states = { a: 'down', b: 'hung', c: 'up' };
	const hungProbes = [];
	t.mock.method(Math, 'random', () => 0);
	t.mock.method(globalThis, 'fetch', async (url) => {
		const host = new URL(url).hostname;
		if (states[host] === 'hung') {
			await new Promise((_, reject) => hungProbes.push(reject));
		}
		assert.equal(states[host], 'up');
		return new Response(JSON.stringify({ result: { host } }));
	});
	const transport = new JsonTransport({ endpoints: ['a:1', 'b:1', 'c:1'] });
	t.after(() => transport.close());
	const renew = () => transport.call('Lease/LeaseKeepAlive', { ID: '1' }, { timeoutMs: 6_000 });
	// The search moves to b, a hedge then moves the transport to c, and the third renewal uses c.
	for (let i = 0; i < 3; i++) {
		await renew();
	}

	Object.assign(states, { a: 'up', b: 'up' });
	for (const reject of hungProbes) {
		reject(new Error('timed out'));
	}
	await new Promise(setImmediate);
	states.c = 'down';
	await assert.rejects(renew());
	assert.equal((await renew()).host, 'a');
});
