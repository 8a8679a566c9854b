import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CallMeter } from '../../../../src/base/call-meter.ts';
import { etcdserverpb } from '../../../../src/protocol/etcdpb/generated/messages.js';
import { busiestCallers, busiestPrefixes, prefixOf, RequestSampler } from '../../../../src/server/diagnostics/request-sampler.ts';

function open() {
	const [reads, writes, v2Writes] = [new CallMeter(), new CallMeter(), new CallMeter()];
	let [now, draws] = [0, 0];
	// Multiples of the golden ratio are spread evenly.
	const sampler = new RequestSampler({ clock: () => now, random: () => (++draws * 0.618034) % 1 });
	sampler.watch([
		{ path: '/etcdserverpb.KV/Range', meter: reads },
		{ path: '/etcdserverpb.KV/Put', meter: writes },
		{ path: 'v2/PUT', meter: v2Writes },
	]);
	const call = (meter: CallMeter, key: string, remoteAddress = 'a'): void => {
		const request = meter === v2Writes ? Buffer.from(key) : etcdserverpb.PutRequest.encode({ key: Buffer.from(key) }).finish();
		meter.finish({ request, remoteAddress, metadata: () => null }, 0, 0.001, 0);
	};
	const tick = (): void => {
		now += 1;
		sampler.tick();
	};
	return { sampler, reads, writes, v2Writes, call, tick };
}

test("api: request sampler: reports each prefix's share of reads and writes, busiest first", () => {
	const { sampler, reads, writes, call, tick } = open();
	sampler.rates();
	for (const key of ['/a/x/1', '/a/x/2', '/a/y/1', '/a/x/3']) {
		call(reads, key);
	}
	call(writes, '/b/z/1');
	tick();
	assert.deepEqual(busiestPrefixes(sampler.rates()), [
		{ prefix: '/a/x/', reads: 0.75, writes: 0 },
		{ prefix: '/a/y/', reads: 0.25, writes: 0 },
		{ prefix: '/b/z/', reads: 0, writes: 1 },
	]);
});

test('api: request sampler: the same prefix in v2 and v3 is counted separately', () => {
	const { sampler, writes, v2Writes, call, tick } = open();
	sampler.rates();
	call(writes, '/app/a');
	call(v2Writes, '/app/a');
	tick();
	assert.deepEqual(busiestPrefixes(sampler.rates()), [
		{ prefix: '/app/', reads: 0, writes: 0.5 },
		{ prefix: '/app/', isV2: true, reads: 0, writes: 0.5 },
	]);
});

test('api: request sampler: a client that sends a request every three seconds is listed at every poll', () => {
	const { sampler, reads, call, tick } = open();
	sampler.rates();
	const rates = Array.from({ length: 30 }, (_, second) => {
		tick();
		if (second % 3 === 0) {
			call(reads, '/a/1');
		}
		return busiestCallers(sampler.rates())[0]?.perSecond;
	});
	assert.deepEqual(new Set(rates.slice(10)), new Set([0.3, 0.4]));
});

test('api: request sampler: under a flood, the rates are right even if each second begins with the burst of a minor client', () => {
	const { sampler, writes, call, tick } = open();
	for (let second = 0; second < 8; second++) {
		sampler.rates();
		for (let i = 0; i < 5_000; i++) {
			call(writes, i < 1_000 ? '/burst/k' : '/steady/k', i < 1_000 ? 'burst' : 'steady');
		}
		tick();
	}
	const rounded = busiestCallers(sampler.rates()).map(({ address, perSecond }) => [address, 100 * Math.round(perSecond / 100)]);
	assert.deepEqual(rounded, [
		['steady', 4_000],
		['burst', 1_000],
	]);
});

test('api: request sampler: sampling starts with the first poll and stops when polling stops', () => {
	const { sampler, reads, call, tick } = open();
	assert.equal(reads.sampler, null);
	sampler.rates();
	call(reads, '/a/x/1');
	for (let second = 0; second < 10; second++) {
		tick();
	}
	assert.equal(reads.sampler, null);
	assert.deepEqual(sampler.rates(), []);
});

test("api: request sampler: a prefix is the key's first two path segments, or the part up to its first separator", () => {
	assert.deepEqual(['/registry/pods/default/a', 'app/config/a', '/app/a', 'user:1', 'lonely', '/'].map(prefixOf), [
		'/registry/pods/',
		'app/config/',
		'/app/',
		'user:',
		'lonely',
		'/',
	]);
});
