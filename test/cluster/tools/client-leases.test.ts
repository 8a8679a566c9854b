/** The client library keeps its leases if the link to a member becomes slow or hangs, over gRPC and over the JSON gateway. */
// Tier: extended
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Client as GrpcClient } from '../../../src/clients/library/node.ts';
import { Client as JsonClient } from '../../../src/clients/library/web.ts';
import { eventually } from '../../support/eventually.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { Relay } from '../../support/network/relay.ts';

const TTL_SECONDS = 5;
let member: Member;

before(async () => {
	member = await startMember();
});
after(async () => {
	member.client.close();
	await member.kill();
});

/** Returns leases of one client, whose endpoints are relays to the member. `used` is the relay that has served the grants. */
async function leasesThrough(t, Client, { endpoints, count }) {
	const relays = await Promise.all(Array.from({ length: endpoints }, () => Relay.open(member.clientUrl)));
	const client = new Client({ endpoints: relays.map(({ url }) => url) });
	t.after(() => {
		client.close();
		return Promise.all(relays.map((relay) => relay.close()));
	});
	const leases = await Promise.all(Array.from({ length: count }, () => client.lease(TTL_SECONDS)));
	return { leases, relays, used: relays.find(({ opened }) => opened > 0) };
}

/** Returns the reasons of the leases that were lost before a lease without renewals expired. */
async function lossesOf(leases) {
	const client = new GrpcClient({ endpoints: [member.clientUrl] });
	const key = `unrenewed/${leases[0].id}`;
	await client.put(key, '', { ttlSeconds: TTL_SECONDS + 2 });
	await eventually(async () => (await client.get(key)) === null, { what: 'the expiry of a key' });
	client.close();
	return leases.filter(({ signal }) => signal.aborted).map(({ signal }) => signal.reason.message);
}

describe('client: leases', { concurrency: true }, () => {
	for (const [transport, Client] of Object.entries({ gRPC: GrpcClient, JSON: JsonClient })) {
		test(`${transport}: a lease is kept if the RTT to all members jumps to 1.3 s`, async (t) => {
			const { leases, relays } = await leasesThrough(t, Client, { endpoints: 3, count: 1 });
			for (const relay of relays) {
				relay.delayMilliseconds = 1_300;
			}
			assert.deepEqual(await lossesOf(leases), []);
		});

		test(`${transport}: all leases are kept if their member hangs`, async (t) => {
			const { leases, used } = await leasesThrough(t, Client, { endpoints: 3, count: 20 });
			used.cut();
			assert.deepEqual(await lossesOf(leases), []);
		});
	}

	test('gRPC: many leases leave a hung connection to a single endpoint for one new connection', async (t) => {
		const { leases, used } = await leasesThrough(t, GrpcClient, { endpoints: 1, count: 20 });
		used.freeze();
		assert.deepEqual([await lossesOf(leases), used.opened], [[], 2]);
	});
});
