import assert from 'node:assert/strict';
import { test } from 'node:test';
import { areSameUrls, canonicalAddress, hasCommonUrl } from '../../../src/base/ip-address.ts';

test('IP address: leading zeros, capitals, "::" and IPv4 mapping do not matter', () => {
	const spellings = ['FD00:0000:0:f7:0:0:0:0e5f', 'fd00::f7:0:0:0:e5f', '::ffff:10.0.0.1', '0:0:0:0:0:FFFF:a00:1', '0::0'];
	assert.deepEqual(spellings.map(canonicalAddress), ['fd00:0:0:f7::e5f', 'fd00:0:0:f7::e5f', '10.0.0.1', '10.0.0.1', '::']);
});

test('IP address: any other text is unchanged', () => {
	const others = ['', '10.0.0.1', 'Beef', 'm1.test', 'fe80::1%eth0', '1::2::3', '::1]/['];
	assert.deepEqual(others.map(canonicalAddress), others);
});

test('IP address: URLs are compared by address, scheme and port', () => {
	assert.ok(areSameUrls(['http://[::1]:1', 'http://10.0.0.1:1'], ['http://[::ffff:10.0.0.1]:1', 'http://[0::01]:1']));
	assert.ok(hasCommonUrl(['http://a:1', 'http://[::1]:1'], ['http://[0::01]:1']));
	assert.ok(!hasCommonUrl(['http://[::1]:1'], ['https://[::1]:1', 'http://[::1]:2', 'http://[::2]:1']));
});
