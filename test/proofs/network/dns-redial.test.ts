/** Members open new peer connections, and stop, while DNS is down. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { underLoad } from '../../cluster/consensus/follower-load.ts';
import { NODE_ADDRESS } from '../../helm/network.ts';
import { eventually } from '../../support/eventually.ts';
import { lastEntryOf, untilLogCompacted } from '../../support/members/log-start.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { DnsServer } from '../../support/network/dns-server.ts';
import { accessTo, allLinksUp, DOMAIN, failDns, isolateWithDns, linesOf, type NamedCluster, withNamedCluster } from './named-cluster.ts';
import { resetPeers } from './resets.ts';

isolateWithDns();

/** Longer than the probe interval, so that idle connections are reset too. */
const RESET_MS = 2_500;
const PUTS = 50;
const QUERIES = 6;

async function cutLinks({ podOf }: NamedCluster, member: Member, milliseconds = RESET_MS): Promise<void> {
	const losses = (): number => linesOf([member], /lost a connection to a peer/).length;
	const before = losses();
	await resetPeers(podOf(member), milliseconds);
	await eventually(() => losses() >= before + 4, { what: `${member.name} to lose its links` });
}

for (const failure of ['silence', 'SERVFAIL', 'NXDOMAIN'] as const) {
	test(`network: DNS ${failure}: every member reconnects, and requests and lease renewals reach a new leader`, async () => {
		await withNamedCluster({}, async (named) => {
			const { cluster, dns } = named;
			await failDns(dns, failure);
			for (const member of cluster.members) {
				await cutLinks(named, member);
				await allLinksUp(cluster.members);
			}
			await (await cluster.leader()).kill();
			await cluster.leader();
			await underLoad(cluster.awake.map(accessTo), () => undefined);
		});
	});
}

test('network: DNS silence: a follower that has fallen behind receives a snapshot', async () => {
	await withNamedCluster({ 'snapshot-count': '5', 'snapshot-catchup-entries': '2' }, async (named) => {
		const { cluster, dns, podOf } = named;
		await failDns(dns, 'silence');
		const [leader, follower] = [await cluster.leader(), await cluster.follower()];
		await cutLinks(named, follower, 600_000);
		const lacked = await lastEntryOf(leader);
		await untilLogCompacted(leader, lacked + 1, () => Promise.all(Array.from({ length: PUTS }, (_, i) => leader.client.put(`key${i}`, ''))));
		await resetPeers(podOf(follower), 1);
		await follower.waitForLog('received a snapshot');
		await cluster.assertEqualStores();
	});
});

test('network: DNS silence: TLS rejects a server at the last known address that has a certificate for another name', async () => {
	await withNamedCluster({}, async ({ cluster, dns, pki }) => {
		const [m1, m2] = cluster.members as [Member, Member];
		await failDns(dns, 'silence');
		await m2.kill();
		await pki.issue(m2.name, { hosts: [`other.${DOMAIN}`] });
		void m2.start().catch(() => {});
		await m1.waitForLog("does not match certificate's altnames");
	});
});

test('network: DNS silence: SIGTERM stops a member cleanly during a lookup', async () => {
	await withNamedCluster({}, async (named) => {
		const { cluster, dns } = named;
		await failDns(dns, 'silence');
		const follower = await cluster.follower();
		const queries = dns.queries.length;
		await cutLinks(named, follower);
		await eventually(() => dns.queries.length > queries, { what: 'a lookup' });
		const signaledAt = performance.now();
		assert.deepEqual(await follower.stop(), { code: 0, signal: null });
		console.log(`figure: a member stopped ${Math.round(performance.now() - signaledAt)} ms after SIGTERM`);
		assert.equal(linesOf([follower], /"msg":"stopped"/).length, 1);
	});
});

test('network: DNS silence: SIGTERM stops a member cleanly while it looks up its backup target', async (t) => {
	const dns = await DnsServer.start({ srv: {}, a: {} }, { host: NODE_ADDRESS, port: 53 });
	t.after(() => dns.stop());
	dns.failure = 'silence';
	const bucket = { 'backup-target': 's3://backups', 'backup-s3-endpoint': 'http://s3.test:9000', 'backup-s3-region': 'test' };
	// With five attempts, a lookup takes longer than `stop` waits.
	const env = { AWS_ACCESS_KEY_ID: 'test', AWS_SECRET_ACCESS_KEY: 'test', RES_OPTIONS: 'attempts:5' };
	const member = await startMember({ flags: { ...bucket, 'backup-log-interval': '1s' }, env });
	t.after(() => member.kill());
	// The resolver repeats a query after 5 s. By then, the thread of the log archive has started its lookup too.
	await eventually(() => dns.queries.length >= QUERIES, { what: 'repeated queries' });
	assert.deepEqual(await member.stop(), { code: 0, signal: null });
});
