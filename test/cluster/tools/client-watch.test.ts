/**
 * A quorate/client watch must deliver every event exactly once and in order while members are killed and restarted. The members' final state is the
 * oracle: each key must have as many events as versions.
 *
 * EVENTS is the number of keys and MEMBERS the cluster size. CHROMIUM=1 adds a watcher in a browser. `npm run prove -- client-watch` sets all three.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client, UnknownOutcomeError } from '../../../src/clients/library/node.ts';
import { eventually } from '../../support/eventually.ts';
import type { ClientPage } from '../../support/manual/client-page.ts';
import { type Cluster, withCluster } from '../../support/members/cluster.ts';

const EVENTS = Number(process.env['EVENTS'] ?? 200);
const WRITERS = 8;
const MEMBERS = Number(process.env['MEMBERS'] ?? 1);
const HAS_CHROMIUM = process.env['CHROMIUM'] === '1';
const KILLS = 1 + Math.floor(EVENTS / 1_000);
const PREFIX = 'event/';
const END = `${PREFIX}end`;

/** Key and revision of each event. */
type ReceivedEvents = readonly (readonly [string, number])[];

interface Observed {
	/** The events that each watcher received. */
	readonly received: Readonly<Record<string, ReceivedEvents>>;
	readonly versions: ReadonlyMap<string, number>;
	readonly unknown: number;
}

test(`client: watch: ${EVENTS} writes, ${KILLS} member kills: every event is delivered once, in order`, async () => {
	await withCluster(MEMBERS, { flags: { cors: '*' } }, async (cluster) => {
		const { received: all, versions, unknown } = await runScenario(cluster);
		const counts = Object.entries(all).map(([name, events]) => `${events.length} events in ${name}`);
		console.log(`figure: ${EVENTS} keys, ${KILLS} kills, ${unknown} writes retried after an unknown outcome; ${counts.join(', ')}`);
		for (const events of Object.values(all)) {
			const revisions = events.map(([, revision]) => revision);
			assert.deepEqual(
				revisions.filter((revision, i) => revision <= (revisions[i - 1] ?? 0)),
				[],
				'revisions increase',
			);
			const counted = new Map<string, number>();
			for (const [key] of events) {
				counted.set(key, (counted.get(key) ?? 0) + 1);
			}
			assert.deepEqual([...counted].sort(), [...versions].sort(), 'as many events as versions');
		}
	});
});

async function runScenario(cluster: Cluster): Promise<Observed> {
	const endpoints = cluster.members.map(({ clientUrl }) => clientUrl);
	const client = new Client({ endpoints });
	const opened = HAS_CHROMIUM ? await openPage() : null;
	try {
		const watch = await client.watch({ prefix: PREFIX });
		const inNode = (async () => {
			const events: [string, number][] = [];
			for await (const { key, revision } of watch) {
				events.push([key, revision]);
				if (key === END) {
					break;
				}
			}
			return events;
		})();
		await opened?.page.evaluate(watchInPage, { endpoints, prefix: PREFIX, end: END });
		const load = write(client);
		for (let kill = 0; kill < KILLS; kill++) {
			const member = cluster.members[kill % cluster.members.length];
			const upTo = (EVENTS * (kill + 1)) / (KILLS + 1);
			await eventually(() => load.written() >= upTo, { what: `${upTo} writes` });
			await member?.kill();
			await member?.start();
		}
		const unknown = await load.done;
		await client.put(END, '');
		const received = { Node: await inNode, ...(opened === null ? {} : { Chromium: await receivedIn(opened) }) };
		return { received, versions: await versionsIn(cluster), unknown };
	} finally {
		client.close();
		await opened?.close();
	}
}

/** Imports the browser driver lazily, because it takes a second to load. */
async function openPage(): Promise<ClientPage> {
	const { ClientPage } = await import('../../support/manual/client-page.ts');
	return ClientPage.open();
}

function receivedIn({ page }: ClientPage): Promise<ReceivedEvents> {
	const all = `window.received.at(-1)?.[0] === '${END}' && window.received`;
	return eventually(() => page.evaluate(all) as Promise<ReceivedEvents | false>, { what: 'the page to receive the last event' });
}

/** Runs in the browser. */
async function watchInPage({ endpoints, prefix, end }: { endpoints: string[]; prefix: string; end: string }): Promise<void> {
	const path = '/client.js';
	const { Client: WebClient } = (await import(path)) as { Client: typeof Client };
	const received: [string, number][] = [];
	Object.assign(globalThis, { received });
	const watch = await new WebClient({ endpoints }).watch({ prefix });
	void (async () => {
		for await (const { key, revision } of watch) {
			received.push([key, revision]);
			if (key === end) {
				break;
			}
		}
	})();
}

/** Writes each key once, and retries a write whose outcome is unknown. */
function write(client: Client): { readonly done: Promise<number>; written(): number } {
	let next = 0;
	let unknown = 0;
	const writer = async (): Promise<void> => {
		while (next < EVENTS) {
			const key = `${PREFIX}${next++}`;
			for (let isWritten = false; !isWritten;) {
				try {
					await client.put(key, 'x', { timeoutMs: 60_000 });
					isWritten = true;
				} catch (error) {
					assert.ok(error instanceof UnknownOutcomeError, String(error));
					unknown++;
				}
			}
		}
	};
	return { done: Promise.all(Array.from({ length: WRITERS }, writer)).then(() => unknown), written: () => next };
}

async function versionsIn(cluster: Cluster): Promise<ReadonlyMap<string, number>> {
	const leader = await cluster.leader();
	const { kvs } = await leader.client.range(PREFIX, { rangeEnd: 'event0' });
	return new Map(kvs.map(({ key, version }) => [key, version]));
}
