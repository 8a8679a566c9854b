/** Deletes and upgrades a release while one of its pods is down. The API server, the controllers and the members are real; the kubelet is not. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, afterEach, before, beforeEach, test } from 'node:test';
import { eventually } from '../support/eventually.ts';
import { blockWith } from '../support/manual/shell-pages.ts';
import { CHART, ControlPlane } from './control-plane.ts';
import { addressOf, Kubelet } from './kubelet.ts';
import { isolate } from './network.ts';

isolate();

const PAGE = readFileSync(new URL('../../docs/how-to/helm.md', import.meta.url), 'utf8');
const GONE_WITHIN_MS = 120_000;

let plane: ControlPlane;
let kubelet: Kubelet;
let namespace = '';
let releases = 0;

before(async () => {
	plane = await ControlPlane.start();
	await plane.startControllers();
});
after(() => plane.stop());

/** Each test starts with a release of three pods, of which quorate-0 has crashed. */
beforeEach(async () => {
	namespace = `release-${releases++}`;
	await plane.createNamespace(namespace);
	kubelet = new Kubelet(plane, namespace);
	await shell(`kubectl config set-context --current --namespace ${namespace}; helm install quorate config/helm/quorate --set tls.enabled=false`);
	await untilReady(3);
	await kubelet.member('quorate-0').kill();
	await Promise.all(['quorate-1', 'quorate-2'].map((pod) => eventually(() => isServing(pod), { what: `${pod} to serve`, everyMs: 500 })));
	await untilReady(2);
});

afterEach(async (context) => {
	if (!(context as { passed?: boolean }).passed) {
		console.log(kubelet.logs());
	}
	await kubelet.stop();
});

function shell(commands: string): Promise<string> {
	return plane.run('bash', ['-e', '-c', commands.replaceAll('config/helm/quorate', CHART)]);
}

async function isServing(pod: string): Promise<boolean> {
	return (await fetch(`http://${addressOf(pod)}:2381/readyz`)).ok;
}

async function untilReady(count: number): Promise<void> {
	const isReached = async (): Promise<boolean> => {
		const { status } = await plane.call('GET', `/apis/apps/v1/namespaces/${namespace}/statefulsets/quorate`);
		return status.readyReplicas === count && status.updatedReplicas === 3;
	};
	await eventually(isReached, { what: `${count} ready pods of the current revision`, withinMs: 240_000, everyMs: 500 });
}

/** Runs a command that deletes the pods, and returns the exit codes or signals of the two members that were running. */
async function deleteWith(command: string): Promise<readonly unknown[]> {
	const began = performance.now();
	await shell(command);
	const areGone = async (): Promise<boolean> => (await plane.call('GET', `/api/v1/namespaces/${namespace}/pods`)).items.length === 0;
	await eventually(areGone, { what: 'all pods to be gone', withinMs: began + GONE_WITHIN_MS - performance.now(), everyMs: 500 });
	console.log(`figure: ${command}: all pods were gone after ${Math.round((performance.now() - began) / 1_000)} s`);
	const ends = await Promise.all(['quorate-1', 'quorate-2'].map((pod) => kubelet.member(pod).ended));
	return ends.map(({ code, signal }) => code ?? signal);
}

test('helm: one pod down: deleting the namespace stops the other pods cleanly within two minutes', async () => {
	assert.deepEqual(await deleteWith(`kubectl delete namespace ${namespace} --wait=false`), [0, 0]);
	await shell(`kubectl wait namespace ${namespace} --for delete --timeout 2m`);
});

test('helm: one pod down: helm uninstall stops the other pods cleanly within two minutes', async () => {
	assert.deepEqual(await deleteWith('helm uninstall quorate'), [0, 0]);
});

test('helm: one pod down: deleting the StatefulSet in the foreground also ends a frozen pod within two minutes', async () => {
	kubelet.member('quorate-2').pause();
	assert.deepEqual(await deleteWith('kubectl delete statefulset quorate --cascade=foreground --wait=false'), [0, 'SIGKILL']);
});

test('helm: one pod down: skipReadinessCheck allows an upgrade that changes no pod', async () => {
	const upgrade = 'helm upgrade quorate config/helm/quorate --reset-then-reuse-values';
	const template = () => shell('kubectl get statefulset quorate --output jsonpath={.spec.template}');
	const earlier = await template();
	await assert.rejects(shell(upgrade), /not ready: quorate-0/);
	await shell(`${upgrade} --set skipReadinessCheck=true`);
	assert.equal(await template(), earlier);
});

test("helm: one pod down: the manual's commands apply a refused upgrade, and stop no other pod before that pod is ready", async () => {
	const commands = blockWith(PAGE, 'OnDelete').trim().split('\n');
	await assert.rejects(shell(commands.find((line) => line.startsWith('helm upgrade'))), /not ready: quorate-0/);
	await shell(commands.slice(0, -1).join('\n'));
	assert.deepEqual([await isServing('quorate-0'), kubelet.terminated], [true, []]);
	await shell(commands.at(-1));
	await untilReady(3);
	assert.deepEqual(kubelet.terminated, ['quorate-2', 'quorate-1']);
});
