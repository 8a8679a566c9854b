/** Checks the models with spin. CI searches the small bounds, and `npm run prove -- models` also the large ones and every switch. */
// Tier: extended
// Needs: spin, gcc
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fullTest, isFullForm } from '../support/full-form.ts';
import { GOALS, LARGE, REMOVALS, SMALL } from './cases.ts';
import { search } from './spin.ts';

const TIMEOUT = { timeout: 20 * 60_000 };

for (const each of isFullForm ? [...SMALL, ...LARGE] : SMALL) {
	test(`models: ${each.model} holds with ${each.bounds}`, TIMEOUT, async () => {
		console.log(`progress: searching ${each.model} with ${each.bounds}`);
		const { violated, states, megabytes, seconds } = await search(each, LARGE.includes(each) ? 'large' : 'small');
		assert.equal(violated, null);
		console.log(`figure: ${each.model} with ${each.bounds}: all ${states} states, in ${seconds} s and ${Math.ceil(megabytes)} MiB`);
	});
}

/** One removal also runs in CI, to show that a search can fail. */
for (const each of isFullForm ? REMOVALS : REMOVALS.filter(({ condition }) => condition === 'boundCoversPromises')) {
	test(`models: ${each.model} without ${each.condition} has a counterexample to ${each.violates}`, async () => {
		assert.equal((await search(each, 'small', [`WITHOUT=${each.condition}`])).violated, each.violates);
	});
}

for (const each of GOALS) {
	fullTest(`models: ${each.model} reaches the state ${each.goal}`, async () => {
		assert.equal((await search(each, 'small', [`GOAL=${each.goal}`])).violated, 'isGoalUnreached');
	});
}
