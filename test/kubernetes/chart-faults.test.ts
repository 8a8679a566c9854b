/** The chart under scaling and under the faults of pods, volumes, nodes and DNS, on each kind of network. */
import assert from 'node:assert/strict';
import { delay } from '../support/eventually.ts';
import { Cluster, inSteps, until } from './cluster.ts';
import { PLACEMENT, printed, Release, UPGRADE } from './release.ts';

const DNS_OUTAGE_MS = 120_000;

function install(cluster: Cluster, release: Release, flags: string): Promise<unknown> {
	const commands = printed('helm install quorate').replace(/$/m, ` ${flags}`);
	return release.createCluster().then(async () => assert.match(await cluster.shell(commands), /^OK$/m));
}

for (const family of [4, 6] as const) {
	const cluster = new Cluster([family]);
	const release = new Release(cluster);
	inSteps(`chart on IPv${family}`, cluster, (step) => {
		const withWrites = (title: string, action: Parameters<Release['whileWriting']>[1], expected = {}): void =>
			step(title, () => release.whileWriting(title, action, expected));

		step('installation', () => install(cluster, release, PLACEMENT));
		withWrites('from three members to five', () => cluster.shell(`${UPGRADE} --set replicaCount=5`), { members: 5 });
		withWrites('from five members to three', () => cluster.shell(`${UPGRADE} --set replicaCount=3`));
		withWrites("the leader's pod is deleted", async () => cluster.shell(`kubectl delete pod ${(await release.leader()).pod}`));
		withWrites(
			"the leader's process is killed",
			async () => {
				const { pod, node } = await release.leader();
				const [{ containerID }] = (await cluster.get(`pod ${pod}`)).status.containerStatuses;
				await node.shell(`ctr --namespace k8s.io tasks kill --all --signal KILL ${containerID.replace(/.*\//, '')}`);
				await until('the restart', async () => (await cluster.get(`pod ${pod}`)).status.containerStatuses[0].restartCount > 0);
			},
			{ failures: 1 },
		);
		withWrites('a volume is deleted', () => cluster.shell(printed('kubectl delete pvc')));
		withWrites("the leader's node is drained", async () => {
			const { name } = (await release.leader()).node;
			await cluster.shell(`kubectl drain ${name} --delete-emptydir-data`);
			await release.settle();
			await cluster.shell(`kubectl uncordon ${name}`);
		});
		withWrites('all pods restart, and spread over the nodes again', () => cluster.shell('kubectl rollout restart statefulset/quorate'));
		withWrites(
			"the leader's node loses power, and returns",
			async (progress) => {
				const { node } = await release.leader();
				await node.powerOff();
				await cluster.shell(`kubectl wait node ${node.name} --for condition=Ready=Unknown --timeout 3m`);
				await progress();
				await node.boot();
			},
			// The Service sends new connections to the lost node until Kubernetes notices the loss, which takes 50 s.
			{ failures: 1, timeoutSeconds: 120 },
		);

		if (family === 4) {
			withWrites('CoreDNS is frozen for two minutes, and no election is held', async () => {
				const before = await release.leader();
				const { items } = await cluster.get('pods -n kube-system --selector k8s-app=kube-dns');
				// The kubelet would replace the container once its liveness probe fails, so the kubelet is frozen too.
				const container = items[0].status.containerStatuses[0].containerID.replace(/.*\//, '');
				await cluster.shell(`pkill -STOP -x kubelet; ctr --namespace k8s.io tasks pause ${container}`);
				await delay(DNS_OUTAGE_MS);
				await cluster.shell(`ctr --namespace k8s.io tasks resume ${container}; pkill -CONT -x kubelet`);
				assert.equal((await until('DNS', () => release.leader())).term, before.term);
			});
		}
	});
}

const cluster = new Cluster([6, 4]);
const release = new Release(cluster);
inSteps('chart on a dual-stack cluster', cluster, (step) => {
	const ids = '--set podSecurityContext.runAsUser=1000670000,podSecurityContext.fsGroup=1000670000';
	step('installation with IDs as OpenShift assigns them', () =>
		install(cluster, release, `--values config/helm/quorate/examples/openshift.yaml ${ids}`),
	);

	step('the Service serves both families', async () => {
		for (const address of [0, 1]) {
			await release.whileWriting(`address ${address} of the Service`, async () => {}, { address });
		}
	});

	step('the threads follow the CPU request', async () => {
		const variable = 'kubectl exec quorate-0 -- /usr/lib/quorate/node -p process.env.QUORATE_CORES';
		assert.equal(await cluster.shell(variable), '1\n');
	});

	step("a client needs a certificate, and the peer port accepts only the members' certificate", async () => {
		const host = `[${(await cluster.get('pod quorate-0')).status.podIP}]`;
		const status = (secret: string, url: string): Promise<string> =>
			cluster.shell(`kubectl get secret ${secret} --output 'go-template={{range $name, $file := .data}}{{if ne $name "ca.crt"}}{{base64decode $file}}{{end}}{{end}}' > both.pem
				curl -sk ${url.includes('2379') ? '' : '--cert both.pem'} -o response -w '%{http_code}' ${url} || true`);
		assert.equal(await status('quorate-member-tls', `https://${host}:2380/members`), '200');
		assert.equal(await status('quorate-client-tls', `https://${host}:2380/members`), '000');
		assert.notEqual(await status('quorate-client-tls', `https://${host}:2379/v2/keys`), '200');
	});
});
