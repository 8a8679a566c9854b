/** Scrapes the metrics of an idle member every second, the fastest usual Prometheus interval. */
// Tier: extended
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../../support/eventually.ts';
import { type Member, startMember } from '../../support/members/member.ts';

const SECONDS = Number(process.env['SECONDS'] ?? 3);
/** The last series that a starting member adds. It appears with the first disk report, which can follow the election. */
const DISK_REPORT_SERIES = 'quorate_actor_sent_messages_total{actor="api/0",to="peer"}';

async function scrape(member: Member): Promise<string> {
	const response = await fetch(`${member.clientUrl}/metrics`);
	assert.equal(response.status, 200);
	return response.text();
}

test('metrics: idle: a member scraped every second exposes the same series each time', async () => {
	const member = await startMember();
	try {
		await eventually(async () => (await scrape(member)).includes('etcd_server_has_leader 1'), { what: 'a leader' });
		await eventually(async () => (await scrape(member)).includes(DISK_REPORT_SERIES), { what: 'the first disk report' });
		const names = namesIn(await scrape(member));
		for (let second = 1; second <= SECONDS; second++) {
			await sleep(1_000);
			assert.deepEqual(namesIn(await scrape(member)), names);
		}
	} finally {
		await member.stop();
		member.client.close();
	}
});

/** Returns the sorted series names, including their labels. */
function namesIn(page: string): readonly string[] {
	return page
		.split('\n')
		.filter((line) => line !== '' && !line.startsWith('#'))
		.map((line) => line.slice(0, line.lastIndexOf(' ')))
		.sort();
}
