/** The drop-in image under kubeadm, with the procedures of docs/how-to/kubeadm.md, and in the pod of etcd-operator. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { QUORATE_VERSION } from '../../src/base/version.ts';
import { Cluster, inSteps, until } from './cluster.ts';
import { ControlPlanes } from './control-planes.ts';

const DROP_IN = `localhost/quorate/etcd:3.7.0-quorate.${QUORATE_VERSION}`;
const ETCD = 'registry.k8s.io/etcd:3.6.5-0';
/** Stands for a later release. As text, it would sort before the current tag. */
const NEXT_TAG = '3.7.0-quorate.0.100.0';

const cluster = new Cluster();
const planes = new ControlPlanes(cluster);

/** The first pod of an EtcdCluster, with the command and variables that etcd-io/etcd-operator gives it. */
function operatorPod(image: string) {
	const variables = { ETCD_INITIAL_CLUSTER_STATE: 'new', ETCD_INITIAL_CLUSTER: 'sample-0=http://sample-0:2380', ETCD_DATA_DIR: '/var/lib/etcd' };
	const container = {
		name: 'etcd',
		image,
		command: ['/usr/local/bin/etcd'],
		args: [
			...['--name=sample-0', '--listen-peer-urls=http://0.0.0.0:2380', '--listen-client-urls=http://0.0.0.0:2379'],
			...['--initial-advertise-peer-urls=http://sample-0:2380', '--advertise-client-urls=http://sample-0:2379'],
		],
		env: Object.entries(variables).map(([name, value]) => ({ name, value })),
		volumeMounts: [{ name: 'data', mountPath: '/var/lib/etcd' }],
	};
	const spec = { nodeName: cluster.first.name, containers: [container], volumes: [{ name: 'data', hostPath: { path: '/var/lib/sample' } }] };
	return { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'sample-0' }, spec };
}

inSteps('drop-in', cluster, (step) => {
	step('kubeadm init and two joins', async () => {
		await planes.create(() => planes.follow('Create a cluster'));
		assert.deepEqual(await planes.storeImages(), [DROP_IN]);
	});

	step("the leader's node loses power and returns, and no other API server restarts", async () => {
		const statuses = await planes.shell('etcdctl endpoint status --cluster');
		const lost = cluster.nodes.find(({ addresses }) => new RegExp(`^https://${addresses[0]}:.*, true, false, `, 'm').test(statuses));
		assert.ok(lost !== undefined, statuses);
		const others = cluster.nodes.filter((node) => node !== lost);
		// A new pod on the lost node could not converge, until Kubernetes evicts it after five minutes.
		await cluster.shell(`kubectl label node ${lost.name} web-; kubectl delete pods --all`);
		const before = await planes.processes(others, 'kube-apiserver');
		await planes.whileScaling('loss of the leader', () => lost.powerOff(), others[0]);
		await planes.whileScaling(
			'its return',
			() => lost.boot().then(() => until('the member', () => planes.shell('etcdctl endpoint health --cluster', lost))),
			others[0],
		);
		assert.deepEqual(await planes.processes(others, 'kube-apiserver'), before);
	});

	step('an upgrade of Kubernetes keeps the image', async () => {
		await cluster.shell('kubectl wait nodes --all --for condition=Ready --timeout 3m');
		await planes.whileScaling('upgrade of Kubernetes', () => planes.upgradeKubernetes());
		assert.deepEqual(await planes.storeImages(), [DROP_IN]);
	});

	step('a higher tag upgrades every member, and no API server restarts', async () => {
		const next = DROP_IN.replace(/:.*/, `:${NEXT_TAG}`);
		await Promise.all(cluster.nodes.map((node) => node.shell(`ctr --namespace k8s.io images tag ${DROP_IN} ${next}`)));
		const before = await planes.processes(cluster.nodes, 'kube-apiserver');
		await planes.whileScaling('upgrade of quorate', () => planes.follow('Upgrade', { variables: `TAG=${NEXT_TAG}` }));
		assert.deepEqual(await planes.storeImages(), [next]);
		assert.deepEqual(await planes.processes(cluster.nodes, 'kube-apiserver'), before);
	});

	step('the return to etcd keeps the objects', async () => {
		const copyFiles = (): void => {
			for (const file of ['home/quorate.db', 'home/members.txt'].filter((each) => existsSync(cluster.first.pathOf(each)))) {
				for (const node of cluster.nodes.slice(1)) {
					node.copyFrom(cluster.first, file);
				}
			}
		};
		await planes.follow('Return to etcd', { after: copyFiles });
		assert.deepEqual(await planes.storeImages(), [ETCD]);
		await planes.whileScaling('on etcd', async () => {});
	});

	step('the switch from etcd keeps the hash and the objects', async () => {
		const hashes = (await planes.follow('Switch an existing cluster')).match(/(?<=^https:\S+, )\d+/gm) ?? [];
		assert.deepEqual(hashes, Array(6).fill(hashes[0]));
		assert.deepEqual(await planes.storeImages(), [DROP_IN]);
		await planes.whileScaling('after the switch', async () => {});
	});

	step("etcd-operator's pod takes over etcd's volume, and has working tools", async () => {
		const exec = (command: string): Promise<string> => cluster.shell(`kubectl exec sample-0 -- ${command}`);
		await cluster.apply(operatorPod(ETCD));
		await until('etcd', async () => cluster.shell(`etcdctl --endpoints ${(await cluster.get('pod sample-0')).status.podIP}:2379 put kept yes`));
		await cluster.apply(operatorPod(DROP_IN));
		assert.equal(await until('quorate', () => exec('etcdctl get kept')), 'kept\nyes\n');
		await exec('etcdctl snapshot save snapshot.db');
		await exec('etcdutl snapshot restore snapshot.db --data-dir restored');
		assert.match(await exec('etcd --version'), /^etcd Version: 3\.7\./);
	});
});
