/** Kills processes that write and checkpoint, each within 100 ms after it is ready. Environment variables: KILLS (default 3) and SEED. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { SeededRandom } from '../../src/base/random.ts';
import { startScript } from '../support/processes/child-process.ts';
import { testSeed } from '../support/seed.ts';
import { temporaryDirectory } from '../support/storage/store-fixture.ts';

const script = fileURLToPath(new URL('./child-kill.ts', import.meta.url));
const kills = Number(process.env['KILLS'] ?? 3);
const seed = testSeed();
const EXTRA_MAX = 7;

const base = temporaryDirectory();
after(() => fs.rmSync(base, { recursive: true, force: true }));

it(`store: kills: after each of ${kills} consecutive kills within 100 ms of readiness, the store holds exactly a checkpointed state`, async () => {
	const random = new SeededRandom(seed);
	const opened: number[] = [];
	// On a slow machine, no process may reach a checkpoint. In that case more processes follow, and each runs longer than the last.
	const needsAnotherAttempt = (attempt: number): boolean => opened.at(-1) === 0 && attempt <= kills + EXTRA_MAX;
	for (let attempt = 0; attempt <= kills || needsAnotherAttempt(attempt); attempt++) {
		const child = startScript(script, [base, String(seed + attempt)]);
		// Rejects if the child finds a state that was never checkpointed, or cannot open the store.
		await child.waitForOutput(/^ready \d+$/m);
		await delay(random.below(100) * 2 ** Math.max(0, attempt - kills));
		child.process.kill('SIGKILL');
		const ended = await child.ended;
		assert.deepEqual([ended.signal, ended.output.split('\n').length], ['SIGKILL', 2], ended.output);
		opened.push(Number(/\d+/.exec(ended.output)?.[0]));
	}
	const ascending = opened.toSorted((a, b) => a - b);
	assert.deepEqual(opened, ascending);
	assert.ok((opened.at(-1) ?? 0) > 0, `no process ever reached a checkpoint: ${opened.join(' ')}`);
});
