/** Plays the models' counterexamples on the real Raft core. It needs no model checker. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { plant } from '../sim/child-bundle.ts';
import { bundle } from '../support/processes/bundle.ts';
import { REMOVALS } from './cases.ts';
import { PATCHES } from './planted.ts';
import { play } from './scenarios.ts';

for (const { condition, violates } of REMOVALS) {
	test(`models: scenarios: the core passes the counterexample for ${condition}`, () => {
		assert.doesNotThrow(() => play(condition));
	});

	test(`models: scenarios: without ${condition}, the core violates ${violates}`, async () => {
		const patched = await import(pathToFileURL(await bundle('test/models/scenarios.ts', [plant(PATCHES[condition])])).href);
		assert.throws(() => patched.play(condition), { message: violates });
	});
}
