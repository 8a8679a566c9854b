/** Upgrades, rollbacks and restarts of the chart keep the quorum. */
import assert from 'node:assert/strict';
import { Cluster, inSteps, programs, until } from './cluster.ts';
import { RELEASED_TAG } from './programs.ts';
import { PLACEMENT, printed, Release, UPGRADE } from './release.ts';

const [TO_NEW = '', BACK = ''] = printed('helm rollback').split('\n');
const cluster = new Cluster();
const release = new Release(cluster);

/** The pod stays down until it is deleted. */
async function breakFirstPod(): Promise<void> {
	await cluster.shell('kubectl set image pod/quorate-0 quorate=localhost/missing');
	await until('quorate-0 to be down', async () => {
		const [{ state }] = (await cluster.get('pod quorate-0')).status.containerStatuses;
		return state.running === undefined && (await cluster.get('statefulset quorate')).status.readyReplicas === 2;
	});
}

async function upgradeWithBrokenPod(): Promise<void> {
	await breakFirstPod();
	await assert.rejects(cluster.shell(`${UPGRADE} --set podAnnotations.change=a`), /not ready: quorate-0/);
	await cluster.shell(printed('OnDelete'));
}

async function imagesOfPods(): Promise<readonly string[]> {
	return [...new Set<string>((await release.pods()).map(({ spec }) => spec.containers[0].image))];
}

inSteps('chart upgrades', cluster, (step) => {
	const keepsQuorum = (title: string, action: Parameters<Release['whileWriting']>[1], members = 3): void =>
		step(title, async () => {
			const run = (): Promise<void> => release.whileWriting(title, action, { members });
			assert.equal(await release.countOutages(run), 0);
		});

	step('the last release is installed', async () => {
		await release.createCluster([...programs.images.quorate, ...programs.images.released]);
		await cluster.shell(`helm install quorate ${programs.releasedChart} --wait ${PLACEMENT}`);
	});

	keepsQuorum('from the last release to this release', () => cluster.shell(TO_NEW));
	step('the pods run the new image', async () => assert.notDeepEqual(await imagesOfPods(), [`quorate:${RELEASED_TAG}`]));
	keepsQuorum('back to the last release', () => cluster.shell(BACK));
	step('the pods run the old image', async () => assert.deepEqual(await imagesOfPods(), [`quorate:${RELEASED_TAG}`]));
	keepsQuorum('to this release again', () => cluster.shell(TO_NEW));
	keepsQuorum('an upgrade while a pod is down', upgradeWithBrokenPod);
	keepsQuorum('scaling up during a restart', () => cluster.shell(printed('kubectl rollout restart')), 5);
	keepsQuorum('scaling down with a changed template', () => cluster.shell(`${UPGRADE} --set replicaCount=3,podAnnotations.change=b`));

	step('one member remains of three, and grows again, each with a changed template', async () => {
		// A single member is unavailable while it restarts, so these writes may wait.
		const scale = (members: number): Promise<void> =>
			release.whileWriting(
				`to ${members} with a changed template`,
				() => cluster.shell(`${UPGRADE} --set replicaCount=${members},podAnnotations.change=c${members}`),
				{
					members,
					timeoutSeconds: 120,
				},
			);
		await scale(1);
		await scale(3);
	});

	step('the data survives scaling to zero, and a new installation', async () => {
		await cluster.shell('kubectl scale statefulset quorate --replicas 0');
		await release.settle(0);
		await cluster.shell('kubectl scale statefulset quorate --replicas 3');
		await release.assertComplete();
		await cluster.shell('helm uninstall quorate; kubectl wait pods --all --for delete --timeout 2m');
		await cluster.shell(`helm install quorate config/helm/quorate ${PLACEMENT}`);
		await release.assertComplete();
	});
});
