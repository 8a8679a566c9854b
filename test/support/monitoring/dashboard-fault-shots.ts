/**
 * `npm run dashboard:faults -- DIRECTORY [FAULT…]`: takes screenshots of the dashboard's first view during each fault, at desktop and phone size, so
 * that a reader can check whether the fault is recognizable.
 */
import { mkdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { startFaultyMembers } from '../members/faulty-members.ts';
import { DASHBOARD_FAULTS, type DashboardFault, QUOTA_BYTES } from './dashboard-faults.ts';
import { buildDashboard, openBrowser, openDashboard } from './dashboard-page.ts';

const [directory = '/tmp/dashboard-faults', ...wanted] = process.argv.slice(2);
const SIZES = { screen: { width: 1_280, height: 800 }, phone: { width: 390, height: 844 } } as const;
const HEADLINE_TIMEOUT_MS = 20_000;
/** Time for the figures to reflect the fault. */
const SETTLE_MS = 6_000;
const RESIZE_MS = 300;
const WRITE_EVERY_MS = 25;

mkdirSync(directory, { recursive: true });
buildDashboard();
const { cluster, nodes, end } = await startFaultyMembers({ 'quota-backend-bytes': String(QUOTA_BYTES), 'value-compression': 'off' });
const browser = await openBrowser();
let isWriting = true;

const leader = await cluster.leader();
const writer = (async () => {
	for (let i = 0; isWriting; i++) {
		await leader.client.put(`/services/web/${i % 100}`, 'v').catch(() => null);
		await sleep(WRITE_EVERY_MS);
	}
})();

async function shoot(name: string, headline: string): Promise<void> {
	const { page } = await openDashboard(browser, leader.clientUrl);
	await page.setViewportSize(SIZES.screen);
	const named = page.locator(`[data-headline="${headline}"]`).waitFor({ timeout: HEADLINE_TIMEOUT_MS });
	await named.catch(() => console.log(`${name}: ${headline} is not the headline`));
	await sleep(SETTLE_MS);
	for (const [size, viewport] of Object.entries(SIZES)) {
		await page.setViewportSize(viewport);
		await sleep(RESIZE_MS);
		await page.screenshot({ path: `${directory}/${name}-${size}.png` });
	}
	await page.close();
	console.log(name);
}

try {
	await sleep(SETTLE_MS);
	if (wanted.length === 0 || wanted.includes('well')) {
		await shoot('well', 'good');
	}
	for (const [name, fault] of Object.entries(DASHBOARD_FAULTS) as [string, DashboardFault][]) {
		const node = nodes.find(({ member }) => (member === leader) === (fault.where === 'leader'));
		if (node !== undefined && (wanted.length === 0 || wanted.includes(name))) {
			const repair = await fault.make(node);
			await shoot(name, fault.alert);
			await repair();
			await sleep(SETTLE_MS);
		}
	}
} finally {
	isWriting = false;
	await writer;
	await browser.close();
	await end();
}
