/** The fallback to the last known addresses, with a mock of the system's resolver. `npm run prove -- dns-redial` uses the real one. */
import assert from 'node:assert/strict';
import dns from 'node:dns';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { announceAddress, lookupPeer, SYSTEM_LOOKUPS } from '../../../src/net/lookups.ts';
import { fetchText } from '../../../src/net/peers/http-client.ts';
import { eventually } from '../../support/eventually.ts';

type Done = (error: Error | null, addresses?: readonly dns.LookupAddress[]) => void;

const LIMIT = { timeout: 30_000 };
const resolvesTo = (address: string) => (done: Done) => done(null, [{ address, family: 4 }]);
const fails = (done: Done): void => done(new Error('getaddrinfo EAI_AGAIN'));
const hangs = (): void => {};

function mockResolver(t: TestContext, respond: (done: Done) => void) {
	const resolver = { respond, calls: [] as Done[] };
	t.mock.method(dns, 'lookup', (_name: string, _options: unknown, done: Done) => {
		resolver.calls.push(done);
		resolver.respond(done);
	});
	// A real lookup keeps the process alive.
	const awake = setInterval(() => {}, LIMIT.timeout);
	t.after(() => clearInterval(awake));
	return resolver;
}

for (const outage of [fails, hangs]) {
	test(`lookups: a request to a peer uses the last known address if the lookup ${outage.name}`, LIMIT, async (t) => {
		const server = createServer((_, response) => response.end()).listen(0, '127.0.0.1');
		t.after(() => server.close());
		await once(server, 'listening');
		const url = `http://${outage.name}.test:${(server.address() as AddressInfo).port}`;
		const request = { url, path: '/', headers: {}, expected: {}, tls: null, timeoutMilliseconds: LIMIT.timeout / 3 };
		const resolver = mockResolver(t, resolvesTo('127.0.0.1'));
		assert.equal((await fetchText(request)).ok, true);
		resolver.respond = outage;
		assert.equal((await fetchText(request)).ok, true);
	});
}

test('lookups: a name that has never resolved fails with the error of the resolver', LIMIT, async (t) => {
	mockResolver(t, fails);
	const request = { url: 'http://unknown.test:1', path: '/', headers: {}, expected: {}, tls: null, timeoutMilliseconds: LIMIT.timeout };
	assert.deepEqual(await fetchText(request), { ok: false, status: null, reason: 'getaddrinfo EAI_AGAIN' });
});

test('lookups: a new address replaces the last known one', LIMIT, async (t) => {
	const resolver = mockResolver(t, resolvesTo('192.0.2.1'));
	await SYSTEM_LOOKUPS.addressesOf('moved.test');
	resolver.respond = resolvesTo('192.0.2.2');
	assert.deepEqual(await SYSTEM_LOOKUPS.addressesOf('moved.test'), ['192.0.2.2']);
});

test('lookups: callers share a slow lookup, and its result serves later callers', LIMIT, async (t) => {
	const resolver = mockResolver(t, resolvesTo('192.0.2.1'));
	await SYSTEM_LOOKUPS.addressesOf('slow.test');
	resolver.respond = hangs;
	for (let i = 0; i < 100; i++) {
		assert.deepEqual(await SYSTEM_LOOKUPS.addressesOf('slow.test'), ['192.0.2.1']);
	}
	assert.equal(resolver.calls.length, 2);
	resolvesTo('192.0.2.2')(resolver.calls[1] as Done);
	await eventually(async () => (await SYSTEM_LOOKUPS.addressesOf('slow.test'))[0] === '192.0.2.2', { what: 'the new address' });
});

function addressesForDial(name: string): Promise<readonly string[]> {
	return new Promise((done) => lookupPeer(name, {}, (_, addresses) => done(addresses.map(({ address }) => address))));
}

test('lookups: an announced address is dialed before the one from DNS, but only for a minute', LIMIT, async (t) => {
	mockResolver(t, resolvesTo('192.0.2.1'));
	announceAddress('cached.test', '192.0.2.2');
	assert.deepEqual(await addressesForDial('cached.test'), ['192.0.2.2', '192.0.2.1']);
	const later = performance.now() + 60_000;
	t.mock.method(performance, 'now', () => later);
	announceAddress('cached.test', '192.0.2.2');
	assert.deepEqual(await addressesForDial('cached.test'), ['192.0.2.1']);
});

test('lookups: an announced address is dialed although the first lookup of its name hangs', LIMIT, async (t) => {
	mockResolver(t, hangs);
	announceAddress('new.test', '2001:db8::2');
	assert.deepEqual(await addressesForDial('new.test'), ['2001:db8::2']);
});
