/**
 * Tests the dashboard of a three-member cluster in Debian's Chromium: the views, the key browser, a paused follower, an election and malicious key
 * names.
 */
// Tier: extended
// Needs: chromium
import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { after, before, test } from 'node:test';
import type { Browser } from 'playwright-core';
import type { PlacementResult } from '../../../src/admin/ctl/extras/placement-report.ts';
import { showMs } from '../../../src/base/text/quantities.ts';
import type { LeaderRttHistory } from '../../../src/protocol/interfaces/dashboard-state.ts';
import { LeaseClient } from '../../support/clients/lease-client.ts';
import { quorateCtl } from '../../support/clients/quorate-ctl.ts';
import { eventually } from '../../support/eventually.ts';
import { fullTest } from '../../support/full-form.ts';
import { type Cluster, startCluster } from '../../support/members/cluster.ts';
import { type Member, quorateCommand } from '../../support/members/member.ts';
import { nextState } from '../../support/monitoring/dashboard-events.ts';
import {
	buildDashboard,
	expand,
	findBroken,
	findCrossedLabels,
	findCutOff,
	ONE_TAB,
	openBrowser,
	reopenDashboard,
} from '../../support/monitoring/dashboard-page.ts';
import { run } from '../../support/processes/run.ts';

const WIRE_BYTES_MAX = 150_000;
/** By default, the test asserts only that the row turns red, not how fast. */
const RED_MS = Number(process.env['RED_MS'] ?? 30_000);
const FILES = ['', 'app.js', 'app.css', 'icon.svg'] as const;

let cluster: Cluster;
let browser: Browser;
/**
 * The member whose page is used wherever any member will do, so that it is loaded once. It is a follower, which gets the leader's figures only from
 * the leader.
 */
let shown: Member;

before(async () => {
	buildDashboard();
	[cluster, browser] = await Promise.all([
		// The tests assume that the leader stays, although the browser competes with it for the CPU.
		startCluster(3, { flags: { 'election-timeout': '1000', 'dashboard-writes': 'true', 'corrupt-check-time': '2s' } }),
		openBrowser(ONE_TAB),
	]);
	shown = await cluster.follower();
});

after(async () => {
	await browser?.close();
	await cluster?.destroy();
});

function base64(text: string): string {
	return Buffer.from(text).toString('base64');
}

test('dashboard: files: they have a strict CSP, are small, and are cached by ETag', async () => {
	let bytes = 0;
	for (const file of FILES) {
		const url = `${shown.clientUrl}/dashboard/${file}`;
		const response = await fetch(url);
		assert.match(
			response.headers.get('content-security-policy') ?? '',
			/^default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self';/,
		);
		bytes += Number(response.headers.get('content-length'));
		const again = await fetch(url, { headers: { 'If-None-Match': response.headers.get('etag') ?? '' } });
		assert.equal(again.status, 304);
	}
	assert.ok(bytes < WIRE_BYTES_MAX, `${bytes} bytes over the wire`);
});

test('dashboard: files: both paths redirect to the page', async () => {
	for (const path of ['/dashboard', '/mod/dashboard']) {
		const response = await fetch(shown.clientUrl + path, { redirect: 'manual' });
		assert.deepEqual([response.status, response.headers.get('location')], [302, '/dashboard/']);
	}
});

test('dashboard: space: a click opens a folder and Backspace leaves it, also on a phone, and key names are rendered as text', async () => {
	const hostile = '<img src=x onerror=alert(1)>';
	const { clientUrl, client } = shown;
	for (const key of ['/app/web/1', '/app/web/2', '/app/jobs/x/1', `/app/${hostile}/1`, '/other/1']) {
		await client.put(key, 'x'.repeat(100));
	}
	const { page, errors } = await reopenDashboard(browser, clientUrl, 'space');
	await page.setViewportSize({ width: 360, height: 700 });
	await page.locator('tr[data-folder="/app/"] a').click();
	await page.locator(`tr[data-folder="${hostile}/"]`).waitFor();
	assert.deepEqual(await findCutOff(page), []);
	assert.equal(await page.locator('main img').count(), 0);
	await page.locator('.tile', { hasText: 'web/' }).focus();
	await page.keyboard.press('Backspace');
	await page.locator('tr[data-folder="/other/"]').waitFor();
	assert.equal(await page.evaluate('document.activeElement.className.includes("tile")'), true);
	assert.deepEqual(errors, []);
	// Clean up, because the key browser tests create their own folders.
	await client.delete('/', { rangeEnd: '0' });
});

test("dashboard: state: the metrics in a member's state match its /metrics", async () => {
	const member = await cluster.leader();
	const isRaft = (line: string): boolean => /^quorate_raft_\w+ /.test(line);
	await eventually(
		async () => {
			const reported = (await nextState(member)).members.find(({ isSelf }) => isSelf)?.state?.metrics.filter(isRaft) ?? [];
			const page = (await (await fetch(`${member.clientUrl}/metrics`)).text()).split('\n').filter(isRaft);
			return reported.length > 0 && reported.every((line) => page.includes(line));
		},
		{ what: 'the metrics to match on an idle member' },
	);
});

test('dashboard: latency: the first screen shows the health, the write latency, its cause and one RTT for each follower', async () => {
	const { page, errors } = await reopenDashboard(browser, shown.clientUrl);
	const summary = page.locator('[data-latency="measured"]');
	const rtts = page.locator('.dot text').filter({ hasText: /\d m?s/ });
	await eventually(
		async () => {
			await shown.client.put('timed', 'v');
			return (await summary.count()) === 1 && (await rtts.count()) === 2;
		},
		{ what: 'a measured write and two RTTs' },
	);
	assert.match((await summary.textContent()) ?? '', /\d m?s mean at the leader.*The longest stage is/);
	assert.equal(await page.locator('[data-headline]').count(), 1);
	assert.doesNotMatch((await page.locator('.collapsible').allTextContents()).join(), /\d ms/);
	assert.ok(await page.evaluate('document.body.scrollHeight <= innerHeight'), 'the view fits on one screen');
	assert.deepEqual(errors, []);
});

test('dashboard: latency: the first screen draws the history of writes, and names the slowest', async () => {
	await shown.client.put('charted', 'v');
	const { page, errors } = await reopenDashboard(browser, shown.clientUrl);
	await page.locator('.write-history [data-failed]', { hasText: /The slowest took [\d.]+ m?s/ }).waitFor();
	await page.locator('.write-history canvas').waitFor();
	assert.deepEqual(errors, []);
});

test('dashboard: latency: a link to a span of the RTT history opens that section', async () => {
	const { page } = await reopenDashboard(browser, shown.clientUrl, 'cluster');
	await page.goto(`${shown.clientUrl}/dashboard/#latency?span=day`);
	await page.locator('.choice[aria-current]:text-is("day")').waitFor();
});

fullTest("dashboard: latency: a follower's RTTs match /metrics", async () => {
	const [leader, follower] = [await cluster.leader(), await cluster.follower()];
	const id = (await nextState(leader)).members.find(({ name }) => name === follower.name)?.id ?? '';
	const { page } = await reopenDashboard(browser, leader.clientUrl);
	await expand(page, 'Followers');
	const cell = page.locator(`tr[data-follower="${follower.name}"] td`).nth(3);
	await eventually(
		async () => {
			const shown = await cell.textContent();
			const lines = (await (await fetch(`${leader.clientUrl}/metrics`)).text()).split('\n');
			const reported = ['0.5', '0.99', '1'].map((quantile) => {
				const name = `quorate_peer_recent_round_trip_seconds{To="${id}",quantile="${quantile}"} `;
				return Number(lines.find((line) => line.startsWith(name))?.slice(name.length)) * 1_000;
			});
			return reported.every((milliseconds) => milliseconds > 0) && shown === reported.map(showMs).join(' / ');
		},
		{ what: 'the figures to match between two probes' },
	);
});

test('dashboard: cluster and load: the views show the result of the store comparison and the number of leases', async () => {
	const leader = await cluster.leader();
	const leases = new LeaseClient(leader.clientUrl);
	await leases.grant(77n, 600);
	const { page, errors } = await reopenDashboard(browser, shown.clientUrl, 'cluster');
	await page.locator('[data-comparison="equal"]:has-text("3 matching, 0 mismatched, 0 unknown")').waitFor();
	await page.keyboard.press('3');
	await page.locator(`tr[data-load="${leader.name}"] td[data-title="leases"] span:text-is("1")`).waitFor();
	await leases.revoke(77n);
	await leases.close();
	assert.deepEqual(errors, []);
});

fullTest("dashboard: latency: every member shows the same leader's followers, and the slowest member of the quorum", async () => {
	const leader = await cluster.leader();
	await leader.client.put('written', 'something to measure');
	const followers = cluster.members.filter((member) => member !== leader).map(({ name }) => name);
	for (const member of cluster.members) {
		const { page, errors } = await reopenDashboard(browser, member.clientUrl);
		await expand(page, 'Writes', 'Followers');
		for (const name of followers) {
			await page.locator(`tr[data-follower="${name}"][data-state="ok"]`).waitFor();
		}
		assert.ok(followers.includes((await page.locator('[data-slowest]').getAttribute('data-slowest')) ?? ''), 'a follower is the slowest');
		assert.deepEqual(errors, []);
	}
});

test('dashboard: views: each is reachable by keyboard and shows its data', async () => {
	const { page, errors } = await reopenDashboard(browser, shown.clientUrl);
	for (const [key, title, content] of [
		['2', 'Cluster', 'tr[data-member="m3"] td[data-title="applied entries/s"]'],
		['3', 'Load', 'h2:text("Requests by method")'],
		['4', 'Threads', 'td span:text-is("raft/0")'],
		['5', 'Keys', 'h2:text("Keyspace")'],
		['6', 'Alerts', 'h2:text("Alerts")'],
		['1', 'Leader latency', 'h2:text("Elections")'],
	] as const) {
		await page.keyboard.press(key);
		await page.locator(`nav a[aria-current]:text("${title}")`).waitFor();
		await page.locator(content).first().waitFor();
	}
	assert.deepEqual(errors, []);
});

test('dashboard: views: nothing is cut off on a small screen or a phone', async () => {
	const { page } = await reopenDashboard(browser, shown.clientUrl);
	for (const width of [1_280, 1_060, 860, 390]) {
		await page.setViewportSize({ width, height: 800 });
		for (const key of ['1', '2', '3', '4', '5', '6']) {
			await page.keyboard.press(key);
			await page.locator('main h2').first().waitFor();
			if (key === '1') {
				await expand(page);
			}
			assert.deepEqual([await findCutOff(page), await findBroken(page)], [[], []], `view ${key} at ${width} pixels`);
		}
	}
});

test('dashboard: threads: each actor has one row', async () => {
	const { page } = await reopenDashboard(browser, shown.clientUrl, 'actors');
	const names = page.locator('main table').first().locator('td:first-child');
	await names.getByText('raft/0', { exact: true }).waitFor();
	assert.deepEqual(
		(await names.allTextContents()).filter((name) => /^(thread )?raft\/0$/.test(name)),
		['raft/0'],
	);
});

test('dashboard: load: the label of a stage is shown whole or not at all', async () => {
	await shown.client.put('staged', 'v');
	const { page } = await reopenDashboard(browser, shown.clientUrl, 'load');
	await page.locator('.stages .stage:not(:empty)').first().waitFor();
	const shownAt = (pixels: number): Promise<unknown> =>
		page.evaluate(`(() => {
			const stage = document.querySelector('.stages .stage:not(:empty)');
			stage.style.cssText = 'flex: none; width: ${pixels}px';
			const label = document.createRange();
			label.selectNodeContents(stage);
			return label.getBoundingClientRect().top < stage.getBoundingClientRect().bottom - 1;
		})()`);
	assert.deepEqual([await shownAt(20), await shownAt(120)], [false, true]);
});

test('dashboard: history: a newly opened page shows the history that the members have recorded', async () => {
	const [member, leader] = [await cluster.follower(), await cluster.leader()];
	// The history lacks the records of a member that responds too slowly.
	const isComplete = async (): Promise<boolean> => {
		const response = await fetch(`${member.clientUrl}/dashboard/past`);
		const { hour } = (await response.json()) as LeaderRttHistory;
		const led = (await nextState(member)).members.find(({ name }) => name === leader.name)?.id;
		const known = hour.members.filter(({ medians }) => medians.some((median) => median !== null)).map(({ id }) => id);
		assert.deepEqual([hour.members.length, known.length, known.includes(led ?? '')], [3, 2, false]);
		return true;
	};
	await eventually(isComplete, { what: 'the RTTs of both followers' });
});

test('dashboard: keys: a malicious name is rendered as text, and the versions of its value are listed', async () => {
	const hostile = '<img src=x onerror="document.title=1"><script>document.title=2</script>';
	const member = shown;
	// Without a second entry, the page would open the only folder automatically.
	await member.client.put('beside', 'it');
	await member.client.put(`/hostile/${hostile}`, 'first');
	await member.client.put(`/hostile/${hostile}`, '<b>second</b>');
	const { page, errors } = await reopenDashboard(browser, member.clientUrl, 'keys');
	// The name contains a slash, in its closing tag. The page skips to that slash, because each level before it has only one entry.
	await page.getByRole('cell', { name: '/', exact: true }).getByRole('link').click();
	await page.getByRole('link', { name: '<img src=x onerror="document.title=1"><script>document.title=2</', exact: true }).waitFor();
	await page.getByRole('link', { name: 'script>', exact: true }).click();
	await page.locator('section pre:text("<b>second</b>")').first().waitFor();
	await page.locator('summary:text("version 1,")').waitFor();
	assert.equal(await page.locator('main img, main script, main b').count(), 0);
	assert.equal(await page.title(), 'quorate');
	assert.deepEqual(errors, []);
});

test('dashboard: keys: folders show their size, keys can be searched, and the URL links to the selected key', async () => {
	const { clientUrl, client } = shown;
	for (const key of ['sized/a/1', 'sized/a/2', 'sized/b']) {
		await client.put(key, 'x'.repeat(1_015));
	}
	const { page } = await reopenDashboard(browser, clientUrl, 'keys');
	await page.getByRole('link', { name: 'sized/', exact: true }).click();
	const cells = page.locator('tr[data-folder="a/"] td');
	await eventually(async () => (await cells.allTextContents()).slice(0, 3).join(' ') === 'a/ 2 2.0 KiB', { what: 'the size of a folder' });
	await page.getByLabel('contains').fill('a/2');
	await page.getByRole('button', { name: 'Show', exact: true }).click();
	await page.locator('[data-search="done"]').waitFor();
	await page.getByRole('link', { name: 'sized/a/2', exact: true }).click();
	await page.locator('section pre').first().waitFor();
	const address = page.url();
	await page.goto('about:blank');
	await page.goto(address);
	await page.locator('section.panel strong:text-is("sized/a/2")').waitFor();
});

test('dashboard: keys: a write fails if the key has changed since it was read', async () => {
	const { clientUrl, client } = shown;
	await client.put('edited', 'one');
	const response = await fetch(`${clientUrl}/dashboard/history?key=${encodeURIComponent(base64('edited'))}`);
	const { versions } = (await response.json()) as { readonly versions: readonly { readonly modRevision: number }[] };
	const write = async (value: string | null): Promise<number> => {
		const body = JSON.stringify({ key: base64('edited'), value: value === null ? null : base64(value), modRevision: versions[0]?.modRevision });
		return (await fetch(`${clientUrl}/dashboard/write`, { method: 'POST', body })).status;
	};
	assert.deepEqual([await write('two'), await write('three'), await write(null)], [200, 409, 409]);
	assert.equal(await client.get('edited'), 'two');
});

test('dashboard: keys: the page edits, creates and deletes', async () => {
	const { clientUrl, client } = shown;
	const { page } = await reopenDashboard(browser, clientUrl, 'keys');
	page.on('dialog', (dialog) => void dialog.accept());
	await page.getByLabel('new key', { exact: true }).fill('made-here');
	await page.getByLabel('Value of the new key').fill('by hand');
	await page.getByRole('button', { name: 'Create' }).click();
	const made = page.getByRole('link', { name: 'made-here', exact: true });
	await made.waitFor();
	await page.getByLabel('new key', { exact: true }).fill('made-here');
	await page.getByRole('button', { name: 'Create' }).click();
	await page.getByRole('alert').filter({ hasText: 'already exists' }).waitFor();
	await made.click();
	await page.getByLabel('New value').fill('by hand, again');
	await page.getByRole('button', { name: 'Save' }).click();
	// A deletion applies only to the version on screen, so the page must show the saved value first.
	await page.locator('section > pre').filter({ hasText: 'by hand, again' }).waitFor();
	assert.equal(await client.get('made-here'), 'by hand, again');
	await page.getByRole('button', { name: 'Delete' }).click();
	await eventually(async () => (await client.get('made-here')) === null, { what: 'the key to be deleted' });
	await page.getByRole('heading', { name: 'Versions' }).waitFor({ state: 'detached' });
	await page.getByLabel('new key', { exact: true }).waitFor();
	assert.equal(new URL(page.url()).hash, '#keys');
});

test('dashboard: keys: the value of a key far down a list is scrolled into view and focused, also on a phone', async () => {
	const { clientUrl, client } = shown;
	const names = Array.from({ length: 60 }, (_, i) => `long/${i + 100}`);
	await Promise.all(names.map((name) => client.put(name, 'its value')));
	const { page } = await reopenDashboard(browser, clientUrl, 'keys');
	for (const width of [1_100, 390]) {
		await page.setViewportSize({ width, height: 800 });
		await page.goto(`${clientUrl}/dashboard/#keys?prefix=long/`);
		const last = page.getByRole('link', { name: '159', exact: true });
		for (const click of ['first', 'again']) {
			await last.click();
			await page.locator('section:focus strong:text-is("long/159")').waitFor();
			const box = await page.locator('section pre').first().boundingBox();
			assert.ok(box !== null && box.y >= 0 && box.y < 800, `${click} click at ${width} pixels: ${box?.y}`);
		}
	}
});

test('dashboard: keys: after a conflicting write, the page shows the new value and keeps the edited text', async () => {
	const { clientUrl, client } = shown;
	await client.put('raced', 'one');
	const { page } = await reopenDashboard(browser, clientUrl, 'keys');
	await page.goto(`${clientUrl}/dashboard/#keys?key=raced`);
	const [field, save] = [page.getByLabel('New value'), page.getByRole('button', { name: 'Save' })];
	const value = page.locator('section > pre');
	await value.filter({ hasText: 'one' }).waitFor();
	await client.put('raced', 'two');
	await page.getByRole('button', { name: 'Refresh' }).click();
	await value.filter({ hasText: 'two' }).waitFor();
	assert.equal(await field.inputValue(), 'two');
	await client.put('raced', 'two and a half');
	await page.getByRole('link', { name: 'raced', exact: true }).click();
	await value.filter({ hasText: 'half' }).waitFor();
	await field.fill('typed');
	await client.put('raced', 'three');
	await save.click();
	await value.filter({ hasText: 'three' }).waitFor();
	await page.getByRole('alert').filter({ hasText: 'was changed while you were editing it' }).waitFor();
	assert.deepEqual([await field.inputValue(), await client.get('raced')], ['typed', 'three']);
	await client.delete('raced');
	await save.click();
	await page.getByRole('alert').filter({ hasText: 'was deleted while you were editing it' }).waitFor();
	await save.click();
	await value.filter({ hasText: 'typed' }).waitFor();
	assert.deepEqual([await client.get('raced'), await page.getByRole('alert').count()], ['typed', 0]);
});

test('dashboard: keys: editing preserves line endings in v3 and v2, and is disabled where it cannot', async () => {
	const { clientUrl, client } = shown;
	const v2 = `${clientUrl}/v2/keys/lines`;
	const valueOfV2 = async () => ((await (await fetch(v2)).json()) as { readonly node?: { readonly value?: string } }).node?.value ?? null;
	await client.put('lines', 'one\r\ntwo\r\n');
	await client.put('mixed', 'one\r\ntwo\n');
	await client.put('endless', 'x'.repeat(100_000));
	await fetch(v2, { method: 'PUT', body: new URLSearchParams({ value: 'one\r\ntwo\r\n' }) });
	const { page, errors } = await reopenDashboard(browser, clientUrl, 'keys');
	const save = page.getByRole('button', { name: 'Save' });
	for (const [query, valueNow] of [
		['key=lines', () => client.get('lines')],
		['v2=/lines', valueOfV2],
	] as const) {
		await page.goto(`${clientUrl}/dashboard/#keys?${query}`);
		await page.getByLabel('New value').press('Control+End');
		await page.keyboard.type('three\n');
		await save.click();
		await eventually(async () => (await valueNow())?.includes('three'), { what: 'the change to be saved' });
		assert.equal(await valueNow(), 'one\r\ntwo\r\nthree\r\n');
	}
	// Browsers ignore a `pattern` attribute that is not a valid regular expression under their strictest flag, and log an error.
	await page.goto(`${clientUrl}/dashboard/#keys?v2=/`);
	const name = page.getByLabel('new key', { exact: true });
	const isValid = async (key: string) => {
		await name.fill(key);
		return name.evaluate((field: { checkValidity(): boolean }) => field.checkValidity());
	};
	assert.deepEqual([await isValid('foo'), await isValid('/foo/'), await isValid('/foo')], [false, false, true]);
	await page.goto(`${clientUrl}/dashboard/#keys?key=mixed`);
	await page.getByText('which the editor would not preserve. You can delete this key here, but not edit it').waitFor();
	assert.equal(await save.count(), 0);
	await page.goto(`${clientUrl}/dashboard/#keys?key=endless`);
	await page.getByText('too large (97.7 KiB, limit 64.0 KiB). You can delete this key here').waitFor();
	assert.deepEqual(errors, []);
});

test("dashboard: keys: changes under a prefix appear live, over the page's single event stream", async () => {
	const { clientUrl, client } = shown;
	const { page, errors } = await reopenDashboard(browser, clientUrl, 'keys');
	const streams = new Set<string>();
	page.on('request', (request) => request.url().includes('/dashboard/events') && streams.add(request.url()));
	page.on('requestfailed', (request) => streams.delete(request.url()));
	await page.getByLabel('prefix', { exact: true }).fill('followed/');
	await page.getByRole('button', { name: 'Show', exact: true }).click();
	await page.getByLabel('watch this prefix').check();
	await page.getByText('No changes yet.').waitFor();
	const row = page.locator('tr[data-change]');
	await eventually(
		async () => {
			await client.put('elsewhere', 'not shown');
			await client.put('followed/<b>', '<i>text</i>');
			return (await row.count()) > 0;
		},
		{ what: 'the first change after the watch is established' },
	);
	await client.delete('followed/<b>');
	await page.locator('tr[data-change="delete"]').first().waitFor();
	assert.match((await page.locator('tr[data-change="put"]').first().textContent()) ?? '', /^\d+putfollowed\/<b><i>text<\/i>$/);
	assert.equal(await row.filter({ hasText: 'elsewhere' }).count(), 0);
	assert.equal(streams.size, 1);
	// Browsers limit the connections per host, so a hidden tab closes its stream. It must not miss any change.
	const setHidden = (hidden: boolean) =>
		page.evaluate(
			`Object.defineProperty(document, 'hidden', { value: ${hidden}, configurable: true }); document.dispatchEvent(new Event('visibilitychange'))`,
		);
	await setHidden(true);
	await eventually(() => streams.size === 0, { what: 'the hidden page to close its stream' });
	await client.put('followed/unseen', 'delivered later');
	await setHidden(false);
	await row.filter({ hasText: 'followed/unseen' }).waitFor();
	assert.deepEqual([streams.size, (await row.filter({ hasText: 'followed/<b>' }).count()) > 1], [1, true]);
	assert.deepEqual(errors, []);
});

fullTest('dashboard: keys: v2 keys can be created, edited and deleted on any member, and conflicts are detected', async () => {
	const { clientUrl } = await cluster.follower();
	const node = `${clientUrl}/v2/keys/folder/made`;
	const valueNow = async (): Promise<string | null> => {
		const body = (await (await fetch(node)).json()) as { readonly node?: { readonly value?: string } };
		return body.node?.value ?? null;
	};
	const { page } = await reopenDashboard(browser, clientUrl, 'keys');
	page.on('dialog', (dialog) => void dialog.accept());
	await page.getByRole('link', { name: 'v2', exact: true }).click();
	await page.getByLabel('new key', { exact: true }).fill('/folder/made');
	await page.getByLabel('Value of the new key').fill('by hand');
	await page.getByRole('button', { name: 'Create' }).click();
	await page.getByRole('link', { name: 'folder/', exact: true }).click();
	await page.getByRole('link', { name: 'made', exact: true }).click();
	await page.getByLabel('New value').fill('again');
	await page.getByRole('button', { name: 'Save' }).click();
	await page.locator('section pre:text("again")').waitFor();
	await fetch(node, { method: 'PUT', body: new URLSearchParams({ value: 'faster' }) });
	await page.getByLabel('New value').fill('slower');
	await page.getByRole('button', { name: 'Save' }).click();
	await page.locator('[role=alert]:has-text("was changed while you were editing it")').waitFor();
	await page.locator('section pre:text("faster")').waitFor();
	assert.deepEqual([await valueNow(), await page.getByLabel('New value').inputValue()], ['faster', 'slower']);
	await page.getByRole('button', { name: 'Discard my changes' }).click();
	assert.equal(await page.getByLabel('New value').inputValue(), 'faster');
	await page.getByRole('button', { name: 'Delete' }).click();
	await eventually(async () => (await valueNow()) === null, { what: 'the key to be deleted' });
});

test('dashboard: latency: a paused follower turns red and raises an alert', async () => {
	const [leader, follower] = [await cluster.leader(), await cluster.follower()];
	const tab = browser.contexts()[0]?.pages()[0];
	const plot = tab?.locator('.collapsible .chart canvas');
	let plotsBefore: number | undefined;
	await tab?.route('**/dashboard/past', async (route) => {
		await tab.getByRole('heading', { name: 'Network RTT from the leader' }).waitFor();
		plotsBefore = await plot?.count();
		await route.continue();
	});
	const { page } = await reopenDashboard(browser, leader.clientUrl);
	await expand(page, 'RTT history', 'Followers');
	await plot?.waitFor();
	assert.equal(plotsBefore, 0, 'the plot is not drawn before it has data');
	await page.unroute('**/dashboard/past');
	await page.locator(`tr[data-follower="${follower.name}"][data-state="ok"]`).waitFor();
	const began = performance.now();
	follower.pause();
	try {
		await page.locator(`tr.bad[data-follower="${follower.name}"][data-state="late"]`).waitFor({ timeout: RED_MS });
		console.log(`figure: red after ${Math.round(performance.now() - began)} ms`);
		await page.locator('[data-headline="etcdMembersDown"]', { hasText: follower.name }).waitFor();
		await page.locator(`[data-dot="${follower.name}"][data-kind="down"]`).waitFor();
		assert.deepEqual(await findCrossedLabels(page), []);
		await page.keyboard.press('6');
		await page.locator('[data-alert="etcdMembersDown"]', { hasText: follower.name }).first().waitFor();
		await page.keyboard.press('2');
		await page.locator(`tr[data-member="${follower.name}"].stale`).waitFor();
	} finally {
		follower.resume();
	}
	await page.keyboard.press('1');
	await expand(page, 'Followers');
	await page.locator(`tr[data-follower="${follower.name}"][data-state="ok"]`).waitFor();
});

test('dashboard: placement: the page shows an RTT for every pair, a prediction for every member, and a recommendation', async () => {
	const { page, errors } = await reopenDashboard(browser, shown.clientUrl);
	await expand(page, 'Leader placement');
	await page.locator('[data-advice="stay"], [data-advice="move"]').waitFor();
	const figures = page.locator('tr[data-rtts] td, [data-prediction] .figure').filter({ hasText: /\d/ });
	await eventually(async () => (await figures.count()) === 6 + 3, { what: 'six RTTs and three predictions' });
	assert.deepEqual(errors, []);
});

test('dashboard: placement: check latency reports a prediction for every member', async () => {
	const { command, args } = quorateCommand(['check', 'latency', '--endpoints', shown.clientUrl, '--data-dir', tmpdir(), '--rounds', '1', '--json']);
	const predicted = async (): Promise<boolean> => {
		const { code, stdout, stderr } = await run(command, args, {});
		assert.equal(code, 0, stderr);
		const { placement } = (JSON.parse(stdout) as { readonly cluster: PlacementResult }).cluster;
		return placement?.members.filter(({ predictedMilliseconds }) => predictedMilliseconds !== null).length === 3;
	};
	await eventually(predicted, { what: 'three predictions' });
});

test('dashboard: elections: a transfer appears with its reason', async () => {
	const [leader, follower] = [await cluster.leader(), await cluster.follower()];
	const { page } = await reopenDashboard(browser, shown.clientUrl);
	const id = (await nextState(leader)).members.find(({ name }) => name === follower.name)?.id ?? '';
	const { code, stderr } = await quorateCtl(leader.clientUrl, ['move-leader', id]);
	assert.equal(code, 0, stderr);
	await expand(page, 'Elections');
	await page.locator('tr[data-term]', { hasText: 'requested with move-leader' }).filter({ hasText: follower.name }).waitFor();
});

test('dashboard: elections: a new election appears with its term and cause', async () => {
	const [leader, follower] = [await cluster.leader(), await cluster.follower()];
	const term = (await leader.client.status()).raftTerm;
	const { page } = await reopenDashboard(browser, follower.clientUrl);
	await expand(page, 'Elections');
	await page.locator(`tr[data-term="${term}"]`).waitFor();
	leader.pause();
	try {
		// On a busy machine, the table may also list earlier elections.
		const newest = page.locator('tr[data-term]').filter({ hasNotText: leader.name }).first();
		const isNewer = async () => Number(await newest.getAttribute('data-term')) > term && newest.getAttribute('data-term');
		const row = page.locator(`tr[data-term="${await eventually(isNewer, { what: 'a newer term' })}"]`);
		await row.filter({ hasNotText: 'not reported yet' }).waitFor();
		assert.match((await row.textContent()) ?? '', /lost contact with the leader/);
	} finally {
		leader.resume();
	}
});

test('dashboard: headline: the page reports that it is outdated once its own member is killed', async () => {
	const follower = await cluster.follower();
	const { page } = await reopenDashboard(browser, follower.clientUrl);
	await follower.kill();
	await page.locator('[data-headline="pageOutdated"]', { hasText: follower.name }).waitFor();
});
