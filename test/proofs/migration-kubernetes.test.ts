/**
 * Moves a real kube-apiserver and kube-controller-manager from etcd to quorate and back, with the commands of docs/how-to/live-migration.md. Both
 * clusters have three members, TLS and auth. The tests of one etcd version are consecutive steps. ETCD_VERSIONS selects the versions.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { eventually } from '../support/eventually.ts';
import { buildRestoreTool, ETCD_VERSIONS } from '../support/from-etcd/etcd-from-go.ts';
import { type MigrationPair, startPair } from '../support/from-etcd/migration-pair.ts';
import { killAll } from '../support/processes/server-process.ts';
import { ControlPlane, WITHIN_MS } from './migration-kubernetes/control-plane.ts';
import { Page } from './migration-kubernetes/page.ts';

interface Site {
	readonly pair: MigrationPair;
	readonly plane: ControlPlane;
	readonly page: Page;
}

const MAPS = '/api/v1/namespaces/default/configmaps';
const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments';
const LEADER_LEASE = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-controller-manager';
const TIMEOUTS = { 'election-timeout': '3000' };
/** On a busy machine, a cutover may be refused or rolled back for these reasons. The page then says to run it again. */
const TOO_SLOW = /ms behind etcd|could not be fenced and copied within/;
/** Each counter rises if the API server or the controller manager has to list again. The test itself lists only pods, and only in one namespace. */
const RELIST_COUNTERS = [
	/^apiserver_watch_cache_initializations_total\{/,
	/^etcd_request_duration_seconds_count\{.*operation="list".*(deployments|replicasets)/,
	/^apiserver_request_total\{.*resource="(deployments|replicasets|pods)",scope="cluster".*verb="LIST"/,
];

const until = <T>(what: string, attempt: () => Promise<T | false> | T | false) => eventually(attempt, { what, withinMs: WITHIN_MS, everyMs: 250 });

for (const version of ETCD_VERSIONS) {
	describe(`migration: Kubernetes: etcd ${version}`, () => {
		let site: Site;
		let pair: MigrationPair | undefined;
		let isBroken = false;
		const step = (title: string, work: (site: Site) => Promise<void>) =>
			test(title, async () => {
				assert.ok(!isBroken, 'an earlier step has failed');
				await work(site).catch((error) => {
					isBroken = true;
					console.error([site.plane.tail(), ...site.pair.quorate.map((member) => member.tail(10))].join('\n'));
					throw error;
				});
			});

		before(async () => {
			const restoreTool = await buildRestoreTool(version);
			pair = await startPair({ version, etcdFlags: TIMEOUTS, flags: TIMEOUTS });
			const { pki, etcd } = pair;
			assert.ok(pki !== null);
			const endpoints = etcd.map(({ clientUrl }) => clientUrl);
			const plane = await ControlPlane.make(pki, await pki.issue('root'), endpoints);
			site = { pair, plane, page: new Page(pair, { pki: pki.directory, manifest: plane.manifest, restoreTool }) };
		});

		after(async () => {
			await site?.plane.end();
			await pair?.end();
		});

		step('a Deployment scales on etcd', startOnEtcd);
		step('status is not ready while the API server watches etcd', startMigration);
		step('the moved API server has the same objects, and the Deployment scales', moveApiServer);
		step('the cutover fails no write, breaks no watch, and forces no relist or election', cutOver);
		step('etcd restored from a snapshot has the same revision and keys', restoreEtcd);
		step('the API server works on the restored etcd', moveBack);
	});
}

async function startOnEtcd({ plane }: Site): Promise<void> {
	await plane.startApiServer();
	await plane.startControllers();
	const labels = { app: 'web' };
	const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'localhost/web' }] } };
	await plane.call('POST', DEPLOYMENTS, { metadata: { name: 'web' }, spec: { replicas: 1, selector: { matchLabels: labels }, template } });
	await scale(plane, 2);
}

async function startMigration({ page }: Site): Promise<void> {
	const { stderr } = await page.attempt('quorate migrate start');
	await page.run('quorate migrate start', undefined, stderr.includes('--allow-auth-bypass') ? ' --allow-auth-bypass' : '');
	const { code } = await until('status to report the watches', async () => {
		const result = await page.attempt('quorate migrate status');
		return result.stdout.includes('other clients still watch etcd') && result;
	});
	assert.equal(code, 1);
}

async function moveApiServer({ plane, page }: Site): Promise<void> {
	const created = await createMap(plane, 'on-etcd');
	await page.run('--etcd-servers=$QUORATE');
	await plane.killApiServer();
	await plane.startApiServer();
	assert.deepEqual(await plane.call('GET', `${MAPS}/on-etcd`), created);
	await scale(plane, 3);
	await until('status to be ready', () => page.run('quorate migrate status'));
}

async function cutOver({ pair, plane, page }: Site): Promise<void> {
	const first = await createMap(plane, 'before-cutover');
	const events = await plane.watch(MAPS, first.metadata.resourceVersion);
	const [counters, leader] = [await relistCounters(plane), await leaderOf(plane)];
	const written: string[] = [];
	const write = async () => written.push((await createMap(plane, `map-${written.length}`)).metadata.resourceVersion);
	let isCuttingOver = true;
	const keepWriting = async (): Promise<void> => {
		while (isCuttingOver) {
			await write();
		}
	};
	await Promise.all([
		keepWriting(),
		runCutover(page).finally(() => {
			isCuttingOver = false;
		}),
	]);
	await scale(plane, 4);
	const { revision: finalRevision } = await pair.caller(pair.etcd[0]).all();
	await killAll(pair.etcd);
	await page.run('quorate migrate finish');
	await scale(plane, 5);
	await write();

	assert.deepEqual(await relistCounters(plane), counters);
	await until('the last event', () => events.length >= written.length || events.some(({ type }) => type === 'ERROR'));
	assert.deepEqual(
		events.map(({ type, object }) => `${type} ${object.metadata.resourceVersion}`),
		written.map((resourceVersion) => `ADDED ${resourceVersion}`),
	);
	const versions = written.map(Number);
	assert.ok(
		versions.every((each, i) => i === 0 || each > versions[i - 1]),
		`the resource versions do not rise: ${versions}`,
	);
	assert.ok(versions[0] <= finalRevision && finalRevision < Number(versions.at(-1)), `the writes do not span etcd's last revision ${finalRevision}`);
	const { renewTime } = (await plane.call('GET', LEADER_LEASE)).spec;
	await until('the leader to renew its lease', async () => (await plane.call('GET', LEADER_LEASE)).spec.renewTime !== renewTime);
	assert.deepEqual([await leaderOf(plane), plane.hasControllers], [leader, true]);
}

async function runCutover(page: Page): Promise<void> {
	for (let attempt = 1; ; attempt++) {
		const { code, stdout, stderr } = await page.attempt('quorate migrate cutover');
		if (code === 0) {
			return;
		}
		assert.ok(TOO_SLOW.test(stderr) && attempt < 5, `${stdout}${stderr}`);
		console.error(stderr);
	}
}

async function restoreEtcd({ pair, plane, page }: Site): Promise<void> {
	await plane.killApiServer();
	// The expiry of the API server's own lease would change the revision between the snapshot and the comparison.
	const expected = await until("the API server's lease to expire", async () => {
		const content = await pair.caller(pair.quorate[0]).all();
		return !content.kvs.some(({ key }) => key.startsWith('/registry/masterleases/')) && content;
	});
	await page.run('snapshot save');
	await killAll(pair.quorate);
	for (const member of pair.etcd) {
		await page.run('etcdutl snapshot restore', member);
	}
	await Promise.all(pair.etcd.map((member) => member.start()));
	for (const member of pair.etcd) {
		assert.deepEqual(await pair.caller(member).all(), expected);
	}
}

async function moveBack({ plane, page }: Site): Promise<void> {
	await page.run('--etcd-servers=$ETCD');
	await plane.startApiServer();
	await scale(plane, 6);
}

function createMap(plane: ControlPlane, name: string) {
	return plane.call('POST', MAPS, { metadata: { name }, data: { name } });
}

/** The Deployment's status counts the pods only after the controllers' watches of Deployments, ReplicaSets and pods have each delivered a change. */
async function scale(plane: ControlPlane, replicas: number): Promise<void> {
	await plane.call('PATCH', `${DEPLOYMENTS}/web`, { spec: { replicas } });
	await until(`${replicas} replicas`, async () => (await plane.call('GET', `${DEPLOYMENTS}/web`)).status.replicas === replicas);
	const { items: pods } = await plane.call('GET', '/api/v1/namespaces/default/pods');
	const owner = await plane.call('GET', `/apis/apps/v1/namespaces/default/replicasets/${pods[0].metadata.ownerReferences[0].name}`);
	assert.deepEqual([pods.length, owner.spec.replicas], [replicas, replicas]);
}

async function leaderOf(plane: ControlPlane): Promise<readonly unknown[]> {
	const { holderIdentity, acquireTime, leaseTransitions } = (await plane.call('GET', LEADER_LEASE)).spec;
	return [holderIdentity, acquireTime, leaseTransitions];
}

async function relistCounters(plane: ControlPlane): Promise<readonly string[]> {
	const lines = (await plane.text('GET', '/metrics')).split('\n');
	return RELIST_COUNTERS.flatMap((pattern) => {
		const found = lines.filter((line) => pattern.test(line));
		assert.ok(found.length > 0, `no metric matches ${pattern}`);
		return found;
	});
}
