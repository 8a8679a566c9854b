/**
 * Each etcd version restores a quorate snapshot with its own tool, and must serve the same keys, revisions, hashes and leases. quorate then takes
 * that directory over again, including what etcd has written to v2 and v3. ETCD_VERSIONS adds versions besides Debian's, which are built from their
 * Go modules.
 */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { makeTempDirectory } from '../support/cleanup.ts';
import { mustEtcdctl } from '../support/clients/etcdctl.ts';
import { LeaseClient } from '../support/clients/lease-client.ts';
import { EtcdCluster } from '../support/from-etcd/etcd-cluster.ts';
import { buildEtcd, buildRestoreTool, ETCD_VERSIONS, hasV2Api } from '../support/from-etcd/etcd-from-go.ts';
import { contentOf, saveSnapshot } from '../support/from-etcd/etcd-snapshot.ts';
import { type Member, makeAddresses, startMember } from '../support/members/member.ts';
import { run } from '../support/processes/run.ts';

const KEYS = 200;
const file = join(makeTempDirectory('restores'), 'quorate.db');
let source: Member;
let revisions: readonly number[];

const putV2 = ({ clientUrl }: Member, key: string) =>
	fetch(`${clientUrl}/v2/keys/${key}`, { method: 'PUT', body: new URLSearchParams({ value: key }) });

before(async () => {
	source = await startMember();
	const { client } = source;
	for (let i = 0; i < 2 * KEYS; i++) {
		await client.put(`key/${i % KEYS}`, `value ${i}`.repeat(i));
	}
	const compacted = await client.put('large', 'x'.repeat(300_000));
	await client.compact(compacted);
	await client.delete('key/7');
	const leases = new LeaseClient(source.clientUrl);
	await leases.put('leased', (await leases.grant(0n, 50_000)).id);
	leases.close();
	await putV2(source, 'of-quorate');
	await mustEtcdctl([source.clientUrl], ['user', 'add', 'ann:secret']);
	revisions = [compacted + 1, await client.put('last', 'one')];
	await saveSnapshot(source, file);
});

after(async () => {
	source.client.close();
	await source.kill();
});

for (const version of ETCD_VERSIONS) {
	test(`restores: etcd ${version} restores a snapshot of quorate and serves the same keys; quorate takes its directory over again`, async () => {
		const [command, tool, hasV2] = [await buildEtcd(version), await buildRestoreTool(version), hasV2Api(version)];
		const directory = makeTempDirectory('restored');
		const etcd = new EtcdCluster(directory, await makeAddresses(['m1'], directory), { command, hasV2 });
		const cluster = etcd.asQuorate();
		const [restored, again] = [etcd.first(), cluster.members[0] as Member];
		try {
			const names = ['--name', 'm1', '--initial-cluster', etcd.initialCluster, '--initial-advertise-peer-urls', restored.peerUrl];
			const { code, stderr } = await run(tool, ['snapshot', 'restore', file, '--data-dir', restored.dataDir, ...names], {
				env: { ETCDCTL_API: '3' },
			});
			assert.equal(code, 0, stderr);
			await restored.start();
			assert.deepEqual(await contentOf(restored, revisions), await contentOf(source, revisions));
			assert.equal(await mustEtcdctl([restored.clientUrl], ['user', 'list']), 'ann\n');

			if (hasV2) {
				assert.equal((await putV2(restored, 'of-etcd')).status, 201);
			}
			const later = [...revisions, await restored.client.put('written', 'by etcd')];
			const content = await contentOf(restored, later);
			const members = await restored.client.memberList();
			await restored.stop();
			await again.start();
			assert.deepEqual([await contentOf(again, later), await again.client.memberList()], [content, members]);
			const v2 = await fetch(`${again.clientUrl}/v2/keys/`);
			assert.deepEqual([v2.status, (await v2.text()).match(/(?<="key":")[^"]+/g)], hasV2 ? [200, ['/of-etcd']] : [404, null]);
		} finally {
			await etcd.end();
			await cluster.destroy();
			rmSync(directory, { recursive: true, force: true });
		}
	});
}
