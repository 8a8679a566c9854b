import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Config } from '../../../src/config/config.ts';
import { decodeCommand } from '../../../src/protocol/command.ts';
import { bootstrapCluster, type ClusterBootstrap } from '../../../src/runtime/cluster-bootstrap.ts';
import { decodeBootstrap } from '../../../src/state/members/commands.ts';

const THREE = [
	{ name: 'a', urls: ['http://127.0.0.1:2380'] },
	{ name: 'b', urls: ['http://127.0.0.1:22380'] },
	{ name: 'c', urls: ['http://127.0.0.1:32380'] },
];

function bootstrapAs(name: string, initialCluster: Config['initialCluster']): ClusterBootstrap {
	const config = { name, initialCluster, initialClusterToken: 'etcd-cluster' } as unknown as Config;
	return bootstrapCluster(config);
}

test('cluster bootstrap: IDs: the default member has the same IDs as in etcd', () => {
	const cluster = bootstrapAs('default', [{ name: 'default', urls: ['http://localhost:2380'] }]);
	assert.equal(cluster.memberId, '8e9e05c52164694d');
	assert.equal(cluster.clusterId, 'cdf818194e3a8c32');
});

test('cluster bootstrap: every member computes the same bytes, regardless of the order of its options', () => {
	const [a, b] = [bootstrapAs('a', THREE), bootstrapAs('b', [...THREE].reverse())];
	assert.deepEqual(a.bootstrap, b.bootstrap);
});

test('cluster bootstrap: names are omitted, so that members that spell them differently still agree', () => {
	const renamed = THREE.map(({ name, urls }) => ({ name: `${name}-2`, urls }));
	assert.deepEqual(bootstrapAs('a', THREE).bootstrap, bootstrapAs('a-2', renamed).bootstrap);
});

test('cluster bootstrap: slots: each member finds itself under its own slot', () => {
	const cluster = bootstrapAs('b', THREE);
	const command = decodeCommand(cluster.bootstrap);
	assert.ok(command !== null);
	const self = decodeBootstrap(command.body).members.find(({ id }) => id === cluster.memberId);
	assert.equal(self?.slot, cluster.slot);
	assert.deepEqual(self?.peerUrls, ['http://127.0.0.1:22380']);
});
