/** Makes the pod of a random workload, and the status that a kubelet would report for it. */
import { PLACEHOLDER, type Vocabulary } from './vocabulary.ts';

export interface Pod {
	readonly manifest: object;
	readonly status: object;
}

interface Container {
	readonly name: string;
	readonly image: string;
	readonly resources: object;
	readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
	readonly [field: string]: unknown;
}

const { created, updated, group, podIp, hostIp } = PLACEHOLDER;
const TOKEN_VOLUME = `kube-api-access-${PLACEHOLDER.suffix}`;
const TOKEN_SOURCES = [
	{ serviceAccountToken: { expirationSeconds: 3_607, path: 'token' } },
	{ configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
	{ downwardAPI: { items: [{ path: 'namespace', fieldRef: { fieldPath: 'metadata.namespace' } }] } },
];

export function makePod(app: string, v: Vocabulary): Pod {
	const volumes = v.several(0, 5, (i) => makeVolume(`${v.words(1)}-${i}`, v));
	const names = volumes.map(({ name }) => name);
	const containers = v.several(1, 3, (i) => ({ ...makeContainer(i === 0 ? app : `${v.words(2)}-${i}`, names, v), ...makeProbes(v) }));
	const initContainers = v.several(0, 1, () => makeContainer(`init-${v.words(1)}`, names, v));
	const selector = { 'app.kubernetes.io/name': app };
	const labels = Object.fromEntries(v.several(1, 7, () => [`${v.pick(['', 'example.com/'])}${v.words(1)}`, v.words(v.between(1, 2))]));
	const metadata = {
		name: `${app}-${group}-${PLACEHOLDER.suffix}`,
		generateName: `${app}-${group}-`,
		labels: { ...selector, ...labels, 'app.kubernetes.io/version': v.version(), 'pod-template-hash': group },
		annotations: { ...v.settings(0, 8, `${v.words(1)}.example.com/`), ...v.maybe(50, { 'checksum/config': v.hex(64) }) },
		ownerReferences: [
			{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: `${app}-${group}`, uid: v.uid(), controller: true, blockOwnerDeletion: true },
		],
	};
	const spread = { maxSkew: v.between(1, 3), topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'ScheduleAnyway' };
	const apart = { weight: v.between(1, 100), podAffinityTerm: { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: selector } } };
	const spec = {
		containers,
		initContainers,
		volumes: [...volumes, { name: TOKEN_VOLUME, projected: { sources: TOKEN_SOURCES } }],
		nodeName: `pool-${v.words(1)}-${PLACEHOLDER.node}`,
		serviceAccountName: app,
		terminationGracePeriodSeconds: v.between(10, 120),
		...v.maybe(40, { nodeSelector: { 'example.com/pool': v.words(1) }, tolerations: [{ key: v.words(2), operator: 'Exists' }] }),
		...v.maybe(50, { securityContext: { runAsUser: v.between(1_000, 65_000), fsGroup: v.between(1_000, 65_000), runAsNonRoot: true } }),
		...v.maybe(30, { topologySpreadConstraints: [{ ...spread, labelSelector: { matchLabels: selector } }] }),
		...v.maybe(30, { affinity: { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [apart] } } }),
	};
	return { manifest: { metadata, spec }, status: makeStatus(containers, initContainers, v) };
}

function makeVolume(name: string, v: Vocabulary): { readonly name: string } {
	const sources = [
		{ configMap: { name: `${v.words(2)}-${v.hex(10)}` } },
		{ secret: { secretName: v.words(3) } },
		{ emptyDir: { sizeLimit: `${v.between(1, 20)}Gi` } },
		{ persistentVolumeClaim: { claimName: v.words(3) } },
	];
	return { name, ...sources[v.between(0, sources.length - 1)] };
}

function makeContainer(name: string, volumes: readonly string[], v: Vocabulary): Container {
	const source = (): object =>
		v.maybe(15, { valueFrom: { secretKeyRef: { name: v.words(2), key: v.words(1) } } }) ??
		v.maybe(10, { valueFrom: { fieldRef: { fieldPath: v.pick(['metadata.name', 'status.podIP', 'spec.nodeName']) } } }) ?? { value: v.setting() };
	const mounts = volumes.flatMap((volume) => v.maybe(60, { name: volume, mountPath: `/${v.words(2, '/')}/${volume}` }) ?? []);
	const memory = `${64 * v.between(1, 64)}Mi`;
	return {
		name,
		image: `${v.image()}:${v.version()}`,
		args: v.several(0, 6, () => `--${v.words(2)}=${v.setting()}`),
		env: v.several(1, 18, () => ({ name: v.words(v.between(2, 3), '_').toUpperCase(), ...source() })),
		resources: { requests: { cpu: `${10 * v.between(1, 200)}m`, memory }, ...v.maybe(70, { limits: { memory } }) },
		volumeMounts: [...mounts, { name: TOKEN_VOLUME, mountPath: '/var/run/secrets/kubernetes.io/serviceaccount' }],
		...v.maybe(50, { securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ['ALL'] } } }),
	};
}

function makeProbes(v: Vocabulary): object {
	const port = v.between(1_024, 9_999);
	const probe = (): object => ({
		...(v.maybe(70, { httpGet: { path: `/${v.pick(['healthz', 'ready', v.words(2, '/')])}`, port } }) ?? { tcpSocket: { port } }),
		initialDelaySeconds: v.between(0, 60),
		periodSeconds: v.between(2, 30),
	});
	return {
		ports: v.several(0, 3, (i) => ({ name: `${v.pick(['http', 'grpc', 'metrics'])}-${port + i}`, containerPort: port + i })),
		...v.maybe(70, { readinessProbe: probe() }),
		...v.maybe(50, { livenessProbe: probe() }),
		...v.maybe(20, { startupProbe: probe() }),
	};
}

function makeStatus(containers: readonly Container[], initContainers: readonly Container[], v: Vocabulary): object {
	const statusOf = ({ name, image, resources, volumeMounts }: Container): object => ({
		...{ name, image, resources, volumeMounts, ready: true, started: true, restartCount: 0 },
		imageID: `${image.split(':')[0]}@sha256:${v.hex(64)}`,
		containerID: `containerd://${v.hex(64)}`,
		state: { running: { startedAt: created } },
	});
	const restarted = { restartCount: PLACEHOLDER.restarts, containerID: PLACEHOLDER.restartedContainer, state: { running: { startedAt: updated } } };
	const completed = { started: false, state: { terminated: { exitCode: 0, reason: 'Completed', startedAt: created, finishedAt: created } } };
	const types = ['PodReadyToStartContainers', 'Initialized', 'Ready', 'ContainersReady', 'PodScheduled'];
	return {
		...{ phase: 'Running', startTime: created, hostIP: hostIp, hostIPs: [{ ip: hostIp }], podIP: podIp, podIPs: [{ ip: podIp }] },
		conditions: types.map((type) => ({ type, status: 'True', lastTransitionTime: type.endsWith('Ready') ? updated : created })),
		containerStatuses: containers.map((container, i) => ({ ...statusOf(container), ...(i === 0 && restarted) })),
		initContainerStatuses: initContainers.map((container) => ({ ...statusOf(container), ...completed })),
	};
}
