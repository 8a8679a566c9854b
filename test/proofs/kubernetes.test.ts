/**
 * The Kubernetes API server stores its objects in a cluster whose members, including the leader, are killed one by one while it creates objects,
 * compacts and watches. OBJECTS is the number of objects.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '../support/eventually.ts';
import { withCluster } from '../support/members/cluster.ts';
import { KubernetesApi, type Page } from '../support/pods/kubernetes.ts';

const OBJECTS = Number(process.env['OBJECTS'] ?? 300);
const AT_ONCE = 20;
const PAGE = 500;
/** Matches the test's objects. Kubernetes creates some of its own, which also appear in watches. */
const OURS = /^ours-/;

/** Lists the names with a paginated list at a single revision. */
async function namesOf(api: KubernetesApi): Promise<readonly string[]> {
	const names: string[] = [];
	let page: Page | null = null;
	do {
		page = await api.page(PAGE, page?.metadata.continue);
		names.push(...page.items.map(({ metadata: { name } }) => name).filter((name) => OURS.test(name)));
	} while (page.metadata.continue !== undefined);
	return names;
}

test('proofs: kubernetes: its API server loses no object and no event while each member is killed', async () => {
	await withCluster(3, {}, async (cluster) => {
		const api = await KubernetesApi.start(cluster.members.map(({ clientUrl }) => clientUrl));
		const names = Array.from({ length: OBJECTS }, (_, i) => `ours-${String(i).padStart(6, '0')}`);
		const seen: string[] = [];
		const { metadata } = await api.page(1);
		const watching = (async () => {
			for await (const { type, object } of api.watch(metadata.resourceVersion)) {
				seen.push(...(OURS.test(object.metadata.name) ? [`${type} ${object.metadata.name}`] : []));
				if (seen.length === OBJECTS) {
					return;
				}
			}
		})();
		let made = 0;
		const making = Array.from({ length: AT_ONCE }, async () => {
			for (let name = names[made++]; name !== undefined; name = names[made++]) {
				await api.create(name, 'x'.repeat(500));
			}
		});
		const leader = await cluster.leader();
		const members = [leader, ...cluster.members.filter((member) => member !== leader)];
		for (const [i, member] of members.entries()) {
			await eventually(() => made >= ((i + 1) * OBJECTS) / (members.length + 1), {
				what: `enough objects to be created before killing ${member.name}`,
				withinMs: 600_000,
			});
			await member.kill('SIGKILL');
			await member.start();
		}
		await Promise.all(making);
		await watching;
		assert.deepEqual(
			seen.toSorted(),
			names.map((name) => `ADDED ${name}`),
		);
		assert.deepEqual(await namesOf(api), names);
		await api.stop();
		await cluster.assertEqualStores();
	});
});
