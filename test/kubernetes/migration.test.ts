/** The live migration of a stacked etcd 3.5 under kubeadm, with docs/how-to/kubeadm-migration.md. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { Cluster, inSteps } from './cluster.ts';
import { ControlPlanes } from './control-planes.ts';

const CONFIG = 'apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration\netcd:\n  local:\n    imageTag: 3.5.37-0\n';
/** The blocks of the procedure before the cutover. */
const BEFORE_CUTOVER = 3;

const cluster = new Cluster();
const planes = new ControlPlanes(cluster);

async function assertUndisturbed(title: string, action: () => Promise<unknown>): Promise<void> {
	const state = async () => ({
		processes: await planes.processes(cluster.nodes),
		leaders: await cluster.shell("kubectl get leases -n kube-system kube-controller-manager kube-scheduler --output 'jsonpath={..holderIdentity}'"),
	});
	const before = await state();
	await planes.whileScaling(title, action);
	assert.deepEqual(await state(), before);
}

inSteps('live migration', cluster, (step) => {
	step('three control plane nodes run etcd', async () => {
		await planes.create(async () => writeFileSync(cluster.first.pathOf('home/kubeadm.yaml'), CONFIG));
		await planes.whileScaling('on etcd', () => cluster.shell('kubectl wait pods -n kube-system --all --for condition=Ready --timeout 3m'));
	});

	step('a migration is aborted after the API servers have moved', async () => {
		await assertUndisturbed('aborted migration', () => planes.follow('Migrate', { blocks: BEFORE_CUTOVER }).then(() => planes.follow('Go back')));
	});

	step('the migration restarts no API server, and no controller loses its leadership', async () => {
		await assertUndisturbed('live migration', () => planes.follow('Migrate'));
		assert.match((await planes.storeImages()).join(), /^localhost\/quorate\/etcd:[^,]+$/);
	});

	step('kubeadm upgrades the cluster', () => planes.whileScaling('upgrade', () => planes.upgradeKubernetes()));

	step('a fourth control plane node joins', async () => {
		await planes.whileScaling('join', () => planes.join());
		assert.match((await planes.storeImages()).join(), /^localhost\/quorate\/etcd:[^,]+$/);
		assert.equal((await planes.shell('etcdctl member list')).match(/, started, .*:2380, .*:2379, false$/gm)?.length, 4);
	});
});
