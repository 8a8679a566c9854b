/** The Host and Origin rules, for the requests of browsers, DNS-rebound pages and command-line clients. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AccessSettings } from '../../../../src/config/settings/access.ts';
import { type ConnectionKind, mayBeBrowser, type OriginHeaders, OriginRules } from '../../../../src/net/listeners/origin-rules.ts';

const PLAINTEXT: ConnectionKind = { isPlaintext: true };
const TLS: ConnectionKind = { isPlaintext: false };
const CURL: OriginHeaders = { method: 'PUT', host: '127.0.0.1:2379', origin: null, fetchSite: null, fetchMode: null, fetchDest: null };

function rules(settings: Partial<AccessSettings> = {}): OriginRules {
	return new OriginRules({ hosts: [], ownHosts: ['db.example.com'], origins: [], ...settings }, 'Desk7', 'client');
}

for (const host of [
	'localhost',
	'LOCALHOST:2379',
	'localhost.',
	'db.localhost',
	'127.0.0.1:2379',
	'10.1.2.3',
	'[::1]:2379',
	'db.example.com:80',
	'desk7',
]) {
	test(`access: host: ${host} is allowed`, () => {
		assert.equal(rules().hostRefusal(host, PLAINTEXT), null);
	});
}

for (const host of [
	'evil.example',
	'evil.example:2379',
	'localhost.evil.example',
	'127.0.0.1.evil.example',
	'notlocalhost',
	'2130706433',
	'a b',
	'a:b:c',
	'',
]) {
	test(`access: host: ${JSON.stringify(host)} is rejected, even without a whitelist`, () => {
		assert.equal(rules().hostRefusal(host, PLAINTEXT)?.status, 403);
	});
}

test('access: host: a request without a Host header is allowed', () => {
	assert.equal(rules().hostRefusal(null, PLAINTEXT), null);
});

test('access: host: without a whitelist, any name is allowed over TLS', () => {
	assert.equal(rules().hostRefusal('evil.example', TLS), null);
});

test('access: host: a whitelist applies to all plaintext connections, and rejects every other name', () => {
	const listed = rules({ hosts: ['db.example.org', '::1'] });
	assert.equal(listed.hostRefusal('DB.example.org:2379', PLAINTEXT), null);
	assert.equal(listed.hostRefusal('[::1]:2379', PLAINTEXT), null);
	for (const host of ['evil.example', 'localhost.evil.example', '']) {
		assert.equal(listed.hostRefusal(host, PLAINTEXT, false)?.status, 421, host);
	}
	assert.equal(listed.hostRefusal('evil.example', TLS), null);
});

test('access: host: a whitelist does not lock out the advertised names, localhost or IP addresses', () => {
	for (const host of ['db.example.com:2379', 'localhost', '10.1.2.3:2379', null]) {
		assert.equal(rules({ hosts: ['dash.example'] }).hostRefusal(host, PLAINTEXT), null, String(host));
	}
});

test('access: host: PowerShell is no browser, but a page that copies its user agent is', () => {
	const agent = { 'user-agent': 'Mozilla/5.0 (Windows NT; Windows NT 10.0; en-US) WindowsPowerShell/5.1.19041.1' };
	const requests: Record<string, string>[] = [agent, { ...agent, 'accept-language': 'en' }];
	assert.deepEqual(
		requests.map((headers) => mayBeBrowser((name) => headers[name] ?? null)),
		[false, true],
	);
});

test('access: host: * turns the check off', () => {
	assert.equal(rules({ hosts: ['*'] }).hostRefusal('evil.example', PLAINTEXT), null);
});

const PAGES: readonly (readonly [what: string, claims: Partial<OriginHeaders>, isRefused: boolean])[] = [
	['curl', {}, false],
	['a URL typed in the address bar', { method: 'GET', fetchSite: 'none', fetchMode: 'navigate', fetchDest: 'document' }, false],
	['a page of this member', { origin: 'http://127.0.0.1:2379', fetchSite: 'same-origin' }, false],
	['a page of this member behind a proxy', { origin: 'https://dash.example.com', fetchSite: 'same-origin' }, false],
	['a page of this member in an old browser', { origin: 'http://127.0.0.1:2379' }, false],
	['a link on another page', { method: 'GET', fetchSite: 'cross-site', fetchMode: 'navigate', fetchDest: 'document' }, false],
	[
		'a form on another page',
		{ method: 'POST', origin: 'http://evil.example', fetchSite: 'cross-site', fetchMode: 'navigate', fetchDest: 'document' },
		true,
	],
	['a form in an old browser', { method: 'POST', origin: 'http://evil.example' }, true],
	['a script on another page', { origin: 'http://evil.example', fetchSite: 'cross-site', fetchMode: 'cors', fetchDest: 'empty' }, true],
	['a script on another port', { origin: 'http://127.0.0.1:3000', fetchSite: 'same-site', fetchMode: 'cors', fetchDest: 'empty' }, true],
	['an image in another page', { method: 'GET', fetchSite: 'cross-site', fetchMode: 'no-cors', fetchDest: 'image' }, true],
	['a frame in another page', { method: 'GET', fetchSite: 'cross-site', fetchMode: 'navigate', fetchDest: 'iframe' }, true],
	['a page from a file or a sandbox', { origin: 'null' }, true],
	['a GET from a script on another page', { method: 'GET', origin: 'http://evil.example' }, true],
	['an unknown Sec-Fetch-Site value', { fetchSite: 'elsewhere' }, true],
];

for (const [what, claims, isRefused] of PAGES) {
	test(`access: origin: ${what} is ${isRefused ? 'refused' : 'served'}`, () => {
		assert.equal(rules().originRefusal({ ...CURL, ...claims })?.status ?? null, isRefused ? 403 : null);
	});
	test(`access: origin: ${what} is served if all origins are allowed`, () => {
		assert.equal(rules({ origins: ['*'] }).originRefusal({ ...CURL, ...claims }), null);
	});
}

test('access: cors: only a listed origin is allowed and gets the CORS header', () => {
	const listed = rules({ origins: ['https://app.example.com'] });
	const claims = { ...CURL, fetchSite: 'cross-site', fetchMode: 'cors', fetchDest: 'empty' };
	assert.equal(listed.originRefusal({ ...claims, origin: 'https://app.example.com' }), null);
	assert.equal(listed.corsOrigin('https://app.example.com'), 'https://app.example.com');
	for (const origin of ['http://app.example.com', 'https://app.example.com:8443', 'https://app.example.com.evil.example', 'null']) {
		assert.equal(listed.originRefusal({ ...claims, origin })?.status, 403, origin);
		assert.equal(listed.corsOrigin(origin), null, origin);
	}
});

test('origin rules: the peer port rejects a rebound page on every address, despite wildcards', () => {
	const peer = new OriginRules({ hosts: ['*'], ownHosts: [], origins: ['*'] }, 'Desk7', 'peer');
	assert.equal(peer.hostRefusal('evil.example:2380', PLAINTEXT, true)?.status, 403);
});
