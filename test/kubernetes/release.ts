/** A release of the chart on a cluster with three worker nodes, and an application that writes through its Service. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { globSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { createInterface } from 'node:readline';
import { delay } from '../support/eventually.ts';
import { blockWith } from '../support/manual/shell-pages.ts';
import { type Cluster, programs, until } from './cluster.ts';
import type { Node } from './node.ts';
import { ROOT } from './programs.ts';

export const THREE = ['quorate-0', 'quorate-1', 'quorate-2'];
export const PLACEMENT = `--set 'extraArgs={--placement=${process.env['TEST_PLACEMENT'] ?? 'own'}}'`;
export const UPGRADE = 'helm upgrade quorate config/helm/quorate --reset-then-reuse-values';
const PAGE = readFileSync(`${ROOT}docs/how-to/helm.md`, 'utf8');
/** Caches for longer than kubeadm's own configuration, as NodeLocal DNSCache and many distributions do. */
const COREFILE = '.:53 {\nhealth\nready\nkubernetes cluster.local in-addr.arpa ip6.arpa {\nttl 30\n}\ncache 30\n}';
const VOLUMES = 30;
/** Longer than a transfer of the leadership, and shorter than the restart of a pod. */
const QUORUM_MS = 3_000;

/** Returns the block of the chart's pages that contains `needle`. */
export function printed(needle: string): string {
	return blockWith(PAGE, needle);
}

interface Expectation {
	/** The number of members afterward. */
	readonly members?: number;
	/** The number of requests that may fail, because they were in flight on a killed pod. */
	readonly failures?: number;
	readonly timeoutSeconds?: number;
	/** The index of the Service's address, on a dual-stack cluster. */
	readonly address?: number;
}

export class Release {
	readonly #cluster: Cluster;
	/** The keys of all acknowledged writes. */
	readonly #keys: string[] = [];
	#writers = 0;

	constructor(cluster: Cluster) {
		this.#cluster = cluster;
	}

	/** DNS and the application run on the control plane node, which no fault affects. Any worker can attach any volume. */
	async createCluster(images = programs.images.quorate): Promise<void> {
		const cluster = this.#cluster;
		const { controlPlane, etcd, dns } = programs.images;
		const { name } = await cluster.addNode([...controlPlane, ...etcd.slice(-1), ...dns]);
		await cluster.init('apiVersion: kubeadm.k8s.io/v1beta4\nkind: ClusterConfiguration');
		const placement = { spec: { replicas: 1, template: { spec: { nodeName: name } } } };
		await cluster.shell(`kubectl patch -n kube-system configmap coredns -p '${JSON.stringify({ data: { Corefile: COREFILE } })}'
			kubectl patch -n kube-system deployment coredns -p '${JSON.stringify(placement)}'
			kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
			mkdir /var/lib/volumes/{0..${VOLUMES}}; cp /etc/kubernetes/{admin,proxy}.conf`);
		await Promise.all(THREE.map(async () => cluster.join(await cluster.addNode(images), { isControlPlane: false })));
		for (const node of cluster.nodes.slice(1)) {
			node.copyFrom(cluster.first, 'etc/kubernetes/admin.conf', 'home/proxy.conf');
			await node.shell('mv proxy.conf /etc/kubernetes');
		}
		const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'Exists' }] }] } };
		const volumes = Array.from({ length: VOLUMES }, (_, i) => ({
			apiVersion: 'v1',
			kind: 'PersistentVolume',
			metadata: { name: `volume-${i}` },
			spec: { capacity: { storage: '8Gi' }, accessModes: ['ReadWriteOnce'], local: { path: `/var/lib/volumes/${i}` }, nodeAffinity },
		}));
		await cluster.apply(...volumes);
		await cluster.shell('kubectl wait nodes --all --for condition=Ready --timeout 5m; kubectl rollout status -n kube-system deployment/coredns');
	}

	ctl(command: string, pod = 'quorate-0'): Promise<string> {
		return this.#cluster.shell(`kubectl exec ${pod} -- quorate ctl --command-timeout 30s --dial-timeout 30s ${command}`);
	}

	async pods() {
		return (await this.#cluster.get('pods --selector app.kubernetes.io/name=quorate')).items;
	}

	/** Returns the leader's pod, the term, and the pod's node. */
	async leader(): Promise<{ readonly pod: string; readonly term: number; readonly node: Node }> {
		// The member IDs are quoted, because they do not fit in a number.
		const statuses = JSON.parse((await this.ctl('endpoint status --cluster --write-out json')).replace(/:(\d{16,})/g, ':"$1"'));
		const { Endpoint, Status } = statuses.find((each) => each.Status.leader === each.Status.header.member_id);
		const pod = new URL(Endpoint).hostname.replace(/\..*/, '');
		const { nodeName } = (await this.#cluster.get(`pod ${pod}`)).spec;
		return { pod, term: Status.raftTerm, node: this.#cluster.nodes.find(({ name }) => name === nodeName) ?? assert.fail(nodeName) };
	}

	/** Waits until exactly `count` pods of the current revision are ready, and they are the voters. */
	async settle(count = 3): Promise<void> {
		await until(`${count} ready members`, async () => {
			const [{ metadata, status }, ...pods] = (await this.#cluster.get('statefulsets,pods --selector app.kubernetes.io/name=quorate')).items;
			const { observedGeneration, replicas, readyReplicas = 0, updatedReplicas = 0 } = status;
			assert.deepEqual([observedGeneration, replicas, readyReplicas, updatedReplicas], [metadata.generation, count, count, count]);
			assert.equal(pods.filter((pod) => pod.metadata.deletionTimestamp === undefined && pod.status.containerStatuses[0].ready).length, count);
			const members = count === 0 ? [] : (await this.ctl('member list')).trim().split('\n');
			assert.deepEqual(
				members.map((line) => line.endsWith('false')),
				Array(count).fill(true),
			);
			return true;
		});
	}

	/** Checks that each member has every acknowledged write. */
	async assertComplete(count = 3): Promise<void> {
		await this.settle(count);
		for (let ordinal = 0; ordinal < count; ordinal++) {
			const stored = new Set((await this.ctl('get --prefix /app/ --keys-only', `quorate-${ordinal}`)).split('\n'));
			const lost = this.#keys.filter((key) => !stored.has(key));
			assert.deepEqual(lost, [], `quorate-${ordinal}`);
		}
	}

	/** Writes before, during and after `action`, which can wait for more acknowledged writes with its argument. */
	async whileWriting(title: string, action: (progress: () => Promise<unknown>) => Promise<unknown>, expected: Expectation = {}): Promise<void> {
		const { members = 3, failures: failuresMax = 0, timeoutSeconds = 20, address = 0 } = expected;
		const cluster = this.#cluster;
		await cluster.shell(`for file in ca.crt tls.crt tls.key; do
				kubectl get secret quorate-client-tls --output "go-template={{index .data \\"$file\\" | base64decode}}" > $file
			done
			sed -i /quorate.default/d /etc/hosts
			kubectl get service quorate --output 'go-template={{index .spec.clusterIPs ${address}}} quorate.default.svc{{"\\n"}}' >> /etc/hosts`);
		const writer = cluster.first.start(`writer https://quorate.default.svc:2379 /app/${this.#writers++}/ ${timeoutSeconds}s .`);
		const [failures, latencies]: [string[], number[]] = [[], []];
		createInterface({ input: writer.stdout }).on('line', (line) => {
			const [outcome, key = '', milliseconds] = line.split(' ');
			if (outcome === 'ok') {
				this.#keys.push(key);
				latencies.push(Number(milliseconds));
			} else {
				failures.push(line);
			}
		});
		const progress = (target = latencies.length + 20) => until('acknowledged writes', () => latencies.length >= target);
		try {
			await progress();
			await action(() => progress());
			await this.settle(members);
			await progress();
		} finally {
			writer.stdin.end();
			await once(writer, 'close');
		}
		await this.assertComplete(members);
		const counts = `${latencies.length} writes, none lost, ${failures.length} failed, slowest ${Math.max(...latencies)} ms`;
		console.log(`figure: IPv${cluster.families.join('+')}: ${title}: ${counts}`);
		assert.ok(failures.length <= failuresMax, failures.join('\n'));
	}

	/** Returns the number of checks during `action` in which no pod could serve a linearizable read. */
	async countOutages(action: () => Promise<unknown>): Promise<number> {
		let [isDone, outages] = [false, 0];
		const acting = action().finally(() => {
			isDone = true;
		});
		acting.catch(() => {});
		while (!isDone) {
			const end = performance.now() + QUORUM_MS;
			const addresses = this.#cluster.nodes.slice(1).flatMap((node) => globSync(node.pathOf('lib/cni/networks/pods/10.*')));
			const probes = addresses.map(async (file) => {
				const response = await fetch(`http://${basename(file)}:2381/readyz`, { signal: AbortSignal.timeout(QUORUM_MS) });
				assert.equal((await response.text()).trim(), 'ok');
			});
			outages += await Promise.any(probes).then(
				() => 0,
				() => 1,
			);
			await delay(Math.min(250, Math.max(0, end - performance.now())));
		}
		await acting;
		return outages;
	}

	/** Returns the detail of the pod's last log entry with this message. */
	logged(pod: string, message: string): Promise<string> {
		return until(`${pod} to log "${message}"`, async () => {
			return JSON.parse(await this.#cluster.shell(`kubectl logs ${pod} | grep '${message}' | tail -1`)).detail ?? '';
		});
	}
}
