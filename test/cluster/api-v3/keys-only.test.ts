/** A keys-only result has every field except the value, on every path. etcd 3.7 omits the lease, which breaks Vitess. */
// Tier: extended
// Needs: etcdctl
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { mustEtcdctl } from '../../support/clients/etcdctl.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { startProxy } from '../../support/members/proxies.ts';

interface JsonKeyValue {
	readonly key: string;
	readonly value?: string;
	readonly lease?: string;
}

/** More than a sort keeps unpacked, and more than one page of a range. */
const KEYS = 2_500;
const LEASES = ['0', '7', '9223372036854775807', '-5'];
const SHARD = '/vitess/global/keyspaces/k/shards/0/';

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const ALL = { key: base64('k/'), range_end: base64('k0') };

let member: Member;
/** At this revision, the keys had other leases. */
let oldRevision: string;

async function post(path: string, body: object) {
	const response = await fetch(`${member.clientUrl}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });
	assert.equal(response.status, 200);
	return JSON.parse(await response.text());
}

/** Returns the revision. Every hundredth value is large enough to be compressed. */
async function putAll(leaseOffset: number): Promise<string> {
	const success = Array.from({ length: KEYS }, (_, i) => {
		const value = base64(String(i).repeat(i % 100 === 1 ? 2_000 : 1));
		return { request_put: { key: base64(`k/${i}`), value, lease: LEASES[(i + leaseOffset) % LEASES.length] } };
	});
	return (await post('kv/txn', { success })).header.revision;
}

before(async () => {
	member = await startMember({ flags: { 'max-txn-ops': String(KEYS) } });
	for (const ID of LEASES.slice(1)) {
		await post('lease/grant', { ID, TTL: 3_600 });
	}
	oldRevision = await putAll(0);
	await putAll(1);
	await post('kv/put', { key: base64(`${SHARD}Shard`) });
	await post('kv/put', { key: base64(`${SHARD}locks/7`), value: base64('holder'), lease: '7' });
});
after(() => member.kill());

async function rangeInTxn(range: object, ...others: readonly object[]): Promise<readonly JsonKeyValue[]> {
	return (await post('kv/txn', { success: [{ request_range: range }, ...others] })).responses[0].response_range.kvs;
}

const PATHS: Readonly<Record<string, (range: object) => Promise<readonly JsonKeyValue[]>>> = {
	'a range': async (range) => (await post('kv/range', range)).kvs,
	'a read-only transaction': (range) => rangeInTxn(range),
	'a transaction that writes': (range) => rangeInTxn(range, { request_put: { key: base64('other') } }),
};

for (const [path, read] of Object.entries(PATHS)) {
	test(`cluster: keys only: ${path} omits only the values, in every order and at an old revision`, async () => {
		const forms = [{}, { limit: 10 }, { range_end: '', key: base64('k/1') }, { sort_order: 'DESCEND' }, { sort_target: 'VALUE' }];
		for (const range of forms.flatMap((form) => ['0', oldRevision].map((revision) => ({ ...ALL, ...form, revision })))) {
			const expected = (await read(range)).map(({ value: _value, ...rest }) => rest);
			assert.ok(expected.some(({ lease }) => lease !== undefined));
			assert.deepEqual(await read({ ...range, keys_only: true }), expected, JSON.stringify(range));
		}
	});
}

/** The request of ListDir in Vitess 24. TryLockShard fails at once if the result has a key below `locks` with a lease, and otherwise waits. */
const LIST_SHARD = ['get', SHARD, '--prefix', '--keys-only', '--sort-by=KEY', '--order=ASCEND', '--write-out=json'];
const leasesIn = (json: string): readonly unknown[] => JSON.parse(json).kvs.map(({ lease }: JsonKeyValue) => lease);

test("cluster: keys only: Vitess's request finds a held lock, also through the gRPC proxy and its cache", async (t) => {
	const proxy = await startProxy({ endpoints: [member.clientUrl] });
	t.after(() => proxy.kill());
	for (const url of [member.clientUrl, proxy.clientUrl]) {
		for (const consistency of ['l', 's', 's']) {
			assert.deepEqual(leasesIn(await mustEtcdctl([url], [...LIST_SHARD, `--consistency=${consistency}`])), [undefined, 7]);
		}
	}
});

test('cluster: keys only: RangeStream includes the leases', async () => {
	assert.deepEqual(leasesIn((await quorateCtl(member.clientUrl, [...LIST_SHARD, '--stream'])).stdout), [undefined, 7]);
});
