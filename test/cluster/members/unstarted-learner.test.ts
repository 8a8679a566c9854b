/** A learner that was added but has not started has reported no protocol version. That must not restrict the cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { withCluster } from '../../support/members/cluster.ts';

test('cluster: learners: a tenant can be set while an added learner has not started', async () => {
	await withCluster(1, {}, async (cluster) => {
		const { clientUrl } = await cluster.leader();
		const { peerUrl } = await cluster.address('m2');
		const added = await quorateCtl(clientUrl, ['member', 'add', 'm2', '--learner', '--peer-urls', peerUrl]);
		assert.equal(added.code, 0, added.stderr);
		const set = await quorateCtl(clientUrl, ['tenant', 'set', 'a', '--prefix', '/a/', '--max-keys', '2']);
		assert.equal(set.code, 0, set.stderr);
	});
});
