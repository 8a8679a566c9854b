/** The checks of etcd's members before a cutover. A check that cannot run must be reported. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { surveySource } from '../../../../src/services/migration/survey.ts';

const STREAMS = 'etcd_debugging_mvcc_watch_stream_total 1';
const METRICS = { status: 200, text: `${STREAMS}\netcd_server_quota_backend_bytes 2.147483648e+09\netcd_mvcc_db_total_size_in_bytes 20480` };
const NOT_FOUND = { status: 404, text: '404 page not found' };
const FIRST = { id: '1', name: 'e1' };
const BOTH = [FIRST, { id: '2', name: 'e2' }];

function survey({ version = '3.5.37', metrics = METRICS, v2 = NOT_FOUND, ...options }) {
	const source = { endpoint: 'URL', page: async (_: string, path: string) => (path === '/metrics' ? metrics : v2) };
	const responders = [{ endpoint: 'URL', memberId: FIRST.id, version }];
	return surveySource(source, { responders, voters: [FIRST], discardsV2: false, isAuthEnabled: false, allowsAuthBypass: false, ...options });
}

const UNCHECKED = [
	['nothing if all pages can be read', {}, /^$/],
	['the clients and the quota without /metrics', { metrics: null }, /^etcd at URL for watching clients and a nearly full quota,/],
	['the clients and the quota if /metrics is an error page', { metrics: NOT_FOUND }, /for watching clients and a nearly full quota,/],
	['the quota if its metric is missing', { metrics: { status: 200, text: STREAMS } }, /^etcd at URL for a nearly full quota,/],
	['only the clients of an etcd 3.6 without HTTP', { version: '3.6.0', metrics: null, v2: null }, /^etcd at URL for watching clients, [^;]*$/],
	['the v2 keys without /v2/keys', { v2: null }, /^etcd for v2 keys/],
	['the v2 keys if their listing fails', { v2: { status: 500, text: '' } }, /^etcd for v2 keys/],
	['nothing for an empty v2 listing', { v2: { status: 200, text: '{"action":"get","node":{"dir":true}}' } }, /^$/],
	['nothing for v2 keys that are discarded', { v2: null, discardsV2: true }, /^$/],
	['a member that is down or not listed', { voters: BOTH }, /^etcd's member e2 /],
] as const;

for (const [what, options, expected] of UNCHECKED) {
	test(`survey: reports as unchecked ${what}`, async () => assert.match((await survey(options)).unchecked.join('; '), expected));
}

test('survey: counts the voters that are not listed', async () => assert.equal((await survey({ voters: BOTH })).sourceVoters, 2));

test('survey: with auth, the versions before 3.5.36 and unknown versions are an obstacle', async () => {
	const blocked = [];
	for (const version of ['3.4.45', '3.5.4', '3.5.35', '3.5.36', '3.5.100', '3.6.0-rc.1', '3.10.0', 'custom']) {
		const { obstacles } = await survey({ version, isAuthEnabled: true });
		blocked.push(...(/--allow-auth-bypass/.test(obstacles.join()) ? [version] : []));
	}
	assert.deepEqual(blocked, ['3.4.45', '3.5.4', '3.5.35', 'custom']);
});

test('survey: with auth, a member that does not respond is an obstacle', async () => {
	assert.match((await survey({ isAuthEnabled: true, voters: BOTH })).obstacles.join(), /the unknown version of its member e2/);
});

test('survey: an old version is no obstacle without auth, or with consent', async () => {
	for (const options of [{}, { isAuthEnabled: true, allowsAuthBypass: true }]) {
		assert.deepEqual((await survey({ version: '3.5.21', ...options })).obstacles, []);
	}
});
