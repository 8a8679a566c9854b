import assert from 'node:assert/strict';
import { test } from 'node:test';
import { proxyFor } from '../../../src/net/http1/proxy-environment.ts';

const CASES = [
	['https://s3.example', '', true],
	['http://s3.example', '', false],
	['https://localhost', '', false],
	['https://127.0.0.2', '', false],
	['https://[::1]', '', false],
	['https://s3.example', '*', false],
	['https://a.s3.example', 'other.example, S3.example', false],
	['https://as3.example', 's3.example', true],
	['https://s3.example', '.s3.example', true],
	['https://a.s3.example', '*.s3.example', false],
	['https://s3.example', 's3.example:443', false],
	['https://s3.example:9000', 's3.example:443', true],
	['https://192.0.2.7', '192.0.2.0/24', false],
	['https://192.0.2.7', '192.0.2.0/30,192.0.2.0/99,2.7', true],
	['https://[2001:db8::1]', '2001:db8::/32', false],
	['https://[2001:db8::1]', '[2001:db8:0::1]:443', false],
] as const;

for (const [url, exceptions, isProxied] of CASES) {
	test(`proxy environment: ${url} is ${isProxied ? 'proxied' : 'direct'} with no_proxy=${exceptions}`, () => {
		assert.equal(proxyFor(new URL(url), { https_proxy: 'proxy.example:3128', no_proxy: exceptions }), isProxied ? 'http://proxy.example:3128' : null);
	});
}
