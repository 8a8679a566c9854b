/** Values of hundreds of kilobytes, which a member keeps in memory, writes commands around, and reads into memory that others have had. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../src/base/random.ts';
import { KvClient } from '../support/kv-client.ts';
import { startMember } from '../support/member.ts';

const CLIENTS = 6;
const STEPS = 20;
const KEYS = 3;

/** Each part of it says whose it is. */
const filledWith = (name: string, bytes: number): string => ''.padEnd(bytes, `${name};`);

async function writeAndRead(client: KvClient, number: number): Promise<void> {
	const random = new SeededRandom(number + 1);
	const written: { key: string; value: string; revision: number }[] = [];
	for (let step = 0; step < STEPS; step++) {
		const key = `${number}/${random.below(KEYS)}`;
		const value = filledWith(`${key} ${step}`, 200_000 + random.below(20_000));
		written.push({ key, value, revision: await client.put(key, value) });
		const older = written[random.below(written.length)];
		const [now, then] = await Promise.all([client.get(key), client.get(older.key, { revision: older.revision })]);
		assert.ok(now === value, `${key} at step ${step} is ${now?.slice(0, 30)}`);
		assert.ok(then === older.value, `${older.key} at revision ${older.revision} is ${then?.slice(0, 30)}`);
	}
}

for (const placement of ['main', 'own']) {
	test(`cluster: large values: clients at once each read what they wrote, now and as it was (${placement})`, async (t) => {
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
