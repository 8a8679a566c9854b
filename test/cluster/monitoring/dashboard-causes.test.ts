/**
 * Injects a fault and checks that it is the first alert on every member's dashboard, and names the affected member. The short run delays the link to
 * a follower by 80 ms and slows a disk to 50 ms. The full run (`npm run prove -- dashboard-causes`) injects each fault at every member, and adds a
 * member that is down, a flooding client and a full store.
 */
// Tier: extended
// Needs: linux
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../../support/eventually.ts';
import { fullTest, isFullForm } from '../../support/full-form.ts';
import { type FaultyMembers, type FaultyNode, startFaultyMembers } from '../../support/members/faulty-members.ts';
import { OpenStream } from '../../support/monitoring/dashboard-events.ts';
import { DASHBOARD_FAULTS, type DashboardFault, QUOTA_BYTES } from '../../support/monitoring/dashboard-faults.ts';

/** The default is generous: npm test asserts only that the alert appears, not how fast. */
const ALERT_TIMEOUT_MS = Number(process.env['NAMED_MS'] ?? 60_000);
const CLEAR_TIMEOUT_MS = 60_000;
const WRITE_EVERY_MS = 25;
const QUICK: ReadonlySet<string> = new Set(['slow-link', 'slow-disk']);
/** Only these alerts count. A busy machine may raise others on healthy members. */
const FAULTS: ReadonlySet<string> = new Set(Object.values(DASHBOARD_FAULTS).map(({ alert }) => alert));

let cluster: FaultyMembers;
let isWriting = true;
let writer: Promise<void>;

before(async () => {
	cluster = await startFaultyMembers({ 'quota-backend-bytes': String(QUOTA_BYTES), 'value-compression': 'off' });
	writer = write();
});

after(async () => {
	isWriting = false;
	await writer;
	await cluster.end();
});

/** A slow disk is only noticed while there are writes. */
async function write(): Promise<void> {
	for (let i = 0; isWriting; i++) {
		await cluster.nodes[0]?.member.client.put(`k${i % 100}`, 'v').catch(() => null);
		await sleep(WRITE_EVERY_MS);
	}
}

function firstFaultAt(page: OpenStream): string | undefined {
	return page.latest?.alerts.find(({ name }) => FAULTS.has(name))?.what;
}

async function leads({ member }: FaultyNode): Promise<boolean> {
	const status = await member.client.status();
	return status.leader === status.memberId;
}

/**
 * Opens the dashboard of every running member, and waits until `text` is the first fault on each. If `text` is undefined, waits until none shows a
 * fault.
 */
async function waitForFirstAlert(text: string | undefined): Promise<void> {
	const pages = cluster.nodes.filter(({ member }) => member.isAwake).map(({ member }) => new OpenStream(member));
	const began = performance.now();
	const describeAlerts = (): string => pages.map((page) => JSON.stringify(page.latest?.alerts.map(({ what }) => what))).join('; ');
	try {
		await eventually(async () => pages.every((page) => page.latest !== null && firstFaultAt(page) === text), {
			what: text ?? 'no dashboard to show a fault',
			withinMs: text === undefined ? CLEAR_TIMEOUT_MS : ALERT_TIMEOUT_MS,
		});
	} catch (error) {
		throw new Error(`"${text}" is not the first alert on every dashboard: ${describeAlerts()}`, { cause: error });
	} finally {
		await Promise.all(pages.map((page) => page.close()));
	}
	if (text !== undefined) {
		console.log(`figure: "${text}" on every page after ${Math.round(performance.now() - began)} ms`);
	}
}

async function injectAndHeal(fault: DashboardFault, target: FaultyNode): Promise<void> {
	await waitForFirstAlert(undefined);
	const heal = await fault.make(target);
	try {
		await waitForFirstAlert(fault.headline(target.member.name));
	} finally {
		await heal();
	}
}

/** Returns the members at which the fault can be injected: all of them in the full run, otherwise the first. */
async function targetsFor({ where }: DashboardFault): Promise<readonly FaultyNode[]> {
	const leading = await Promise.all(cluster.nodes.map(leads));
	const targets = cluster.nodes.filter((_, i) => where === 'any' || (leading[i] === true) === (where === 'leader'));
	return isFullForm ? targets : targets.slice(0, 1);
}

for (const [name, fault] of Object.entries(DASHBOARD_FAULTS) as [string, DashboardFault][]) {
	const define = QUICK.has(name) ? test : fullTest;
	define(`dashboard: causes: ${fault.title} is the first alert on every dashboard, and names the member`, async () => {
		for (const target of await targetsFor(fault)) {
			await injectAndHeal(fault, target);
		}
	});
}
