/**
 * Checks that the simulator catches planted bugs. `npm test` always draws the same bug, and runs a seed that is known to catch it. SIM_DRAW=N
 * draws another one. The full run (SIM_SEARCH=1) searches for every bug, using unmodified random plans.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { Bug } from './canaries/bug.ts';
import { FOCUS } from './canaries/focus.ts';
import { PLANTED } from './canaries/planted.ts';
import { CANARIES, catchCanary } from './canaries/run-canaries.ts';
import { Dice } from './dice.ts';

const ROOT = new URL('../../', import.meta.url);
const SEARCH_MAX = 100;
const DRAWN = 1;
/** In the full run, the known seeds are ignored and the plans are not focused. */
const IS_SEARCH = process.env['SIM_SEARCH'] === '1';
const DRAW = Number(process.env['SIM_DRAW'] ?? 1);

test('sim: canaries: the text that each one replaces occurs exactly once in its source file', () => {
	const lost = PLANTED.filter(({ file, find }) => readFileSync(new URL(file, ROOT), 'utf8').split(find).length !== 2);
	assert.deepEqual(
		lost.map(({ name }) => name),
		[],
	);
});

test('sim: canaries: each is caught', { concurrency: 2 }, async (t) => {
	await Promise.all(
		chosen().map((canary) =>
			t.test(`sim: canaries: ${canary.name}: ${canary.about}`, async () => {
				// Any change to the product alters every run. If the known seed no longer catches the bug, a short search follows. --canaries prints the new
				// seed.
				const known = [canary.caughtBy ?? 1, ...Array.from({ length: SEARCH_MAX }, (_, i) => i + 1)];
				const seeds = IS_SEARCH ? Array.from({ length: canary.seedsMax }, (_, i) => i + 1) : known;
				const caught = await catchCanary(canary, seeds, IS_SEARCH || canary.focus === null ? null : FOCUS[canary.focus]);
				assert.notEqual(caught, null, `all ${seeds.length} seeds pass despite the planted bug`);
				if (IS_SEARCH) {
					console.log(`figure: canary ${canary.name}: caught by seed ${caught?.seed} of at most ${canary.seedsMax}`);
				}
			}),
		),
	);
});

function chosen(): readonly Bug[] {
	if (IS_SEARCH) {
		return CANARIES;
	}
	console.log(`figure: ${DRAWN} of ${CANARIES.length} planted bugs, drawn by SIM_DRAW=${DRAW}`);
	return new Dice(DRAW).shuffled(CANARIES.filter(({ caughtBy }) => caughtBy !== null)).slice(0, DRAWN);
}
