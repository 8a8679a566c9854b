/** Values files as people write them. Each must give a pod that Kubernetes and the member accept, or be refused with the name of the value. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { parse, parseAllDocuments, stringify } from 'yaml';
import { loadConfig } from '../../src/config/load.ts';
import { CHART, ControlPlane } from './control-plane.ts';
import { isolate } from './network.ts';

isolate();

let plane: ControlPlane;
before(async () => {
	plane = await ControlPlane.start();
});
after(() => plane.stop());

const TEMPLATE = ['template', 'quorate', CHART, '--values', '-'];
/** Certificates would differ at each rendering. */
const FIXED = ['--values', join(CHART, 'examples/existing-secret.yaml')];
const BY_REVISION = 'extraArgs: [--auto-compaction-mode=revision]';
const BUCKET = 'backup:\n  target: s3://backups/quorate\n  s3: { endpoint: "https://s3.example.com", region: r }';

/** The values, and a text that the manifests must contain. */
const ACCEPTED = [
	[`autoCompactionRetention: 1000000\n${BY_REVISION}`, '--auto-compaction-retention=1000000\n'],
	['autoCompactionRetention: 30m', '--auto-compaction-retention=30m\n'],
	['autoCompactionRetention: 0', '--auto-compaction-retention=0\n'],
	['autoCompactionRetention:', '--auto-compaction-retention=1\n'],
	['terminationGracePeriodSeconds: 1000000', 'terminationGracePeriodSeconds: 1000000\n'],
	['startupProbe: { failureThreshold: 10000000 }', 'failureThreshold: 10000000\n'],
	['podLabels:\n#  team: a\naffinity:\n#  nodeAffinity: {}\nbackup:\n#  target: s3://b', 'podAntiAffinity'],
	['tls:\n#  enabled: false', '--client-cert-auth'],
	['tls: { enabled: false }\npodDisruptionBudget: { enabled: false }', '--listen-client-urls=http://'],
	[`${BUCKET}\n  keep: 1000\n  keepDays: 0\n  interval:`, '--backup-keep-days=0\n'],
	['resources: { requests: { cpu: 0.5, memory: 1G }, limits: { cpu: 1 } }', 'cpu: 0.5\n'],
	['resources: { requests: { memory: 2Gi }, limits: { memory: 4294967296 } }', 'memory: 4294967296\n'],
	['resources:\n  requests: { memory: 2Gi }\n  limits:', 'memory: 2Gi\n'],
	['resources:', 'resources:\n            null'],
	['extraEnv: [{ name: ETCD_QUOTA_BACKEND_BYTES, value: "4294967296" }]', 'ETCD_QUOTA_BACKEND_BYTES'],
	['podSecurityContext: { runAsUser: null, runAsGroup: null, fsGroup: null }', 'OnRootMismatch\n        runAsNonRoot: true\n        seccomp'],
];

for (const [values, expected] of ACCEPTED) {
	test(`helm: values: ${JSON.stringify(values)} works`, async () => {
		const manifests = await plane.run('helm', TEMPLATE, values);
		assert.ok(manifests.includes(expected), `no ${JSON.stringify(expected)} in the manifests`);
		await plane.run('kubectl', ['apply', '--dry-run=server', '--validate=strict', '--filename', '-'], manifests);
		const set = parseAllDocuments(manifests).find((document) => document.get('kind') === 'StatefulSet');
		const [{ args, env }] = set.toJS().spec.template.spec.containers;
		const variables = Object.fromEntries(env.flatMap(({ name, value }) => (value === undefined ? [] : [[name, value]])));
		const expanded = args.map((arg) => arg.replace('$(POD_NAME)', 'quorate-0'));
		const loaded = loadConfig(expanded, variables, () => ({ ok: false, problem: 'no file is read' }));
		assert.deepEqual(loaded.kind === 'serve' ? loaded.warnings : loaded, []);
	});
}

const REFUSED = [
	['extraEnv: [{ name: ETCD_AUTO_COMPACTION_RETENTION, value: "1000" }]', /set autoCompactionRetention instead/],
	['extraEnv: [{ name: ETCD_DATA_DIR, value: /data }]', /extraEnv has ETCD_DATA_DIR/],
	['extraEnv: [{ name: ETCD_SNAPSHOT_COUNT, value: 50000 }]', /extraEnv\/0\/value/],
	['extraArgs: ["--quota-backend-bytes 4294967296"]', /extraArgs has .* joined with =/],
	['autoCompactionRetention: ""', /autoCompactionRetention/],
	['autoCompactionRetention: 7d', /autoCompactionRetention/],
	[`autoCompactionRetention: 1h\n${BY_REVISION}`, /autoCompactionRetention is 1h/],
	['resources: { requests: { memory: 2Gi } }', /resources.requests.memory is 2Gi, so resources.limits.memory/],
	['resources: { limits: { cpu: 0.1 } }', /resources.requests.cpu is 250m/],
	['resources: { requests: { memory: 512m }, limits: { memory: 1024m } }', /resources.limits.memory is 1024m/],
	['resources: { limits: { memory: 2GB } }', /resources\/limits\/memory/],
	['resources: { memory: 2Gi }', /resources.*'memory' not allowed/],
	['backup: { target: s3://My_Backups }', /backup\/target/],
	['image: { tag: 0.5 }', /image\/tag/],
	['podAnnotations: { prometheus.io/scrape: true }', /podAnnotations/],
];

for (const [values, message] of REFUSED) {
	test(`helm: values: ${JSON.stringify(values)} is refused`, async () => {
		assert.match((await plane.attempt('helm', TEMPLATE, values)).stderr, message);
	});
}

/** An empty value in these sections has a meaning of its own, or is refused. */
const NOT_DEFAULTED =
	/^(replicaCount|resources|podSecurityContext|securityContext|\w+Probe\.|podDisruptionBudget\.|tls$|tls\.(source|existingSecret))/;

function pathsOf(section: object, above: readonly string[] = []): string[][] {
	return Object.entries(section).flatMap(([key, value]) => [
		[...above, key],
		...(value?.constructor === Object ? pathsOf(value, [...above, key]) : []),
	]);
}

test('helm: values: an empty value keeps its default', async () => {
	const render = (values: object) => plane.run('helm', [...TEMPLATE.slice(0, 3), ...FIXED, '--values', '-'], stringify(values));
	const expected = await render({});
	const paths = pathsOf(parse(readFileSync(join(CHART, 'values.yaml'), 'utf8'))).filter((path) => !NOT_DEFAULTED.test(path.join('.')));
	for (const path of paths) {
		assert.equal(await render(path.reduceRight((inner, key) => ({ [key]: inner }), null)), expected, path.join('.'));
	}
});
