/** Compares quorate with the current etcd where the client suites allow a difference from etcd 3.4 (clients/known-differences.md). */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { buildEtcd } from '../support/from-etcd/etcd-from-go.ts';
import { type Member, startMember, startNewEtcd } from '../support/members/member.ts';

/** The entries `ids`, `raft-place` and `gateway-error-fields`. */
const IGNORED_FIELDS = ['cluster_id', 'member_id', 'raft_term', 'error'];
const KEY = 'YQ==';

/** A request without a body is a GET. */
type Request = readonly [path: string, body?: object];

const HISTORY: readonly Request[] = [
	['lease/grant', { ID: 1, TTL: 3_600 }],
	['kv/put', { key: KEY, value: KEY }],
	['kv/put', { key: KEY, value: KEY, lease: 1 }],
	['kv/compaction', { revision: 2, physical: true }],
];

const CASES: Readonly<Record<string, readonly Request[]>> = {
	'gateway-precondition': [['lease/grant', { ID: 1, TTL: 60 }]],
	'gateway-newer-paths': [['maintenance/hashkv', {}], ['auth/status', {}], ['unknown', {}], ['kv/range']],
	'alarm-header': [['maintenance/alarm', {}]],
	'hash-at-compaction': [['maintenance/hashkv', { revision: 2 }]],
	'sort-option': [
		['kv/range', { key: KEY, sort_order: 7 }],
		['kv/txn', { success: [{ request_range: { key: KEY, sort_target: 7 } }] }],
	],
};

async function sendAll({ clientUrl }: Member, requests: readonly Request[]): Promise<readonly unknown[]> {
	const results: unknown[] = [];
	for (const [path, body] of requests) {
		const response = await fetch(`${clientUrl}/v3/${path}`, body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) });
		const json = JSON.parse(await response.text(), (name, value) => (IGNORED_FIELDS.includes(name) ? undefined : value));
		results.push({ path, status: response.status, type: response.headers.get('content-type'), json });
	}
	return results;
}

let quorate: Member;
let etcd: Member;
before(async () => {
	etcd = await startNewEtcd(await buildEtcd());
	quorate = await startMember();
	assert.deepEqual(await sendAll(quorate, HISTORY), await sendAll(etcd, HISTORY));
});
after(() => Promise.all([quorate?.kill(), etcd?.kill()]));

for (const [name, requests] of Object.entries(CASES)) {
	test(`newer etcd: ${name}: the responses are equal`, async () => {
		assert.deepEqual(await sendAll(quorate, requests), await sendAll(etcd, requests));
	});
}
