import assert from 'node:assert/strict';
import { test } from 'node:test';
import { normalizeEndpoints } from '../../../../src/clients/flags/endpoint-list.ts';

test('ctl: endpoints: brackets are removed from an IPv4 address, but not from an IPv6 address', () => {
	const given = ['https://[127.0.0.1]:2379', '[10.0.0.1]:2379', 'http://[::1]:2379'];
	assert.deepEqual(normalizeEndpoints(given), ['https://127.0.0.1:2379', '10.0.0.1:2379', 'http://[::1]:2379']);
});
