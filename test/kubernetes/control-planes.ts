/** Runs the pages on kubeadm on the control plane nodes of a cluster, while a client scales a Deployment. */
import assert from 'node:assert/strict';
import { delay } from '../support/eventually.ts';
import { stepsOf } from '../support/manual/page-steps.ts';
import { type Cluster, programs, until } from './cluster.ts';
import type { Node } from './node.ts';
import { PAUSE_IMAGE, VERSIONS } from './programs.ts';

const BLOCKS = ['kubeadm', 'kubeadm-migration'].flatMap((name) => stepsOf(`docs/how-to/${name}.md`));
const WHERE = /^ *# On (one node|all nodes|each node in turn)/;
const DEFINITIONS = BLOCKS.flatMap(({ text }) => (WHERE.test(text) ? [] : text)).join('\n');
const IMAGES = [...programs.images.controlPlane, ...programs.images.etcd, ...programs.images.dropIn];
/** The tests need no DNS. */
const SETTINGS = 'dns: {disabled: true}';
const PREFLIGHT = '--ignore-preflight-errors SystemVerification,CoreDNSUnsupportedPlugins,CoreDNSMigration';
/** The placement is a variable, which etcd ignores. */
const OWN = `extraEnvs: [{name: QUORATE_PLACEMENT, value: ${process.env['TEST_PLACEMENT'] ?? 'own'}}]`;

export class ControlPlanes {
	readonly #cluster: Cluster;
	/** The ConfigMaps whose creation was acknowledged. */
	readonly #created: string[] = [];
	#count = 0;

	constructor(cluster: Cluster) {
		this.#cluster = cluster;
	}

	/** `configure` writes kubeadm.yaml on the first node. It must end within the section `etcd.local`. */
	async create(configure: () => Promise<unknown>): Promise<void> {
		await this.#cluster.addNode(IMAGES);
		await configure();
		await this.#cluster.init(`    ${OWN}\n${SETTINGS}`);
		await this.join();
		await this.join();
		const labels = { app: 'web' };
		const spec = { containers: [{ name: 'web', image: PAUSE_IMAGE }], tolerations: [{ key: 'node-role.kubernetes.io/control-plane' }] };
		const template = { metadata: { labels }, spec: { ...spec, nodeSelector: { web: 'yes' } } };
		await this.#cluster.shell('kubectl label nodes --all web=yes');
		await this.#cluster.apply({
			apiVersion: 'apps/v1',
			kind: 'Deployment',
			metadata: { name: 'web' },
			spec: { selector: { matchLabels: labels }, template },
		});
	}

	async join(): Promise<void> {
		await this.#cluster.join(await this.#cluster.addNode(IMAGES), { isControlPlane: true });
	}

	/** Runs a script with the definitions of the pages. */
	shell(script: string, node: Node = this.#cluster.first): Promise<string> {
		return node.shell(`${DEFINITIONS}\n${script}`);
	}

	/** Runs the blocks of a section, each on the nodes that its first line names. Returns all their output. */
	async follow(section: string, { variables = '', after = (): unknown => null, blocks = Number.POSITIVE_INFINITY } = {}): Promise<string> {
		const { controlPlanes: nodes } = this.#cluster;
		const steps = BLOCKS.filter((step) => step.section === section).slice(0, blocks);
		assert.notEqual(steps.length, 0, `no page has commands in "${section}"`);
		const outputs: string[] = [];
		for (const { text, location } of steps) {
			console.log(`progress: ${location}`);
			const [, where] = WHERE.exec(text) ?? assert.fail(`${location} does not name its nodes`);
			const runOn = (node: Node): Promise<number> => this.shell(`${variables}\n${text}`, node).then((output) => outputs.push(output));
			await Promise.all(where === 'all nodes' ? nodes.map(runOn) : []);
			for (const node of { 'one node': [this.#cluster.first], 'each node in turn': nodes }[where] ?? []) {
				await runOn(node);
			}
			await after();
		}
		return outputs.join('');
	}

	async upgradeKubernetes(): Promise<void> {
		const [first, ...others] = this.#cluster.controlPlanes;
		await first?.shell(`kubeadm upgrade apply ${VERSIONS[1]} --yes ${PREFLIGHT}`);
		for (const node of others) {
			await node.shell(`kubeadm upgrade node ${PREFLIGHT}`);
		}
	}

	/** The distinct images of the members. */
	async storeImages(): Promise<readonly string[]> {
		const images = this.#cluster.controlPlanes.map((node) => node.shell("sed -n 's/^    image: //p' /etc/kubernetes/manifests/etcd.yaml"));
		return [...new Set((await Promise.all(images)).map((image) => image.trim()))];
	}

	/** Changes whenever an API server, a controller manager or a scheduler on these nodes restarts. */
	processes(nodes: readonly Node[], pattern = 'kube-(apiserver|controller|scheduler)'): Promise<readonly string[]> {
		return Promise.all(nodes.map((node) => node.shell(`pgrep '${pattern}'`)));
	}

	/** Scales the Deployment and creates a ConfigMap, again and again until `action` has ended and the Deployment has converged once more. */
	async whileScaling(title: string, action: () => Promise<unknown>, client: Node = this.#cluster.first): Promise<void> {
		let [isDone, rounds, slowest] = [false, 0, 0];
		const acting = action().finally(() => {
			isDone = true;
		});
		acting.catch(() => {});
		for (let isLast = false; !isLast; rounds++) {
			isLast = isDone;
			const began = performance.now();
			await this.#scale(client);
			slowest = Math.max(slowest, performance.now() - began);
			await delay(2_000);
		}
		await acting;
		await this.assertComplete(client);
		console.log(`figure: ${title}: the Deployment converged ${rounds} times, within ${Math.round(slowest / 1_000)} s; no write lost`);
	}

	/** Checks that every acknowledged ConfigMap exists, and that their resource versions rise in the order of their creation. */
	async assertComplete(client: Node = this.#cluster.first): Promise<void> {
		const command = `kubectl get configmaps ${this.#created.join(' ')} --no-headers --output custom-columns=:.metadata.resourceVersion`;
		const versions = (await until('the API server', () => client.shell(command))).trim().split('\n').map(Number);
		assert.equal(versions.length, this.#created.length);
		assert.deepEqual(
			versions,
			versions.toSorted((a, b) => a - b),
		);
	}

	async #scale(client: Node): Promise<void> {
		const kubectl = (command: string): Promise<string> => client.shell(`kubectl --request-timeout 15s ${command}`);
		await until('a ConfigMap to be created', async () => {
			const name = `map-${++this.#count}`;
			return this.#created.push(await kubectl(`create configmap ${name}`).then(() => name));
		});
		const replicas = 1 + (this.#created.length % 2);
		await until('the Deployment to be scaled', () => kubectl(`scale deployment web --replicas ${replicas}`));
		await until(`${replicas} replicas`, async () => {
			return (await kubectl("get deployment web --output 'jsonpath={.status.replicas} {.status.readyReplicas}'")) === `${replicas} ${replicas}`;
		});
	}
}
