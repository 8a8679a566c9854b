/** `npm run dashboard:shots`: writes a screenshot of each view, and a small one of the first screen, to docs/images, from three members with Kubernetes' keys under a light load. */
import { createHash, randomBytes } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { delay } from '../eventually.ts';
import { startCluster } from '../members/cluster.ts';
import type { Member } from '../members/member.ts';
import { makeLeader } from '../members/releases.ts';
import { buildDashboard, expand, openBrowser, openDashboard, type View } from './dashboard-page.ts';

const DOCS = fileURLToPath(new URL('../../../docs/images/', import.meta.url));
const VIEWS: readonly View[] = ['latency', 'cluster', 'load', 'actors', 'keys', 'alerts', 'space'];
/** Time for the charts and rates to collect data. */
const WATCH_MS = 120_000;
const PUT_PAUSE_MS = 20;
const VIEWPORT = { width: 1_280, height: 800 };
const OVERVIEW_VIEWPORT = { width: 1_100, height: 840 };
const MEMBER_NAME_PREFIX = 'prod-control-plane-';
const PODS = '/registry/pods/shop/';
/** Kubernetes' folders: the start of each object's name, the number of objects, and the bytes of padding in each. */
const FOLDERS = {
	[PODS]: ['checkout-7d9c6b5f4', 40, 2_500],
	'/registry/pods/kube-system/': ['kube-proxy', 12, 2_000],
	'/registry/events/shop/': ['checkout', 150, 400],
	'/registry/configmaps/shop/': ['settings', 16, 1_500],
	'/registry/deployments/shop/': ['checkout', 8, 1_800],
	'/registry/minions/': ['prod-worker', 8, 3_000],
} as const;
const NODES = 8;

/** Returns a name with a suffix like those that Kubernetes generates. */
function nameOf(start: string, i: number): string {
	return `${start}-${createHash('sha256').update(`${start}${i}`).digest('hex').slice(0, 5)}`;
}

function objectOf(name: string, paddingBytes: number): string {
	const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': randomBytes(paddingBytes / 2).toString('hex') };
	return JSON.stringify({ apiVersion: 'v1', metadata: { name, namespace: 'shop', labels: { app: 'checkout' }, annotations } });
}

async function fillFolders({ client }: Member): Promise<void> {
	for (const [folder, [start, keys, bytes]] of Object.entries(FOLDERS)) {
		for (let i = 0; i < keys; i++) {
			await client.put(folder + nameOf(start, i), objectOf(nameOf(start, i), bytes));
		}
	}
}

/** Renews a node's lease and reads a pod, as a kubelet and a controller do. */
async function useCluster({ client }: Member, i: number): Promise<void> {
	const node = nameOf('prod-worker', i % NODES);
	await client.put(`/registry/leases/kube-node-lease/${node}`, JSON.stringify({ holderIdentity: node, renewTime: new Date().toISOString() }));
	await client.get(PODS + nameOf(FOLDERS[PODS][0], i % NODES));
}

buildDashboard();
mkdirSync(DOCS, { recursive: true });
const cluster = await startCluster(3, { namePrefix: MEMBER_NAME_PREFIX, flags: { 'election-timeout': '1000', 'dashboard-writes': 'true' } });
const browser = await openBrowser();
try {
	const leader = await cluster.leader();
	await fillFolders(leader);
	const { page } = await openDashboard(browser, leader.clientUrl);
	await page.setViewportSize(OVERVIEW_VIEWPORT);
	await page.emulateMedia({ colorScheme: 'light' });
	const end = performance.now() + WATCH_MS;
	// An election halfway through gives the history a marker.
	let hasMoved = false;
	for (let i = 0; performance.now() < end; i++) {
		await useCluster(cluster.members[i % cluster.members.length] ?? leader, i);
		await delay(PUT_PAUSE_MS);
		if (!hasMoved && end - performance.now() < WATCH_MS / 2) {
			hasMoved = true;
			await makeLeader(cluster, await cluster.follower());
		}
	}
	await page.screenshot({ path: `${DOCS}dashboard-overview.png` });
	await page.setViewportSize(VIEWPORT);
	await expand(page);
	const pod = nameOf(FOLDERS[PODS][0], 0);
	/** The parameters of a view, and a text that shows that its data has arrived. */
	const details: Partial<Record<View, readonly [query: string, text: string]>> = {
		keys: [`?prefix=${PODS}&key=${PODS}${pod}`, 'apiVersion'],
		space: ['?prefix=/registry/', 'events/'],
	};
	for (const view of VIEWS) {
		const [query = '', text = ''] = details[view] ?? [];
		await page.goto(`${leader.clientUrl}/dashboard/#${view}${query}`);
		await page.locator(`nav a[aria-current][href="#${view}"]`).waitFor();
		await page.locator('main', { hasText: text }).waitFor();
		await page.screenshot({ path: `${DOCS}dashboard-${view}.png`, fullPage: view === 'latency' });
	}
} finally {
	await browser.close();
	await cluster.destroy();
}
