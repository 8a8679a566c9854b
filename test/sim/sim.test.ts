/** Runs the simulator in `npm test`: the saved regressions, and fixed seeds that run twice. The full run uses many seeds, some of them twice. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fullTest, isFullForm } from '../support/full-form.ts';
import { testSeed } from '../support/seed.ts';
import { FOCUS } from './canaries/focus.ts';
import { drawPlan } from './draw-plan.ts';
import { regression, regressionNames } from './regressions.ts';
import { runRange } from './run-range.ts';
import { runSeed, runTwice } from './run-seed.ts';
import { SECOND } from './timeline.ts';
import { EXIT } from './verdict.ts';

const SEEDS = Number(process.env['SIM_SEEDS'] ?? 1);
const TWICE = Number(process.env['SIM_TWICE'] ?? 1);
const FOCUSED = Number(process.env['SIM_FOCUSED'] ?? 1);
/** Two short runs that together cover nearly all features: every network fault, data loss, and all kinds of membership changes. */
const SHORT_SEEDS = [testSeed(30), testSeed(30) + 1];

test('sim: regressions: past failures now pass', async (t) => {
	for (const name of regressionNames()) {
		const { caught, plan } = regression(name);
		await t.test(`sim: regressions: ${name}: ${caught}`, () => {
			const { code, reason } = runSeed(plan.seed, { plan });
			assert.equal(code, EXIT.pass, reason);
		});
	}
});

// These run in this process, where the code is already warm. Starting a child process would take longer than the runs themselves.
if (!isFullForm) {
	test(`sim: seeds: ${SHORT_SEEDS.length} pass, and give byte-identical results when run again`, () => {
		for (const seed of SHORT_SEEDS) {
			const { code, reason } = runTwice(seed);
			assert.equal(code, EXIT.pass, `seed ${seed}: ${reason}`);
		}
	});

	test('sim: transfers: healthy clients finish beside bulk clients, with auth and a quota, and with byte-identical results when run again', () => {
		const { code, reason } = runTwice(testSeed(), { ...FOCUS.bystanders, members: 1, stormMicroseconds: 8 * SECOND });
		assert.equal(code, EXIT.pass, reason);
	});
}

fullTest(`sim: seeds: ${SEEDS} pass`, async () => {
	const lines: string[] = [];
	const failure = await runRange({ from: testSeed(), seeds: SEEDS, isTwice: false }, (line) => lines.push(line));
	assert.equal(failure, null, lines.join('\n'));
	for (const line of lines) {
		console.log(`figure: ${line}`);
	}
});

for (const [name, focus] of Object.entries(FOCUS)) {
	fullTest(`sim: seeds: ${FOCUSED} pass with the focus ${name}`, async () => {
		const lines: string[] = [];
		const failure = await runRange({ from: testSeed(), seeds: FOCUSED, isTwice: false, focus }, (line) => lines.push(line));
		assert.equal(failure, null, lines.join('\n'));
	});
}

fullTest(`sim: seeds: ${TWICE} seeds give byte-identical results when run twice`, async () => {
	const lines: string[] = [];
	assert.equal(await runRange({ from: testSeed(1_000), seeds: TWICE, isTwice: true }, (line) => lines.push(line)), null, lines.join('\n'));
});

test('sim: seeds: different seeds give different runs', () => {
	const digestOf = (seed: number): string => runSeed(seed, { plan: drawPlan(seed, { stormMicroseconds: SECOND }) }).digest;
	assert.notEqual(digestOf(14), digestOf(15));
});
