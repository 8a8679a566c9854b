/**
 * `npm run dashboard:threads`: writes the README's picture of the Threads view to docs/images. Sorted lists saturate the leader's API worker, and
 * cost their clients almost nothing. Requires Go and an idle machine.
 */
import { fileURLToPath } from 'node:url';
import { Driver } from '../loads/driver.ts';
import { startCluster } from '../members/cluster.ts';
import { buildDashboard, openBrowser, openDashboard } from './dashboard-page.ts';

const PICTURE = fileURLToPath(new URL('../../../docs/images/dashboard-bottleneck.png', import.meta.url));
const FLAGS = { placement: 'own', 'api-workers': '1', 'election-timeout': '5000' };
const READERS = 4;
const KEYS = { prefix: '/shot/', keys: 5_000, valueBytes: 256, timeout: 10 };
const SORTED_LIST = JSON.stringify({ key: btoa('/shot/'), range_end: btoa('/shot0'), sort_target: 'VALUE', sort_order: 'ASCEND', limit: 10 });
const LOAD_SECONDS_MAX = 120;
const SETTINGS_MS = 10_000;
const VIEWPORT = { width: 1_040, height: 900 };

buildDashboard();
const cluster = await startCluster(3, { flags: FLAGS });
const browser = await openBrowser();
const writers = new Driver(1, null);
const leader = await cluster.leader();
let isReading = true;

async function readSortedLists(): Promise<void> {
	while (isReading) {
		await (await fetch(`${leader.clientUrl}/v3/kv/range`, { method: 'POST', body: SORTED_LIST })).arrayBuffer();
	}
}

try {
	await writers.run({ mode: 'connect', endpoints: [leader.clientUrl], connections: 4 });
	await writers.run({ mode: 'fill', clients: 32, ...KEYS });
	const loads = Promise.allSettled([
		...Array.from({ length: READERS }, readSortedLists),
		writers.run({ mode: 'put', rate: 40, watchers: 4, seconds: LOAD_SECONDS_MAX, ...KEYS }),
	]);
	const { page } = await openDashboard(browser, (await cluster.follower()).clientUrl, 'actors');
	await page.setViewportSize(VIEWPORT);
	await page.emulateMedia({ colorScheme: 'light' });
	const advice = page.locator('[data-bottleneck="api"]');
	await advice.waitFor();
	await advice
		.locator('pre')
		.waitFor({ timeout: SETTINGS_MS })
		.catch(() => console.log('The picture shows no setting, because no core is free for more workers. Take it again on an idle machine.'));
	await advice.waitFor();
	const { y = 0, height = 0 } = (await page.locator('.threads').boundingBox()) ?? {};
	await page.screenshot({ path: PICTURE, clip: { x: 0, y: y - 8, width: VIEWPORT.width, height: height + 24 } });
	isReading = false;
	writers.stopLoad();
	await loads;
} finally {
	isReading = false;
	writers.close();
	await browser.close();
	await cluster.destroy();
}
