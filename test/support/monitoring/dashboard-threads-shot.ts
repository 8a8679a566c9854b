/**
 * `npm run dashboard:threads`: writes the README's picture of the Threads view to docs/images. Each thread of the leader is limited to a small part
 * of a core, so that a light load saturates its API workers. Requires Linux, root and Go.
 */
import { fileURLToPath } from 'node:url';
import { Driver } from '../loads/driver.ts';
import { startCluster } from '../members/cluster.ts';
import { limitEachThread } from '../processes/cpu-limits.ts';
import { buildDashboard, openBrowser, openDashboard } from './dashboard-page.ts';

const PICTURE = fileURLToPath(new URL('../../../docs/images/dashboard-bottleneck.png', import.meta.url));
const FLAGS = { placement: 'own', 'api-workers': '3', 'election-timeout': '5000' };
const CORES_PER_THREAD = 0.1;
const KEYS = { prefix: '/shot/', keys: 1_000, valueBytes: 256, timeout: 10 };
const LOAD_SECONDS_MAX = 120;
const SETTINGS_MS = 10_000;
const VIEWPORT = { width: 1_040, height: 900 };

buildDashboard();
const cluster = await startCluster(3, { flags: FLAGS });
const browser = await openBrowser();
const [readers, writers] = [new Driver(1, null), new Driver(2, null)];
const leader = await cluster.leader();
const removeLimit = limitEachThread(leader.pid, CORES_PER_THREAD);
try {
	for (const driver of [readers, writers]) {
		await driver.run({ mode: 'connect', endpoints: [leader.clientUrl], connections: 24 });
	}
	await writers.run({ mode: 'fill', clients: 32, ...KEYS });
	const loads = Promise.allSettled([
		readers.run({ mode: 'get-serializable', clients: 960, seconds: LOAD_SECONDS_MAX, ...KEYS }),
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
	readers.stopLoad();
	writers.stopLoad();
	await loads;
} finally {
	removeLimit();
	readers.close();
	writers.close();
	await browser.close();
	await cluster.destroy();
}
