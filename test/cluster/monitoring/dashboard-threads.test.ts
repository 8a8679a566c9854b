/** Tests the diagram of the Threads view in Debian's Chromium, with a member whose actors are in custom groups. */
// Tier: extended
// Needs: chromium
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import type { LoadState } from '../../../src/protocol/interfaces/dashboard-state.ts';
import { eventually } from '../../support/eventually.ts';
import { type Member, startMember } from '../../support/members/member.ts';
import { nextState } from '../../support/monitoring/dashboard-events.ts';
import { buildDashboard, findCutOff, ONE_TAB, openBrowser, reopenDashboard } from '../../support/monitoring/dashboard-page.ts';

const WRITERS = 50;

let member: Member;
let browser: Browser;

before(async () => {
	buildDashboard();
	[member, browser] = await Promise.all([
		startMember({ flags: { placement: 'raft+log+peer,store,watch+api', 'api-workers': '2' } }),
		openBrowser(ONE_TAB),
	]);
});

after(async () => {
	await browser?.close();
	member?.client.close();
	await member?.stop();
});

/** Shows the member's real state, except for its load and name. */
async function showWithLoad(load: LoadState | null, name = 'm1'): Promise<Page> {
	const state = await nextState(member);
	const event = { ...state, isWhole: true, members: state.members.map((row) => ({ ...row, name, state: { ...row.state, load } })) };
	const tab = browser.contexts()[0]?.pages()[0];
	await tab?.goto('about:blank');
	await tab?.route('**/dashboard/events', (route) => route.fulfill({ contentType: 'text/event-stream', body: `data: ${JSON.stringify(event)}\n\n` }));
	return (await reopenDashboard(browser, member.clientUrl, 'actors')).page;
}

test('dashboard: threads: the actors are grouped as configured', async () => {
	const { page, errors } = await reopenDashboard(browser, member.clientUrl, 'actors');
	await page.locator('[data-actor="api/1"]').waitFor();
	const groups = await page.evaluate(`[...document.querySelectorAll('.thread-area')].map((area) => area.dataset.roles)`);
	assert.deepEqual(groups, ['api,watch', 'raft,peer,log', 'store']);
	assert.deepEqual(errors, []);
});

test("dashboard: threads: a writer's proposals appear on the arrow from api to raft", async () => {
	const { page } = await reopenDashboard(browser, member.clientUrl, 'actors');
	const rate = page.locator('[data-route="api raft"] .rate');
	await eventually(
		async () => {
			await Promise.all(Array.from({ length: WRITERS }, () => member.client.put('drawn', 'v')));
			// The dashboard's own queries take this route too, a few times per second.
			return /^([2-9]\d|\d{3}|.*k)\/s$/.test((await rate.textContent()) ?? '');
		},
		{ what: 'at least 20 messages per second' },
	);
});

test('dashboard: threads: the diagram fits a phone', async () => {
	const { page } = await reopenDashboard(browser, member.clientUrl, 'actors');
	await page.locator('.route .message').first().waitFor();
	await page.setViewportSize({ width: 360, height: 700 });
	await page.locator('.route .message').first().waitFor({ state: 'detached' });
	assert.deepEqual(await findCutOff(page), []);
});

test('dashboard: threads: only the saturated worker is marked, and its settings can be copied', async () => {
	const threads = [0.2, 0.99].map((busy, i) => ({ name: `api/${i}`, actors: [{ name: `api/${i}`, busy }], busy, working: busy, waitingForCpu: 0 }));
	const settings = ['api-workers: 4', 'watch-workers: 2'];
	const page = await showWithLoad({
		seconds: 5,
		threads,
		bottleneck: { threads: ['api/1'], role: 'api', settings, cause: 'Busy.', remedy: 'set it' },
	});
	await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
	await page.getByRole('button', { name: 'Copy' }).click();
	await page.getByRole('button', { name: 'Copied' }).waitFor();
	assert.equal(await page.evaluate('navigator.clipboard.readText()'), 'api-workers: 4\nwatch-workers: 2\n');
	assert.equal(await page.locator('.actor-bar:has(.warning)').getAttribute('data-actor'), 'api/1');
});

test('dashboard: a long member name without hyphens fits a phone, in the Threads view and in the write history', async () => {
	const page = await showWithLoad(null, 'long_name_'.repeat(6));
	await page.setViewportSize({ width: 390, height: 700 });
	assert.deepEqual(await findCutOff(page), []);
	await page.getByRole('link', { name: 'Leader latency' }).click();
	await page.locator('.write-history canvas').waitFor();
	assert.ok(await page.evaluate(`document.querySelector('.write-history').scrollWidth <= innerWidth`));
});
