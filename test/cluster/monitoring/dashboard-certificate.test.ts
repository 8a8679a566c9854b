/** Opens the dashboard in Chromium with only a client certificate, while auth is enabled. A page of another site must not be able to use it. */
// Tier: extended
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import { mustEtcdctl } from '../../support/clients/etcdctl.ts';
import { endMembers, type SecureMember, startSecureMembers } from '../../support/members/secure-members.ts';
import { buildDashboard, openBrowser } from '../../support/monitoring/dashboard-page.ts';
import { TestPki } from '../../support/network/test-pki.ts';

let members: readonly SecureMember[] = [];
let browser: Browser;
let page: Page;
let url: string;
const otherSite = createServer((_, response) => response.setHeader('Content-Type', 'text/html').end(`<a href="${url}/dashboard/">link</a>`));

before(async () => {
	buildDashboard();
	const pki = await TestPki.make();
	// With --cors, the check of the origin lets every request through, so only authentication can reject one.
	members = await startSecureMembers(pki, ['m1'], () => ({ cors: '*' }));
	url = members[0]?.addresses.clientUrl ?? '';
	const { cert, key } = await pki.issue('root');
	for (const command of ['put secret 1', 'user add root --no-password', 'user grant-role root root', 'auth enable']) {
		await mustEtcdctl([url], ['--cacert', pki.ca, '--cert', cert, '--key', key, ...command.split(' ')]);
	}
	browser = await openBrowser();
	const context = await browser.newContext({ ignoreHTTPSErrors: true, clientCertificates: [{ origin: url, certPath: cert, keyPath: key }] });
	page = await context.newPage();
	await once(otherSite.listen(0, '127.0.0.1'), 'listening');
});

after(async () => {
	await browser?.close();
	otherSite.close();
	await endMembers(members);
});

async function openOtherSite(): Promise<void> {
	await page.goto(`http://localhost:${(otherSite.address() as AddressInfo).port}/`);
}

test('dashboard: certificate: the page shows the cluster and the keys without a password', async () => {
	await page.goto(`${url}/dashboard/#keys`);
	await page.getByText('secret').first().waitFor();
});

test('dashboard: certificate: the header names the user and the method, and offers no logout', async () => {
	await page.goto(`${url}/dashboard/`);
	assert.equal((await page.locator('[data-login]').textContent())?.trim(), 'logged in as root by certificate');
});

test('dashboard: certificate: a link from another site opens the page', async () => {
	await openOtherSite();
	await page.locator('a').click();
	await page.locator('main h2').first().waitFor();
});

test("dashboard: certificate: another site's request is not authenticated", async () => {
	await openOtherSite();
	const response = page.waitForResponse(`${url}/dashboard/past`);
	await page.evaluate(`void fetch('${url}/dashboard/past', { mode: 'no-cors', credentials: 'include' })`);
	assert.equal((await response).status(), 401);
});
