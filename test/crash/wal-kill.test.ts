/** Kills processes that append to a log with a WAL on real files, each soon after it is ready. Environment variables: KILLS (default 4) and SEED. */
import assert from 'node:assert/strict';
import { after, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { SeededRandom } from '../../src/base/random.ts';
import { makeTempDirectory, removeTempDirectory, trackChild } from '../support/cleanup.ts';
import { startScript } from '../support/processes/child-process.ts';
import { testSeed } from '../support/seed.ts';

const script = fileURLToPath(new URL('./wal-kill.ts', import.meta.url));
const kills = Number(process.env['KILLS'] ?? 4);
const seed = testSeed();

const base = makeTempDirectory('journal-kill');
after(() => removeTempDirectory(base));

it(`WAL: kills: after each of ${kills} consecutive kills, every entry that was reported committed and durable is recovered`, async (t) => {
	const random = new SeededRandom(seed);
	let committed = 0;
	for (let run = 0; run <= kills; run++) {
		const child = startScript(script, [base, String(seed + run)]);
		trackChild(child.process);
		// Rejects if the child finds an entry that differs from what was appended, or cannot open the log.
		await child.waitForOutput(/^ready \d+\n\d+\n/m);
		await delay(random.below(150));
		child.process.kill('SIGKILL');
		const { output } = await child.ended;
		const found = Number(/^ready (\d+)$/m.exec(output)?.[1]);
		assert.ok(found >= committed, `run ${run} recovered up to index ${found}, but ${committed} was committed`);
		// The kill may have truncated the last line.
		committed = Number(output.slice(0, output.lastIndexOf('\n')).split('\n').at(-1));
	}
	t.diagnostic(`${committed} entries committed`);
	assert.ok(committed > kills, `${committed} entries`);
});
