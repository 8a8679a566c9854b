/** A healthy cluster under a moderate load must have no finding about its threads, not even while a member restarts and catches up. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { delay } from '../../support/eventually.ts';
import { Driver } from '../../support/loads/driver.ts';
import { withCluster } from '../../support/members/cluster.ts';
import { quorateDoctor } from '../../support/members/doctor.ts';
import { OpenStream } from '../../support/monitoring/dashboard-events.ts';

const SECONDS = Number(process.env['HEALTHY_SECONDS'] ?? 60);
/** Kubernetes' mix of requests, with its lists, watches and compactions. */
const MIX = { mode: 'mix', pageSize: 500, rate: 500 } as const;
const DOWN_MS = 15_000;
const DOCTOR_RUNS = 3;
const POLL_MS = 250;

test('threads: healthy: a moderate load and a restart of the leader cause no finding about threads', () =>
	withCluster(3, { flags: { 'election-timeout': '1000' } }, async (cluster) => {
		const [restarted, observed, driver] = [await cluster.leader(), await cluster.follower(), new Driver(1, null)];
		const endpoints = cluster.members.filter((member) => member !== restarted).map(({ clientUrl }) => clientUrl);
		await driver.run({ mode: 'connect', endpoints, connections: 2 });
		await driver.run({ mode: 'fill-mix' });
		const load = driver.run({ ...MIX, seconds: SECONDS });
		const stream = new OpenStream(observed);
		const found = new Set<string>();
		let busiest = 0;
		const poll = setInterval(() => {
			for (const { name, what } of stream.latest?.alerts ?? []) {
				found.add(`${name}: ${what}`);
			}
			busiest = Math.max(busiest, ...(stream.latest?.members.flatMap(({ state }) => state?.load?.threads.map(({ busy }) => busy) ?? []) ?? []));
		}, POLL_MS);
		try {
			for (let run = 0; run < DOCTOR_RUNS; run++) {
				await delay((1_000 * SECONDS) / (DOCTOR_RUNS + 2));
				if (run === 1) {
					await restarted.stop();
					await delay(DOWN_MS);
					await restarted.start();
				}
				for (const { name, what } of (await quorateDoctor(['--endpoints', observed.clientUrl])).findings) {
					found.add(`${name}: ${what}`);
				}
			}
			const { requests, errors } = await load;
			console.log(`figure: ${JSON.stringify({ requests, errors, busiest, found: [...found] })}`);
		} finally {
			clearInterval(poll);
			driver.stopLoad();
			await load.finally(() => driver.close());
			await stream.close();
		}
		assert.ok(busiest > 0, 'no member reported its load');
		assert.deepEqual(
			[...found].filter((finding) => /^(actorSaturated|clientFlood)/.test(finding)),
			[],
		);
	}));
