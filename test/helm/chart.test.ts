/**
 * Checks the chart's manifests with helm and a real kube-apiserver. No pod runs. cert-manager and the Prometheus Operator are not installed: their
 * kinds have minimal CRDs that accept any spec.
 */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { after, before, test } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import { loadConfig } from '../../src/config/load.ts';
import { makeTempDirectory } from '../support/cleanup.ts';
import { run } from '../support/processes/run.ts';
import { CHART, ControlPlane } from './control-plane.ts';
import { isolate } from './network.ts';

isolate();

const EXAMPLES = ['values.yaml', ...readdirSync(join(CHART, 'examples')).map((name) => `examples/${name}`)];
const OPTIONAL_KINDS = { 'cert-manager.io': ['Certificate', 'Issuer'], 'monitoring.coreos.com': ['ServiceMonitor', 'PrometheusRule'] };

let plane: ControlPlane;

before(async () => {
	plane = await ControlPlane.start();
	const schema = { openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } } } };
	for (const [group, kinds] of Object.entries(OPTIONAL_KINDS)) {
		for (const kind of kinds) {
			const plural = `${kind.toLowerCase()}s`;
			const spec = { group, scope: 'Namespaced', names: { kind, plural }, versions: [{ name: 'v1', served: true, storage: true, schema }] };
			await plane.call('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', { metadata: { name: `${plural}.${group}` }, spec });
		}
	}
	await plane.run('kubectl', ['wait', '--for=condition=Established', 'crd', '--all']);
});

after(() => plane.stop());

async function render(kind: string, args: readonly string[]) {
	const manifests = await plane.run('helm', ['template', 'quorate', CHART, ...args]);
	return parseAllDocuments(manifests)
		.map((document) => document.toJS())
		.find((object) => object?.kind === kind);
}

/** Installs or upgrades the release of a namespace, and returns its Secrets. */
async function upgrade(namespace: string, ...args: readonly string[]): Promise<Readonly<Record<string, Record<string, string>>>> {
	await plane.run('helm', ['upgrade', '--install', 'quorate', CHART, '--namespace', namespace, '--create-namespace', ...args]);
	const read = async (name: string) => (await plane.call('GET', `/api/v1/namespaces/${namespace}/secrets/quorate-${name}`)).data;
	return { ca: await read('ca'), member: await read('member-tls'), client: await read('client-tls') };
}

function certificateOf(data: Record<string, string>): X509Certificate {
	return new X509Certificate(Buffer.from(data?.['tls.crt'] ?? '', 'base64'));
}

for (const example of EXAMPLES) {
	const values = ['--values', join(CHART, example)];

	test(`helm: ${example}: helm lint accepts it`, async () => {
		await plane.run('helm', ['lint', '--strict', CHART, ...values]);
	});

	test(`helm: ${example}: the API server accepts the manifests without a warning, in a restricted namespace`, async () => {
		const namespace = basename(example, '.yaml');
		await plane.createNamespace(namespace);
		const manifests = await plane.run('helm', ['template', 'quorate', CHART, '--namespace', namespace, ...values]);
		await plane.run('kubectl', ['apply', '--validate=strict', '--warnings-as-errors', '--filename', '-'], manifests);
	});

	test(`helm: ${example}: the container's arguments are valid options`, async () => {
		const [{ args }] = (await render('StatefulSet', values)).spec.template.spec.containers;
		const expanded = args.map((arg) => arg.replace('$(POD_NAME)', 'quorate-0'));
		const loaded = loadConfig(expanded, {}, () => ({ ok: false, problem: 'no file is read' }));
		assert.deepEqual(loaded.kind === 'serve' ? loaded.warnings : loaded, []);
	});
}

const INVALID: readonly (readonly [string, RegExp])[] = [
	['replicaCount=2', /replicaCount.*must be one of 1, 3, 5/],
	['replicas=3', /'replicas' not allowed/],
	['terminationGracePeriodSeconds=30', /terminationGracePeriodSeconds.*want 60/],
	['tls.source=existingSecret', /tls.existingSecret must name a Secret/],
	['tls.existingSecret=mine', /tls.source must be existingSecret/],
	['tls.certManager.issuerRef.name=mine', /tls.source must be certManager/],
	['backup.target=/mnt/backups', /backup\/target.*s3:/],
	['backup.target=s3://bucket', /backup.s3.endpoint and backup.s3.region are required/],
	['backup.s3.auth=web-identity,backup.s3.credentialsSecret=mine', /credentialsSecret must be empty/],
	['prometheusRule.enabled=true', /requires serviceMonitor.enabled/],
	['extraArgs={--force-new-cluster}', /extraArgs must not contain --force-new-cluster/],
];

for (const [value, message] of INVALID) {
	test(`helm: values: ${value} is rejected`, async () => {
		assert.match((await plane.attempt('helm', ['template', CHART, '--set', value])).stderr, message);
	});
}

test('helm: scaling: the pod template does not depend on the number of members', async () => {
	const [one, five] = await Promise.all([1, 5].map((count) => render('StatefulSet', ['--set', `replicaCount=${count}`])));
	assert.deepEqual(one.spec.template, five.spec.template);
});

test('helm: names: the API server accepts the longest release name', async () => {
	await plane.run('helm', ['install', 'a'.repeat(53), CHART]);
});

test('helm: alerts: promtool accepts the rules, and each rule selects only the job of its release', async () => {
	const { spec } = await render('PrometheusRule', ['--values', join(CHART, 'examples/production.yaml')]);
	const file = join(makeTempDirectory('rules'), 'rules.json');
	writeFileSync(file, JSON.stringify(spec));
	const checked = await run('promtool', ['check', 'rules', file]);
	assert.equal(checked.code, 0, checked.stdout + checked.stderr);
	const expressions: string[] = spec.groups.flatMap((group: { rules: { expr: string }[] }) => group.rules.map(({ expr }) => expr));
	assert.equal(
		expressions.length,
		parse(readFileSync(join(CHART, 'files/rules.yml'), 'utf8')).groups.flatMap(({ rules }: { rules: [] }) => rules).length,
	);
	assert.deepEqual(
		expressions.filter((each) => each.includes('job=~') || !each.includes('job="quorate-members", namespace="default"')),
		[],
	);
});

test('helm: certificates: an upgrade keeps them', async () => {
	assert.deepEqual(await upgrade('kept'), await upgrade('kept', '--set', 'replicaCount=5'));
});

test("helm: certificates: a new DNS name replaces only the members' certificate", async () => {
	const first = await upgrade('named');
	const second = await upgrade('named', '--set', 'tls.extraDnsNames={quorate.example.com}');
	assert.deepEqual([second['ca'], second['client']], [first['ca'], first['client']]);
	assert.equal(certificateOf(second['member']).checkHost('quorate.example.com'), 'quorate.example.com');
});

test('helm: certificates: an upgrade replaces deleted certificates, with the same CA', async () => {
	const first = await upgrade('renewed');
	await plane.run('kubectl', ['--namespace', 'renewed', 'delete', 'secret', 'quorate-member-tls', 'quorate-client-tls']);
	const second = await upgrade('renewed');
	for (const name of ['member', 'client']) {
		assert.notDeepEqual(second[name], first[name]);
		assert.ok(certificateOf(second[name]).verify(certificateOf(first['ca']).publicKey));
	}
});

test('helm: upgrade: a change of tls.enabled is rejected', async () => {
	await upgrade('secured');
	const { stderr } = await plane.attempt('helm', ['upgrade', 'quorate', CHART, '--namespace', 'secured', '--set', 'tls.enabled=false']);
	assert.match(stderr, /cannot change after the installation/);
});

for (const isServerSide of [true, false]) {
	test(`helm: upgrade: with --server-side=${isServerSide}, an upgrade and a rollback keep the data of the ConfigMap`, async () => {
		const namespace = `recorded-${isServerSide}`;
		const path = `/api/v1/namespaces/${namespace}/configmaps/quorate-cluster`;
		await upgrade(namespace, `--server-side=${isServerSide}`);
		await plane.call('PUT', path, { ...(await plane.call<object>('GET', path)), data: { key: 'value' } });
		await upgrade(namespace, `--server-side=${isServerSide}`, '--set', 'replicaCount=5');
		await plane.run('helm', ['rollback', 'quorate', '--namespace', namespace]);
		assert.deepEqual((await plane.call('GET', path)).data, { key: 'value' });
	});
}

/** `pods` has the state of each pod, by ordinal. `blocker` is the pod that the refusal names, or null if the upgrade is accepted. */
const DEGRADED = [
	{ pods: ['down', 'ready', 'ready'], replicaCount: 3, blocker: 'quorate-0' },
	{ pods: ['ready', 'missing', 'ready'], replicaCount: 3, blocker: 'quorate-1' },
	{ pods: ['ready', 'ready', 'down'], replicaCount: 3, blocker: null },
	{ pods: ['down', 'down', 'ready'], replicaCount: 3, blocker: null },
	{ pods: ['ready', 'ready', 'ready', 'down', 'ready'], replicaCount: 3, blocker: null },
	{ pods: ['down', 'ready', 'ready'], replicaCount: 3, type: 'OnDelete', blocker: null },
	{ pods: ['down', 'ready', 'ready'], replicaCount: 1, type: 'OnDelete', blocker: 'quorate-0' },
];

for (const [i, { pods, replicaCount, type = 'RollingUpdate', blocker }] of DEGRADED.entries()) {
	test(`helm: upgrade: with ${type} and the pods ${pods.join(', ')}, replicaCount=${replicaCount} is ${blocker ? 'refused' : 'accepted'}`, async () => {
		const namespace = `degraded-${i}`;
		const command = ['upgrade', '--install', 'quorate', CHART, '--namespace', namespace, '--create-namespace', '--set', 'tls.enabled=false'];
		await plane.run('helm', [...command, '--set', `replicaCount=${pods.length}`]);
		await reportPods(namespace, pods);
		const spec = { updateStrategy: { type, rollingUpdate: null } };
		await plane.call('PATCH', `/apis/apps/v1/namespaces/${namespace}/statefulsets/quorate`, { spec });
		const upgraded = plane.run('helm', [...command, '--set', `replicaCount=${replicaCount},podAnnotations.change=a`]);
		await (blocker === null ? upgraded : assert.rejects(upgraded, new RegExp(`not ready: ${blocker}\\.`)));
	});
}

/** Writes the pods and the statuses that the controller and the kubelet would. */
async function reportPods(namespace: string, states: readonly string[]): Promise<void> {
	const path = `/api/v1/namespaces/${namespace}/pods`;
	const spec = { serviceAccountName: 'quorate', containers: [{ name: 'quorate', image: 'quorate' }] };
	for (const [ordinal, state] of states.entries()) {
		if (state !== 'missing') {
			const conditions = [{ type: 'Ready', status: state === 'ready' ? 'True' : 'False' }];
			await plane.call('POST', path, { metadata: { name: `quorate-${ordinal}` }, spec });
			await plane.call('PATCH', `${path}/quorate-${ordinal}/status`, { status: { conditions } });
		}
	}
	const status = { replicas: states.length, readyReplicas: states.filter((state) => state === 'ready').length };
	await plane.call('PATCH', `/apis/apps/v1/namespaces/${namespace}/statefulsets/quorate/status`, { status });
}
