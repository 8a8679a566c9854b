/**
 * Concurrent reads and writes of values of hundreds of kilobytes. A member caches such values, encodes commands around them in place, and reads them
 * into reused buffers.
 */
// Tier: extended
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../src/base/random.ts';
import { KvClient } from '../../support/clients/kv-client.ts';
import { startMember } from '../../support/members/member.ts';

const CLIENTS = 6;
const STEPS = 20;
const KEYS = 3;
/** Long enough for large values on a busy machine. */
const DEADLINE_MS = 60_000;

/** Returns a value that repeats `name`, so that every part of it identifies its origin. */
const filledWith = (name: string, bytes: number): string => ''.padEnd(bytes, `${name};`);

async function writeAndRead(client: KvClient, number: number): Promise<void> {
	const random = new SeededRandom(number + 1);
	const written: { key: string; value: string; revision: number }[] = [];
	for (let step = 0; step < STEPS; step++) {
		const key = `${number}/${random.below(KEYS)}`;
		const value = filledWith(`${key} ${step}`, 200_000 + random.below(20_000));
		written.push({ key, value, revision: await client.put(key, value, DEADLINE_MS) });
		const older = written[random.below(written.length)];
		assert.ok(older !== undefined, 'no value has been written');
		const [now, then] = await Promise.all([
			client.get(key, { deadlineMs: DEADLINE_MS }),
			client.get(older.key, { revision: older.revision, deadlineMs: DEADLINE_MS }),
		]);
		assert.ok(now === value, `${key} at step ${step} is ${now?.slice(0, 30)}`);
		assert.ok(then === older.value, `${older.key} at revision ${older.revision} is ${then?.slice(0, 30)}`);
	}
}

for (const placement of ['single', 'own']) {
	test(`cluster: large values: concurrent clients read back what they wrote, at the current and older revisions (${placement})`, async (t) => {
		const member = await startMember({ flags: { placement } });
		const clients = Array.from({ length: CLIENTS }, () => new KvClient(member.clientUrl));
		t.after(async () => {
			for (const client of clients) {
				client.close();
			}
			await member.stop();
		});
		await Promise.all(clients.map(writeAndRead));
	});
}
