/** The slowest writes are those that waited for a stall or an election. `explain` needs their stages. */
// Tier: extended
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SlowCall } from '../../../src/protocol/interfaces/dashboard-state.ts';
import { eventually } from '../../support/eventually.ts';
import { withCluster } from '../../support/members/cluster.ts';
import type { Member } from '../../support/members/member.ts';

async function slowPuts(member: Member): Promise<readonly SlowCall[] | null> {
	const { hour } = (await (await fetch(`${member.clientUrl}/debug/slow`)).json()) as { hour: readonly SlowCall[] };
	const puts = hour.filter(({ key }) => key === 'slow');
	return puts.length === 0 ? null : puts;
}

test('cluster: slow writes: puts that wait for a quorum and an election all have stages', () =>
	withCluster(3, {}, async (cluster) => {
		const leader = await cluster.leader();
		const followers = cluster.members.filter((member) => member !== leader);
		await leader.client.put('connected', '');
		for (const follower of followers) {
			follower.pause();
		}
		const puts = Promise.all(Array.from({ length: 300 }, () => leader.client.put('slow', '')));
		await eventually(async () => (await leader.client.status()).leader === '0', { what: 'the leader to step down' });
		for (const follower of followers) {
			follower.resume();
		}
		await puts;
		const listed = await eventually(() => slowPuts(leader), { what: 'the slow puts' });
		assert.equal(listed.filter(({ stages }) => stages === null).length, 0);
	}));
