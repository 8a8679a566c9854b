/**
 * Measures what open dashboards cost writers. Writes run at a constant rate and are timed from their scheduled start. Runs with no open page
 * alternate with runs with twenty. The ratio of their median p99 is printed, and must be within RATIO_MAX if that is set.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { withCluster } from '../support/cluster.ts';
import { isFullForm } from '../support/full-form.ts';
import { median } from '../support/median.ts';
import type { Member } from '../support/member.ts';
import { withPages } from '../support/page-readers.ts';

const PAGES = 20;
const RUNS = Number(process.env['RUNS'] ?? 1);
const SECONDS = Number(process.env['SECONDS'] ?? 0.4);
const WRITES_PER_SECOND = 200;
const RATIO_MAX = process.env['RATIO_MAX'];
const QUIET_MS = 1_000;

async function p99OfWrites(member: Member): Promise<number> {
	const took: number[] = [];
	const writes: Promise<void>[] = [];
	const began = performance.now();
	for (let i = 0; i < SECONDS * WRITES_PER_SECOND; i++) {
		const due = began + (1_000 * i) / WRITES_PER_SECOND;
		await sleep(Math.max(0, due - performance.now()));
		const written = member.client.put(`k${i % 100}`, 'v').then(() => took.push(performance.now() - due));
		writes.push(written.then(() => {}));
	}
	await Promise.all(writes);
	took.sort((a, b) => a - b);
	return took[Math.ceil(took.length * 0.99) - 1] ?? 0;
}

test('dashboard: pages: twenty open pages all receive state updates during writes', async () => {
	await withCluster(isFullForm ? 3 : 1, {}, async (cluster) => {
		const leader = await cluster.leader();
		const urls = cluster.members.map(({ clientUrl }) => clientUrl);
		if (RATIO_MAX === undefined) {
			await withPages(PAGES, urls, () => p99OfWrites(leader), { isIdle: false });
			return;
		}
		await p99OfWrites(leader);
		const alone: number[] = [];
		const watched: number[] = [];
		for (let run = 0; run < RUNS; run++) {
			alone.push(await p99OfWrites(leader));
			watched.push(await withPages(PAGES, urls, () => p99OfWrites(leader)));
			await sleep(QUIET_MS);
		}
		const ratio = median(watched) / median(alone);
		const show = (values: readonly number[]): string => values.map((value) => value.toFixed(2)).join(' ');
		console.log(`figure: p99 of writes in ms without pages ${show(alone)}, with ${PAGES} ${show(watched)}; ratio of medians ${ratio.toFixed(3)}`);
		assert.ok(ratio <= Number(RATIO_MAX), `the p99 with open pages is ${ratio.toFixed(3)} times the baseline`);
	});
});
