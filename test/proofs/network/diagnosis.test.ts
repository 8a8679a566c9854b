/** The dashboard, in a browser, and doctor must tell a bad network from a busy member. Screenshots are kept in test/results. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { delay, eventually } from '../../support/eventually.ts';
import { quorateDoctor } from '../../support/members/doctor.ts';
import { type Member, PLACEMENT } from '../../support/members/member.ts';
import { OpenStream } from '../../support/monitoring/dashboard-events.ts';
import { buildDashboard, ONE_TAB, openBrowser, reopenDashboard } from '../../support/monitoring/dashboard-page.ts';
import type { PacketNetwork } from '../../support/network/packet-network.ts';
import { withShapedCluster } from '../../support/network/shaped-cluster.ts';

const HEALTHY_MS = 1_000 * Number(process.env['HEALTHY_SECONDS'] ?? 40);
const NOTICED_MS = 90_000;
const WRITE_PAUSE_MS = 20;
/** Starting a browser takes all CPUs, and members report the waits of the last five seconds. */
const SETTLE_MS = 10_000;
const RESULTS = join(import.meta.dirname, '../../results');
const BLAME = /^(packetLoss|slowNetwork|etcdMemberCommunicationSlow|upgradeRefused|cpuSaturated|memberBusy)$/;
const FLAGS = { 'election-timeout': '5000' };

interface Scene {
	readonly leader: Member;
	readonly follower: Member;
	readonly members: readonly Member[];
	readonly network: PacketNetwork;
	readonly page: Page;
}

buildDashboard();

/** Three members that are 2 ms apart, with a writer and an open dashboard. */
function withScene(name: string, work: (scene: Scene) => Promise<void>): Promise<void> {
	return withShapedCluster(3, { flags: FLAGS }, async (cluster, network) => {
		await network.shape({ roundTrip: 2 });
		const [leader, follower, browser] = [await cluster.leader(), await cluster.follower(), await openBrowser(ONE_TAB)];
		const writer = setInterval(() => leader.client.put('key', 'value').catch(() => {}), WRITE_PAUSE_MS);
		try {
			const { page } = await reopenDashboard(browser, leader.clientUrl);
			await delay(SETTLE_MS);
			await work({ leader, follower, members: cluster.members, network, page }).finally(() =>
				page.screenshot({ path: join(RESULTS, `diagnosis-${name}-${PLACEMENT}.png`) }),
			);
		} finally {
			clearInterval(writer);
			await browser.close();
		}
	});
}

async function blamedByDoctor({ clientUrl }: Member): Promise<readonly string[]> {
	const { findings } = await quorateDoctor(['--endpoints', clientUrl]);
	return findings.filter(({ name }) => BLAME.test(name)).map(({ what }) => what);
}

/** Waits until the diagram has the text at some member, and returns all members that have it. */
async function markedWith(page: Page, text: RegExp): Promise<readonly string[]> {
	const names = page.locator('.dot', { hasText: text }).locator('.name');
	const read = (): Promise<string[] | false> => names.allTextContents().then((found) => found.length > 0 && found);
	return eventually(read, { what: `the mark ${text}`, withinMs: NOTICED_MS, everyMs: 1_000 });
}

/** Limits a process to 2 % of a CPU with a cgroup (v1 or v2), until the returned function is called. */
function limitCpu({ pid }: Member): () => void {
	const isV1 = existsSync('/sys/fs/cgroup/cpu/cpu.cfs_quota_us');
	const root = isV1 ? '/sys/fs/cgroup/cpu' : '/sys/fs/cgroup';
	const group = join(root, `quorate-diagnosis-${pid}`);
	mkdirSync(group);
	writeFileSync(join(group, isV1 ? 'cpu.cfs_quota_us' : 'cpu.max'), '2000');
	writeFileSync(join(group, 'cgroup.procs'), String(pid));
	return () => {
		writeFileSync(join(root, 'cgroup.procs'), String(pid));
		rmdirSync(group);
	};
}

test('network: diagnosis: a lossy link is named', () =>
	withScene('loss', async ({ leader, follower, members, network, page }) => {
		const [from, to] = [members.indexOf(leader), members.indexOf(follower)];
		await network.shape({ roundTrip: 2, loss: 0.05 }, { from, to });
		await network.shape({ roundTrip: 2, loss: 0.05 }, { from: to, to: from });
		assert.deepEqual(await markedWith(page, /packet loss/), [follower.name]);
		assert.equal(await page.locator('.spoke.lossy').count(), 1);
		assert.match(await (await fetch(`${leader.clientUrl}/metrics`)).text(), /^quorate_peer_tcp_retransmitted_segments_total\S+ [1-9]/m);
		assert.deepEqual(await blamedByDoctor(leader), [`The network between ${[leader.name, follower.name].sort().join(' and ')} loses packets`]);
	}));

test('network: diagnosis: a member that is short of CPU is named, and its network is not', () =>
	withScene('cpu', async ({ leader, follower, page }) => {
		const release = limitCpu(follower);
		try {
			// Long enough for retransmissions to be mistaken for loss.
			await delay(3 * SETTLE_MS);
			const [marked, blamed] = [await markedWith(page, /short of CPU|busy/), await blamedByDoctor(leader)];
			const others = blamed.filter((what) => !what.startsWith(`${follower.name} is `));
			assert.deepEqual({ marked, isNamed: blamed.length > others.length, others }, { marked: [follower.name], isNamed: true, others: [] });
		} finally {
			release();
		}
	}));

test('network: diagnosis: nothing is blamed in a healthy cluster', () =>
	withScene('healthy', async ({ leader, page }) => {
		const stream = new OpenStream(leader);
		const blamed = new Set<string>();
		for (const end = performance.now() + HEALTHY_MS; performance.now() < end; ) {
			await delay(500);
			for (const { what } of stream.latest?.alerts.filter(({ name }) => BLAME.test(name)) ?? []) {
				blamed.add(what);
			}
		}
		await stream.close();
		assert.ok(
			stream.latest?.members.every(({ state }) => state?.links.every(({ tcp }) => tcp !== undefined)),
			'the links were not measured',
		);
		assert.deepEqual([...blamed, ...(await page.locator('.dot .mark').allTextContents()), ...(await blamedByDoctor(leader))], []);
	}));
