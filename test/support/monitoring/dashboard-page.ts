/** Opens a member's dashboard in a real browser (Debian's Chromium), and checks the layout of its views. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { type Browser, chromium, type Locator, type Page } from 'playwright-core';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const OPEN_MS = 20_000;
const VIEWPORT = { width: 1_100, height: 900 };

/** Builds the page into dist, from where even a member that runs from source serves it. With QUORATE_DIST=1, the page is already built. */
export function buildDashboard(): void {
	if (process.env['QUORATE_DIST'] !== '1') {
		execFileSync(process.execPath, ['src/clients/dashboard/build.mjs'], { cwd: ROOT });
	}
}

/** Browser arguments for tests that use only the first tab. They hide the address bar, whose suggestions take a second of CPU time to load. */
export const ONE_TAB = ['--app=data:text/html,'] as const;

export async function openBrowser(extraArgs: readonly string[] = []): Promise<Browser> {
	// Tests may run as root, where Chromium has no sandbox.
	const args = ['--no-sandbox', '--disable-dev-shm-usage', ...extraArgs];
	// A persistent context opens pages as tabs of one window. Each new window would take almost a second of CPU time.
	const context = await chromium.launchPersistentContext('', { executablePath: '/usr/bin/chromium', args, viewport: VIEWPORT });
	const browser = context.browser();
	assert.ok(browser !== null, 'the persistent context has no browser');
	return browser;
}

export type View = 'latency' | 'cluster' | 'load' | 'actors' | 'keys' | 'alerts' | 'space';

/** An intermediate view, which no test requests by name. */
const INTERMEDIATE_VIEW: View = 'alerts';

export interface OpenedPage {
	readonly page: Page;
	/** Errors that the browser reported, including violations of the content security policy. */
	readonly errors: readonly string[];
}

/** Opens the dashboard in a new tab, and waits for the first figures. */
export async function openDashboard(browser: Browser, clientUrl: string, view: View = 'latency'): Promise<OpenedPage> {
	const [context] = browser.contexts();
	assert.ok(context !== undefined, 'the browser has no context');
	return showDashboard(await context.newPage(), clientUrl, view);
}

/**
 * Like `openDashboard`, but reuses the first tab, which is much faster. It removes the previous content and listeners. If the tab already shows this
 * member's dashboard, it is not reloaded: switching to another view first discards the state of the previous view.
 */
export async function reopenDashboard(browser: Browser, clientUrl: string, view: View = 'latency'): Promise<OpenedPage> {
	const page = browser.contexts()[0]?.pages()[0];
	assert.ok(page !== undefined, 'the browser has no tab');
	for (const event of ['pageerror', 'console', 'dialog', 'request', 'requestfailed']) {
		page.removeAllListeners(event);
	}
	await page.setViewportSize(VIEWPORT);
	if (page.url().startsWith(`${clientUrl}/dashboard/`)) {
		await page.goto(`${clientUrl}/dashboard/#${INTERMEDIATE_VIEW}`);
		await currentView(page, INTERMEDIATE_VIEW).waitFor();
	} else {
		await page.goto('about:blank');
	}
	return showDashboard(page, clientUrl, view);
}

async function showDashboard(page: Page, clientUrl: string, view: View): Promise<OpenedPage> {
	const errors: string[] = [];
	page.on('pageerror', (error) => errors.push(String(error)));
	page.on('console', (message) => {
		if (message.type() === 'error') {
			errors.push(message.text());
		}
	});
	await page.goto(`${clientUrl}/dashboard/#${view}`);
	await currentView(page, view).waitFor({ timeout: OPEN_MS });
	await page.locator('main h2').first().waitFor({ timeout: OPEN_MS });
	return { page, errors };
}

/** Opens collapsible sections of the Leader latency view, and waits for their content. Without titles, it opens all of them. */
export async function expand(page: Page, ...titles: readonly string[]): Promise<void> {
	const headings = page.locator('.collapsible summary h2');
	await headings.first().waitFor();
	for (const title of titles.length > 0 ? titles : await headings.allTextContents()) {
		const section = page.locator(`.collapsible:has(h2:text-is("${title}"))`);
		await section.locator('summary').click();
		await section.locator('summary + *').waitFor();
	}
}

function currentView(page: Page, view: View): Locator {
	return page.locator(`nav a[aria-current][href="#${view}"]`);
}

/** A page script that finds elements wider than their space. Stage bars and the space map are exempt: they hide or truncate names and show them on hover. */
const CUT_OFF = `[...document.querySelectorAll('body, body *')]
	.filter((element) => element.closest('.stages, .chart, .space-map, svg') === null && element.clientWidth > 0)
	.filter((element) => element.getBoundingClientRect().right > innerWidth + 1 || element.scrollWidth > element.clientWidth + 1)
	.map((element) => element.tagName + ' ' + element.className + ' ' + element.textContent.slice(0, 40))`;

/** A page script that finds URLs, ports, durations and sizes that are broken across lines. */
const BROKEN = `[...document.querySelectorAll('main td, .addresses')].flatMap((cell) => {
	const texts = document.createTreeWalker(cell, NodeFilter.SHOW_TEXT);
	const found = [];
	while (texts.nextNode()) {
		for (const { 0: part, index } of texts.currentNode.data.matchAll(/http:\\S+|:\\d+|[\\d.]+ (?:[KMG]iB|min|s|h)/g)) {
			const range = document.createRange();
			range.setStart(texts.currentNode, index);
			range.setEnd(texts.currentNode, index + part.length);
			if (new Set([...range.getClientRects()].map(({ bottom }) => bottom)).size > 1) {
				found.push(part);
			}
		}
	}
	return found;
})`;

/** A page script that finds the members' labels through which a ring of the diagram is visible. */
const CROSSED = `[...document.querySelectorAll('.dot text')].filter((label) => {
	const covers = (element, { x, y }) => {
		const box = element.getBBox();
		return x >= box.x && x <= box.x + box.width && y >= box.y && y <= box.y + box.height;
	};
	const gaps = [...document.querySelectorAll('.star ellipse ~ .gap')];
	return [...document.querySelectorAll('.star ellipse')]
		.flatMap((ring) => Array.from({ length: ring.getTotalLength() / 4 }, (_, i) => ring.getPointAtLength(4 * i)))
		.some((point) => covers(label, point) && !gaps.some((gap) => covers(gap, point)));
}).map((label) => label.textContent)`;

export function findCrossedLabels(page: Page): Promise<readonly string[]> {
	return page.evaluate(CROSSED);
}

export function findBroken(page: Page): Promise<readonly string[]> {
	return page.evaluate(BROKEN);
}

export function findCutOff(page: Page): Promise<readonly string[]> {
	return page.evaluate(CUT_OFF);
}
