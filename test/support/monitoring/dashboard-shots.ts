/** `npm run dashboard:shots`: writes a screenshot of each view, and a small one of the first screen, to docs/images, from three members under a light load. */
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
const OVERVIEW_VIEWPORT = { width: 1_000, height: 830 };
/** Folders for the space map, written only just before that view: the number of keys, and the bytes per value. */
const FOLDERS = {
	'/services/web/': [24, 900],
	'/services/cache/': [60, 200],
	'/jobs/done/': [90, 500],
	'/jobs/waiting/': [30, 300],
	'/config/': [16, 1_500],
} as const;
const SERVICES = ['cache', 'database', 'mail', 'web'] as const;

async function fillFolders({ client }: Member): Promise<void> {
	for (const [folder, [keys, bytes]] of Object.entries(FOLDERS)) {
		for (let i = 0; i < keys; i++) {
			await client.put(`${folder}item-${i}`, 'v'.repeat(bytes));
		}
	}
}

buildDashboard();
mkdirSync(DOCS, { recursive: true });
const cluster = await startCluster(3);
const browser = await openBrowser();
try {
	const leader = await cluster.leader();
	const { page } = await openDashboard(browser, leader.clientUrl);
	await page.setViewportSize(OVERVIEW_VIEWPORT);
	await page.emulateMedia({ colorScheme: 'light' });
	const end = performance.now() + WATCH_MS;
	// An election halfway through gives the history a marker.
	let hasMoved = false;
	for (let i = 0; performance.now() < end; i++) {
		const { client } = cluster.members[i % cluster.members.length] ?? leader;
		await client.put(`/services/${SERVICES[i % SERVICES.length]}/${i % 8}`, JSON.stringify({ host: `10.0.0.${i % 8}`, port: 8_080 }));
		await delay(PUT_PAUSE_MS);
		if (!hasMoved && end - performance.now() < WATCH_MS / 2) {
			hasMoved = true;
			await makeLeader(cluster, await cluster.follower());
		}
	}
	await page.screenshot({ path: `${DOCS}dashboard-overview.png` });
	await page.setViewportSize(VIEWPORT);
	await expand(page);
	for (const view of VIEWS) {
		if (view === 'space') {
			await fillFolders(leader);
		}
		await page.keyboard.press(String(VIEWS.indexOf(view) + 1));
		await page.locator('main h2').first().waitFor();
		if (view === 'keys') {
			await page.locator('.key-row[data-name="web/"]').click();
			await page.locator('.key-row[data-name="3"]').click();
			await page.getByLabel('show as').selectOption('JSON');
		}
		if (view === 'space') {
			await page.locator('tr[data-folder="/jobs/"], tr[data-folder="jobs/"]').waitFor();
		}
		await page.screenshot({ path: `${DOCS}dashboard-${view}.png`, fullPage: view === 'latency' });
	}
} finally {
	await browser.close();
	await cluster.destroy();
}
