/** Makes the corpus: Kubernetes objects as a real kube-apiserver stores them. The load generator uses them as templates. */

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { dirname, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { installKubernetes } from '../../test/runner/setup.ts';
import { eventually } from '../../test/support/eventually.ts';
import { BenchCluster } from '../harness/cluster.ts';
import { certificates } from '../harness/session.ts';
import { startKubeApiserver } from '../suite/kube-apiserver.ts';
import { makePod } from './pods.ts';
import { PLACEHOLDER, Vocabulary } from './vocabulary.ts';

/** Sends a request as the field manager `manager`. */
type Send = (method: 'POST' | 'PATCH', path: string, manager: string, body: object) => Promise<void>;

const CORPUS = resolve('.prove/corpus.json');
const WORKLOADS = 300;
const NODE_POOLS = 20;
const { created, updated, group, suffix, podIp, hostIp, counter } = PLACEHOLDER;

/** Returns the path of the corpus, which is etcd's JSON response to a range request. Makes the corpus if it is not cached. */
export async function ensureCorpus(kubeApiserver: string | null): Promise<string> {
	if (existsSync(CORPUS)) {
		return CORPUS;
	}
	const program = kubeApiserver ?? installKubernetes();
	console.log(`making ${CORPUS} with ${program}`);
	const dataRoot = dirname(CORPUS);
	mkdirSync(dataRoot, { recursive: true });
	const tls = await certificates();
	const encryption = resolve(dataRoot, 'corpus-encryption.json');
	const providers = [{ aescbc: { keys: [{ name: 'key1', secret: randomBytes(32).toString('base64') }] } }];
	const resources = [{ resources: ['secrets'], providers }];
	writeFileSync(encryption, JSON.stringify({ apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration', resources }));
	const flags = {
		'client-ca-file': tls.ca,
		'authorization-mode': 'AlwaysAllow',
		'disable-admission-plugins': 'ServiceAccount,NamespaceLifecycle,PodSecurity',
		'encryption-provider-config': encryption,
	};
	const store = await BenchCluster.start({ system: 'etcd', dataRoot });
	try {
		const { server, url } = await startKubeApiserver(program, { endpoints: store.endpoints, dataRoot, flags });
		const agent = new Agent({ ca: readFileSync(tls.ca), cert: readFileSync(tls.cert), key: readFileSync(tls.key), keepAlive: true });
		await createObjects(sender(url, agent)).finally(() => server.kill());
		const body = JSON.stringify({ key: btoa('/registry/'), range_end: btoa('/registry0') });
		const response = await fetch(`http://${store.endpoints[0]}/v3/kv/range`, { method: 'POST', body });
		writeFileSync(`${CORPUS}.new`, await response.text());
		renameSync(`${CORPUS}.new`, CORPUS);
	} finally {
		await store.destroy();
	}
	return CORPUS;
}

function sender(url: string, agent: Agent): Send {
	return async (method, path, manager, body) => {
		const headers = { 'content-type': method === 'POST' ? 'application/json' : 'application/merge-patch+json' };
		const [response] = await once(request(`${url}${path}?fieldManager=${manager}`, { method, agent, headers }).end(JSON.stringify(body)), 'response');
		const message = await text(response);
		if (response.statusCode >= 300) {
			throw new Error(`${method} ${path}: ${message}`);
		}
	};
}

async function createObjects(send: Send): Promise<void> {
	const v = new Vocabulary();
	const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
	const versions = [{ name: 'v1', served: true, storage: true, schema, subresources: { status: {} } }];
	const spec = { group: 'example.com', scope: 'Namespaced', names: { plural: 'releases', kind: 'Release' }, versions };
	await send('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', 'helm', { metadata: { name: 'releases.example.com' }, spec });
	for (let pool = 0; pool < NODE_POOLS; pool++) {
		await createNode(`pool-${v.words(1)}${pool}-${group}-${suffix}`, v, send);
	}
	for (let workload = 0; workload < WORKLOADS; workload++) {
		const names = { app: `${v.words(2)}${workload}`, namespace: v.namespace() };
		await createWorkload(names, v, send);
		if (workload % 3 === 2) {
			await createRelease(names, v, send);
		}
	}
}

interface Names {
	readonly app: string;
	readonly namespace: string;
}

async function createWorkload({ app, namespace }: Names, v: Vocabulary, send: Send): Promise<void> {
	const [base, name] = [`/api/v1/namespaces/${namespace}`, `${app}-${group}-${suffix}`];
	const { manifest, status } = makePod(app, v);
	await send('POST', `${base}/pods`, 'kube-controller-manager', manifest);
	const annotations = { 'cni.projectcalico.org/containerID': `${'c'.repeat(8)}${v.hex(56)}`, 'cni.projectcalico.org/podIP': `${podIp}/32` };
	await send('PATCH', `${base}/pods/${name}`, 'calico', { metadata: { annotations } });
	if (v.between(0, 2) === 0) {
		await send('PATCH', `${base}/pods/${name}`, `${v.words(1)}-operator`, { metadata: { annotations: v.settings(1, 4, 'operator.example.com/') } });
	}
	await send('PATCH', `${base}/pods/${name}/status`, 'kubelet', { status });
	const host = `pool-${v.words(1)}-${PLACEHOLDER.node}`;
	const [reason, message] = v
		.pick([
			`Pulled|Successfully pulled image "${v.image()}:${v.version()}" in ${v.between(100, 999)}ms. Image size: ${counter} bytes.`,
			`Started|Started container ${app}`,
			`Scheduled|Successfully assigned ${namespace}/${name} to ${host}`,
			`Unhealthy|Readiness probe failed: Get "http://${podIp}:${v.between(1_024, 9_999)}/healthz": context deadline exceeded`,
		])
		.split('|');
	await send('POST', `${base}/events`, 'kubelet', {
		...{ metadata: { name }, reason, message, type: 'Normal', count: 1, firstTimestamp: created, lastTimestamp: updated },
		involvedObject: { apiVersion: 'v1', kind: 'Pod', namespace, name, uid: v.uid(), resourceVersion: String(counter) },
		source: { component: 'kubelet', host },
	});
	await send('POST', `${base}/secrets`, 'helm', { metadata: { name }, data: { key: randomBytes(v.between(200, 6_000)).toString('base64') } });
}

async function createRelease({ app, namespace }: Names, v: Vocabulary, send: Send): Promise<void> {
	const [path, name] = [`/apis/example.com/v1/namespaces/${namespace}/releases`, `${app}-${group}-${suffix}`];
	const values = Object.fromEntries(v.several(2, 10, () => [v.words(1), v.settings(1, 8)]));
	const spec = { chart: { name: app, version: v.version(), digest: `sha256:${v.hex(64)}` }, values };
	const manifest = { apiVersion: 'example.com/v1', kind: 'Release', metadata: { name, annotations: v.settings(0, 4, 'example.com/') }, spec };
	const create = (): Promise<boolean> => send('POST', path, 'argocd-controller', manifest).then(() => true);
	await eventually(create, { what: 'the custom resource to be served', withinMs: 30_000 });
	const conditions = v.several(1, 4, () => ({ type: v.words(1), status: 'True', message: v.words(6, ' '), lastTransitionTime: created }));
	await send('PATCH', `${path}/${name}/status`, 'release-controller', { status: { conditions, reconciledAt: updated, reconciliations: counter } });
}

async function createNode(name: string, v: Vocabulary, send: Send): Promise<void> {
	const zone = `europe-west${v.between(1, 4)}-${v.pick(['a', 'b', 'c'])}`;
	const labels = { 'kubernetes.io/hostname': name, 'kubernetes.io/os': 'linux', 'topology.kubernetes.io/zone': zone, 'example.com/pool': v.words(1) };
	const metadata = { name, labels, annotations: v.settings(3, 8, 'node.example.com/') };
	await send('POST', '/api/v1/nodes', 'kubelet', { metadata, spec: { providerID: `gce://production/${zone}/${name}` } });
	const capacity = { cpu: String(4 * v.between(1, 24)), memory: `${v.between(16e6, 400e6)}Ki`, pods: '110', 'ephemeral-storage': '98831908Ki' };
	const conditions = ['MemoryPressure', 'DiskPressure', 'PIDPressure', 'Ready'].map((type) => ({
		...{ type, status: type === 'Ready' ? 'True' : 'False', lastHeartbeatTime: updated, lastTransitionTime: created },
		...(type === 'Ready' ? { reason: 'KubeletReady', message: 'kubelet is posting ready status' } : { reason: `KubeletHasNo${type}` }),
	}));
	const images = v
		.several(15, 50, () => v.image())
		.map((image) => ({ names: [`${image}@sha256:${v.hex(64)}`, `${image}:${v.version()}`], sizeBytes: v.between(1e6, 9e8) }));
	const nodeInfo = { systemUUID: v.uid(), bootID: v.uid(), kernelVersion: '6.8.0-1021', osImage: 'Ubuntu 24.04.2 LTS', kubeletVersion: 'v1.34.3' };
	const status = { capacity, allocatable: capacity, conditions, images, nodeInfo, addresses: [{ type: 'InternalIP', address: hostIp }] };
	await send('PATCH', `/api/v1/nodes/${name}/status`, 'kubelet', { status });
	await send('POST', '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases', 'kubelet', {
		metadata: { name, ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name, uid: v.uid() }] },
		spec: { holderIdentity: name, leaseDurationSeconds: 40, renewTime: updated.replace('Z', '.500000Z') },
	});
}
